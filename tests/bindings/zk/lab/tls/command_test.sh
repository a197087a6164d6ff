#!/usr/bin/env bash
# `opshost zk` with TLS, and a procedure with a SASL login, whose password is stored nowhere.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$TMPDIR/state
mentions() { holds "it mentions: $1" grep -qF -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr"; }

DIR=$LAB_ZK_TLS_DIR SERVER=127.0.0.1:$LAB_ZK_TLS_PORT
run zk --ca "$DIR/ca.pem" --cert "$DIR/client.pem" --key "$DIR/client-key.pem" "$SERVER"
exits 0 "options"
mentions "quorum: yes"
run zk --tls "$SERVER"
exits 4 "the system's certificates"
mentions "is not among the authorities of this machine"
mentions "quorum: unknown"

printf '%s\n' '[zk]' "zk1 address=127.0.0.1 zookeeper_port=$LAB_ZK_TLS_PORT" '[zk:vars]' "zk_ca_file=$DIR/ca.pem" \
  "zk_cert_file=$DIR/client.pem" "zk_key_file=$DIR/client-key.pem" zk_sasl_user=app zk_sasl_password=env:LAB_ZK_SASL_PASSWORD >hosts.ini
run zk --inventory hosts.ini @zk
exits 0 "an inventory"

sed -i s/zookeeper_port/zk_port/ hosts.ini
cat >mark.lua <<'END'
return require("ops.procedure").define {
  summary = "Create a node", uses = { zk = "change" },
  run = function(ctx)
    local client = require("zk").connect "@zk"
    ctx:step("create", { run = function() client:create("/mark", "", { ephemeral = true }) end })
  end,
}
END
run plan --save plan.json --inventory hosts.ini mark.lua
exits 10 "a plan"
for attempt in first second; do
  run run --record recording.json --verbose --log log.jsonl --inventory hosts.ini mark.lua
  exits 0 "the $attempt run; the session of each ends with it"
done
same "files with the password or the key" "" "$(grep -rlF -e "$LAB_ZK_SASL_PASSWORD" -e "$(sed -n 2p "$DIR/client-key.pem")" "$OPSHOST_STATE" plan.json recording.json log.jsonl "$TMPDIR/stderr")"
finish
