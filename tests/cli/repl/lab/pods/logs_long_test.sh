#!/usr/bin/env bash
# Triage and :logs on pods of a real kubelet.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export TERM=dumb OPSHOST_STATE=$PWD/state OPSHOST_INVENTORY=$PWD/hosts.ini
shows() { holds "it shows: $1" grep -qE -- "$1" "$TMPDIR/stdout"; }
lacks() { holds "it lacks: $1" test "$(grep -cE -- "$1" "$TMPDIR/stdout")" = 0; }
k() { "$LAB_K8S_KUBECTL" --kubeconfig "$LAB_K8S_KUBECONFIG" --context admin -n shop "$@"; }
echo "control ansible_connection=local k8s_context=admin k8s_kubeconfig=$LAB_K8S_KUBECONFIG" >hosts.ini
echo 'return { settings = { triage = { timeout = "90s" } } }' >site.lua

# The container crashes once, and then runs.
k create namespace shop
k create -f - <<END
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      nodeName: $LAB_K8S_WORKER
      terminationGracePeriodSeconds: 1
      volumes: [{ name: state, emptyDir: {} }]
      containers:
        - name: app
          image: $LAB_K8S_IMAGE
          volumeMounts: [{ name: state, mountPath: /state }]
          command: [sh, -c, 'for n in 1 2 3 4 5 6; do echo "dial tcp db:5432: connection refused"; done;
            mkdir /state/ran 2>/dev/null && echo dying && exit 1; echo second run; exec sleep 600']
END
runs_again() { k logs deployment/web 2>/dev/null | grep -q 'second run'; }
wait_until runs_again

run run --scripts . triage.site --only logs.pods --json
shows 'pod shop/web-[-a-z0-9]+ keeps logging an error, 12 times'
shows '"address:db:5432"'

for name in shop/deployment/web 'app=web --namespace shop' "shop/$(k get pods -o name)"; do
  on_terminal repl <<<":logs control $name --grep 'dy.*ng|sec.*run' --since 1h"
  shows 'web-[-a-z0-9]+ \(previous\) +dying'
  shows 'web-[-a-z0-9]+ +second run'
  lacks refused
done
on_terminal repl <<'END'
:logs control app=web
:logs control shop/deploy/web --container ap
END
shows 'app=web has no pods in control'
shows 'it has no container ap, only: app'
finish
