#!/usr/bin/env bash
# ensure.manifests with kills, a blocked StatefulSet, a Secret, and a namespace that an earlier step creates.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/cluster/cluster.sh"

steps "$(manifests new.yaml)"
keeps_promises is_rolled_out
survives_kills "${STRIDE:-11}"

starts_with StatefulSet
before=$(picture)
workload StatefulSet web:bad >bad.yaml
steps "$(manifests bad.yaml)"
long run p.lua
mentions "[k8s.rollout_failed]"
rolls_back "a StatefulSet whose new pod never starts"

secret() { echo "{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {password: $1}}"; }
secret first-word | kubectl apply --server-side --field-manager opshost -f - >/dev/null
{ workload Deployment web:2; secret second-word; } >secret.yaml
steps "$(manifests secret.yaml)"
long run p.lua
exits 0 "a changed Secret"
holds "the journal lacks it" test -z "$(grep -rlE --exclude='secrets-*' "second-word|$(printf second-word | base64)" "$OPSHOST_STATE")"
long resume --rollback last
exits 0 "its rollback"
same "the other objects" "$before" "$(picture)"
same "the password" first-word "$(kubectl get secret login -o 'jsonpath={.data.password}' | base64 -d)"

steps "require('ops.ensure').manifests(ctx, require('k8s').connect { context = 'admin' }, 'table', { apiVersion = 'v1',
  kind = 'ConfigMap', metadata = { name = 'dsn', namespace = 'steps' }, data = { dsn = ops.secret.env 'DSN', n = os.getenv 'N' } })"
for dsn in first-value second-value; do
  N=${#dsn} DSN=$dsn long run p.lua
  exits 0 "a table with a secret"
done
N=12 DSN=second-value long resume --rollback last
exits 0 "its rollback"
same "the value" first-value "$(kubectl get configmap dsn -o 'jsonpath={.data.dsn}')"
holds "the journals lack both values" test -z "$(grep -rlE --exclude='secrets-*' '(first|second)-value' "$OPSHOST_STATE")"

echo '{apiVersion: v1, kind: Namespace, metadata: {name: later}}' >namespace.yaml
steps "$(manifests namespace.yaml) $(manifests new.yaml "namespace = 'later'")"
run plan --save plan.json p.lua
exits 10 "a plan with a new namespace"
long run --as-planned plan.json p.lua
exits 0 "its run"
rolls_back "a first installation"
same "what stays there" "" "$(kubectl -n later get deployments -o name)"
finish
