#!/usr/bin/env bash
# The rollback of ensure.manifests restores field by field, names what stays, and returns the fields to their managers.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/cluster/cluster.sh"

as_helm() { kubectl apply --server-side --field-manager helm -f - >/dev/null; }
# chart VERSION PASSWORD STORAGE
chart() {
  cat <<END
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 0
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}, annotations: {checksum/secret: '$(sha256sum <<<"$1" | cut -c1-64)'}}
    spec: {containers: [{name: c, image: 'web:$1', env: [{name: DB_PASSWORD, value: $2}, {name: V, value: '$1'}]}]}
---
{apiVersion: v1, kind: Secret, metadata: {name: shop, labels: {v: '$1'}}, data: {password: $(base64 <<<"$2")}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: shop, labels: {v: '$1'}},
 spec: {accessModes: [ReadWriteOnce], storageClassName: grows, volumeName: shop, resources: {requests: {storage: $3}}}}
END
}
get() { kubectl get "$1" shop -o "jsonpath=$2"; }
picture() {
  kubectl get deployment,secret,pvc shop -o json --show-managed-fields | jq -S '.items[] | [.spec, .data, .metadata.labels,
    ([.metadata.managedFields[] | select(.operation == "Apply") | {(.manager): .fieldsV1}] | add)]'
}
as_helm <<'END'
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: grows}, provisioner: none, allowVolumeExpansion: true}
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: shop}, spec: {accessModes: [ReadWriteOnce], storageClassName: grows,
 capacity: {storage: 1Gi}, hostPath: {path: /shop}}}
END
chart 1 first-word 1Gi | as_helm
kubectl patch pvc shop --subresource status --type merge -p '{"status": {"phase": "Bound", "capacity": {"storage": "1Gi"}}}' >/dev/null
steps "$(manifests m.yaml "take_over = { 'helm' }, wait = false")"

before=$(picture)
chart 2 first-word 1Gi >m.yaml
run plan --page p.lua
shows "A rollback undoes all of them"
long run p.lua
rolls_back "a checksum, and the fields of Helm"

long run p.lua
kubectl set image deployment/shop c=web:3 >/dev/null
changed=$(picture)
long resume --rollback last
exits 2 "another client has set the image"
mentions "in .spec.template.spec.containers[name=c].image"
same "the objects" "$changed" "$(picture)"
long resume --rollback --obstacles restore last
exits 0 "the image is restored anyway"
same "the objects" "$before" "$(picture)"
saved=$(grep -o '/[^ ]*/saved-[^ ]*json' "$TMPDIR/stderr")
same "what is saved" "600 web:3" "$(stat -c %a "$saved") $(jq -r '.spec.template.spec.containers[0].image' "$saved")"
rm "$saved"

chart 2 second-word 2Gi >m.yaml
run plan --page p.lua
shows "A rollback cannot undo all of them"
mentions ".spec.resources.requests.storage cannot shrink again"
long run p.lua
kubectl set env deployment/shop V=7 >/dev/null
names_the_rest() {
  local field
  for field in ".env[name=V].value of deployment shop" ".spec.resources.requests.storage of persistentvolumeclaim shop"; do
    holds "it names $field" grep -qF -- "$field" <(cat "$TMPDIR/stdout" "$TMPDIR/stderr" | tr -s '\n ' ' ')
  done
}
run plan --rollback --obstacles keep last
names_the_rest
holds "the plan has no password" test -z "$(grep -hE "(first|second)-word|$(base64 <<<first-word)" "$TMPDIR"/std{out,err})"
long resume --rollback --obstacles keep last
exits 7 "a grown claim and a foreign change"
names_the_rest
same "the Deployment" "web:1 first-word 7" "$(get deployment '{..image} {..env[*].value}')"
same "the Secret" "1 $(base64 <<<first-word)" "$(get secret '{.metadata.labels.v} {.data.password}')"
same "the claim" "1 2Gi" "$(get pvc '{.metadata.labels.v} {.spec.resources.requests.storage}')"
holds "the journals have no password" test -z "$(grep -rlE --exclude='secrets-*' \
  "(first|second)-word|$(base64 <<<first-word)|$(base64 <<<second-word)" "$OPSHOST_STATE")"
same "the mode of the files that have them" 600 "$(stat -c %a "$OPSHOST_STATE"/runs/*/secrets-* | sort -u)"
holds "Helm's next upgrade" as_helm < <(chart 7 third-word 3Gi)

chart 3 fifth-word 3Gi >m.yaml
cat >fleet.lua <<END
local procedure, machine = require "ops.procedure", require "local"
return procedure.define { summary = "x", shardable = true, uses = { ["local"] = "observe", k8s = "destroy" },
  params = { hosts = procedure.param.hosts {} },
  run = function(ctx, p) ctx:each(p.hosts, {}, function() $(manifests m.yaml "force = true") end) end }
END
long plan fleet.lua --hosts a --on k8s:admin --shards 1 --image opshost
exits 5 "a fleet would lose the old password"
mentions "a rollback could not restore its secret values"

steps "$(manifests m.yaml "force = true, wait = false")"
long run p.lua
chart 3 fourth-word 3Gi | kubectl apply --server-side --field-manager opshost -f - >/dev/null
long resume --rollback last
exits 2 "the password was changed again under the same manager"
mentions "another client has changed it since"
rm "$OPSHOST_STATE"/runs/*/secrets-*
long resume --rollback last
exits 7 "a rollback without the old passwords"
mentions "the run has no file secrets-* with it"
same "the Secret" "7 $(base64 <<<fourth-word)" "$(get secret '{.metadata.labels.v} {.data.password}')"
finish
