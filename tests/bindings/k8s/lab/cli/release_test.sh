#!/usr/bin/env bash
# A release as an operator sees it: the plan with its differences, a journal without passwords, and no change to a
# cluster that nobody named, or that is another one than before.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

procedure=$OPSHOST_SOURCE/tests/bindings/k8s/lab/cli/procedures/release.lua
export KUBECONFIG=$LAB_K8S_KUBECONFIG OPSHOST_STATE=$PWD/state DB_PASSWORD=correct-horse-1
kubectl() { "$LAB_K8S_KUBECTL" --cache-dir "$TMPDIR/kubectl" "$@"; }
namespace=release-$$
kubectl create namespace "$namespace" >/dev/null
trap 'kubectl delete --wait=false namespace "$namespace" >/dev/null' EXIT
kubectl -n "$namespace" apply -f - >/dev/null <<'END'
apiVersion: v1
kind: ConfigMap
metadata: {name: old}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
END
# The controller adds an annotation, which moves the lines of the plan's diff.
kubectl -n "$namespace" rollout status deployment/web >/dev/null
uid=$(kubectl get namespace kube-system -o 'jsonpath={.metadata.uid}')
hide() {
  sed -Ei "s/$namespace/NS/g; s/$uid/UID/g; s/uid [0-9a-f-]{36}/uid OF-OLD/; s#[^ ()]*/release.lua#release.lua#g" \
    "$TMPDIR/stdout" "$TMPDIR/stderr"
}

# The plan -------------------------------------------------------------------------------------------------------------

touch go
run plan "$procedure" --namespace "$namespace" --go "$PWD/go"
rm go
exits 10 "a plan asks the server what would change"
hide
prints "$(
  cat <<'END'
cluster admin: https://127.0.0.1:16443, UID
password:
  1. Object:apply(<the manifest of secret db>) on secret db of namespace NS in admin  (release.lua:17)
     --- secret db in NS
     +++ secret db in NS (new)
     @@ -0,0 +1,8 @@
     +apiVersion: v1
     +data:
     +  password: '*** (new)'
     +kind: Secret
     +metadata:
     +  name: db
     +  namespace: NS
     +type: Opaque
environment:
  2. Object:set({spec = {template = {spec = {containers = {{env = {{name = "DB_PASSWORD", value = <***>}, {name = "LEVEL", value = "info"}}, name = "web"}}}}}}, {lists = "merge"}) on deployment web of namespace NS in admin  (release.lua:21)
     --- deployment web in NS
     +++ deployment web in NS (new)
     @@ -23,7 +23,12 @@
              app: web
          spec:
            containers:
     -        - image: web:1
     +        - env:
     +            - name: DB_PASSWORD
     +              value: '*** (new)'
     +            - name: LEVEL
     +              value: info
     +          image: web:1
                imagePullPolicy: IfNotPresent
                name: web
                resources: {}
size:
  3. Object:set({spec = {replicas = 2}}) on deployment web of namespace NS in admin  (release.lua:26)
     as it is before change 2:
     --- deployment web in NS
     +++ deployment web in NS (new)
     @@ -7,7 +7,7 @@
        namespace: NS
      spec:
        progressDeadlineSeconds: 600
     -  replicas: 1
     +  replicas: 2
        revisionHistoryLimit: 10
        selector:
          matchLabels:
tidy up:
  4. destroy Object:delete(<uid OF-OLD>) on configmap old of namespace NS in admin  (release.lua:29)
4 changes; the plan is exact
END
)"
holds "nothing was changed" [ "$(kubectl -n "$namespace" get cm,secret -o name | grep -c /old)" = 1 ]

# The run --------------------------------------------------------------------------------------------------------------

run run "$procedure" --namespace "$namespace" --go "$PWD/go"
exits 5 "a run that stops half way"
holds "the password is where it belongs" [ "$(kubectl -n "$namespace" get secret db -o 'jsonpath={.data.password}')" \
  = "$(printf %s "$DB_PASSWORD" | base64)" ]
no_password() { ! grep -rqE "correct-horse-1|hunter-22|$(printf %s "$DB_PASSWORD" | base64)" "$PWD/state" "$TMPDIR/stdout" "$TMPDIR/stderr"; }
holds "and nowhere else" no_password

# Another cluster ------------------------------------------------------------------------------------------------------

touch go
"$LAB_COMMAND" break "$LAB_K8S_GROUP" other-cluster >/dev/null
other=$(kubectl get namespace kube-system -o 'jsonpath={.metadata.uid}')
unchanged() {
  [ "$(kubectl -n "$namespace" get deploy web -o 'jsonpath={.spec.replicas}')" = 1 ] &&
    [ "$(kubectl -n "$namespace" get cm -o name | grep -c /old)" = 1 ]
}

run resume last
run_id=$(basename state/runs/*)
exits 5 "a resume that meets another cluster under the same name"
sed -i "s/$other/OTHER/g; s/$run_id/RUN/g" "$TMPDIR/stderr"
hide
says <<'END'
opshost: release.lua:26: admin (https://127.0.0.1:16443) is the cluster OTHER, and this run began with the cluster UID [k8s.other_cluster]
  because: changes are sent only to the intended cluster [procedure.refused]
Step: size
  this step has changed nothing
What to do: select the right context; if the cluster was recreated, give its new `uid`, or follow the message.
The run RUN is not finished. To continue: opshost resume RUN
END
holds "changes nothing there" unchanged

run plan "$procedure" --namespace "$namespace" --go "$PWD/go"
exits 5 "the same for a plan"
run run "$procedure" --namespace "$namespace" --go "$PWD/go"
exits 5 "and for a new run"
holds "still nothing was changed there" unchanged

"$LAB_COMMAND" mend "$LAB_K8S_GROUP" other-cluster >/dev/null
run resume "$run_id"
exits 0 "with the right one the run goes on"
holds "to its end" [ "$(kubectl -n "$namespace" get cm -o name | grep -c /old)" = 0 ]

finish
