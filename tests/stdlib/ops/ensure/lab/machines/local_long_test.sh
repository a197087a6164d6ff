#!/usr/bin/env bash
# The steps on a system, with `local`: opshost and its libraries are copied to a machine of the lab.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

mkdir -p kit/lib
ldd "$OPSHOST" | awk '$3 ~ /^\// && $1 !~ /^lib[cm]\.so/ { print $3 }' | xargs cp -t kit/lib "$OPSHOST"
cp "$OPSHOST_SOURCE"/tests/{support/{cli,ready_steps}.sh,stdlib/ops/ensure/lab/machines/system.sh} kit
cat >kit/opshost <<'END'
#!/bin/sh
exec /lib*/ld-linux*.so.? --library-path /opt/kit/lib /opt/kit/lib/opshost "$@"
END
chmod +x kit/opshost
tar -c kit | on node2 'rm -rf /opt/kit; tar -C /opt -x'
# shellcheck disable=SC2016  # for the shell of the machine
engine exec -w /opt/kit -e OPSHOST=/opt/kit/opshost -e OPSHOST_SOURCE=/opt/kit -e TMPDIR=/tmp -e STRIDE node2 bash -euo pipefail -c '
  there() { sh -ec "$1"; }
  source cli.sh; source ready_steps.sh; source system.sh; finish'
