#!/usr/bin/env bash
# opshost preflight: a user who may not change anything is told before the run, and a plan says which deletions the server
# would refuse.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

export KUBECONFIG=$LAB_K8S_KUBECONFIG
cat >p.lua <<'END'
return require("ops.procedure").define { summary = "x", uses = { k8s = "change" }, run = function() end }
END
cat >site.yaml <<'END'
all:
  hosts:
    admin: {k8s_context: admin}
    viewer: {k8s_context: viewer, k8s_namespace: kube-system}
END
run preflight --inventory site.yaml p.lua
exits 5 "an administrator, and one who may only read"
holds "the first can begin" grep -qFx "ok      host admin, k8s: Kubernetes $LAB_K8S_VERSION" "$TMPDIR/stdout"
holds "the second cannot" grep -qFx \
  "not ok  host viewer, k8s: Kubernetes $LAB_K8S_VERSION, where the user may change nothing in the namespace kube-system" "$TMPDIR/stdout"

cat >delete.lua <<'END'
local cluster = require("k8s").connect { context = "viewer", namespace = "default" }
cluster:object("cm", "kube-root-ca.crt"):delete()
END
run plan delete.lua
exits 10 "the plan of a deletion"
holds "says that it would be refused" grep -qF "the server does not allow to delete configmaps in default" "$TMPDIR/stdout"
finish
