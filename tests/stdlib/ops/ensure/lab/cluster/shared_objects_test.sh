#!/usr/bin/env bash
# The rollback of ensure.manifests on an object that another client or another step also changes.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/cluster/cluster.sh"

# settings NAME DATA [ANNOTATIONS]
settings() { echo "{apiVersion: v1, kind: ConfigMap, metadata: {name: $1, annotations: {${3-}}}, data: {$2}}"; }
as_opshost() { kubectl apply --server-side --field-manager opshost -f - >/dev/null; }
picture() { kubectl get configmap shop -o json | jq -cS .data; }
steps "$(manifests m.yaml)"

# The step only adds a field, so the other client's change leaves opshost with exactly its old fields.
settings shop "a: old" | as_opshost
before=$(picture)
settings shop "a: old, b: added" >m.yaml
long run p.lua
kubectl patch configmap shop -p '{"data": {"b": "theirs"}}' >/dev/null
long resume --rollback last
exits 2 "another client has changed the added field"
mentions ".data.b"
long resume --rollback --obstacles restore last
exits 0 "it is restored anyway"
same "the data" "$before" "$(picture)"

# hashes WORD
hashes() { echo "admin-password-md5: $(md5 "$1"), md5-password: $(md5 "$1"), checksum/secret: $(md5 "chart $1")"; }
md5() { echo "f$(md5sum <<<"$1" | cut -c2-32)"; }
settings login "" "$(hashes first)" | as_opshost
settings login "" "$(hashes second)" >m.yaml
long run p.lua
long resume --rollback last
exits 0 "hashes of passwords"
same "the annotations" "$(md5 first) $(md5 "chart first") $(md5 first)" \
  "$(kubectl get configmap login -o json | jq -r '[.metadata.annotations[]] | join(" ")')"
same "the files with an old hash" "" "$(grep -rlF --exclude='secrets-*' "$(md5 first)" "$OPSHOST_STATE")"

steps "$(manifests one.yaml) $(manifests two.yaml)"
{ settings shop "a: one, b: one"; echo ---; settings new "a: one"; } >one.yaml
{ settings shop "a: two, c: two"; echo ---; settings new "a: two"; } >two.yaml
long run p.lua
rolls_back "two steps on the same objects"
same "its warnings" "" "$(grep -A3 -E "not as the rollback|could not be compared" "$TMPDIR/stderr")"
finish
