#!/usr/bin/env bash
# A script starts without libcrypto's providers, whose first use takes longer than all the rest. The digests in its
# journal are right.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# A libcrypto with this configuration has no algorithms.
cat >nothing.cnf <<'END'
openssl_conf = init
[init]
providers = providers
[providers]
null = null
[null]
activate = 1
END
echo 'print "begun"' >short.lua
OPENSSL_CONF=$PWD/nothing.cnf run run short.lua
exits 0 "a script that needs no cryptography"
prints begun

for size in 100 300000; do
  printf '%-*s' "$size" 'require("local").write_file("made", "x")' >sized.lua
  run run sized.lua
  exits 0 "a script of $size bytes"
  run show --json last
  holds "has its SHA-256 in the journal" grep -qF "\"sha256\":\"$(sha256sum <sized.lua | cut -d ' ' -f 1)\"" "$TMPDIR/stdout"
done

finish
