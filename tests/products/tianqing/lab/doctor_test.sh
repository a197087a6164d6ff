#!/usr/bin/env bash
# tianqing.doctor, and the checks before an upgrade, on sites that differ from what the library assumes.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/upgrade.sh"

doctor() { long run --inventory "$LAB_TIANQING_INVENTORY" tianqing.doctor --target tianqing; }
check() { procedure run check --first 10.5.0.1000 --current 10.6.0.2600 "$@"; }

doctor
exits 0 "a site as the library assumes it"
holds "each machine has a row" grep -qE '^root +data1 +confirmed' "$TMPDIR/stdout"
holds "the installer is not tried" grep -qE '^installer +needs a change' "$TMPDIR/stdout"

on app2 "printf '#!/bin/sh\necho Usage: ss\n' >/usr/local/bin/ss && chmod +x /usr/local/bin/ss"
doctor
exits 2 "a tool with another output"
holds "it is unknown" grep -qF -- '- tools on app2 is unknown: the output of ss has an unknown format' "$TMPDIR/stdout"
procedure run stop
exits 5 "a stop does not begin"
same "its changes" "" "$(changes_of last)"
on app2 rm /usr/local/bin/ss

sed -i 's/:8080/:8079/' own/tianqing/site.lua
procedure run upgrade "${upgrade[@]}"
exits 5 "the console is tried before the upgrade"
holds "it names the setting" grep -qE 'console on app1 differs: .*\(change web in tianqing.site\)' "$TMPDIR/stderr"
sed -i 's/:8079/:8080/' own/tianqing/site.lua

on app1 mv /qaxdata/cli/10.6.0.2600 /qaxdata/old
check
exits 5 "the old package is elsewhere"
holds "it names the flag" grep -qF 'was unpacked with --old-folder' "$TMPDIR/stderr"
check --old-folder /qaxdata/old
exits 0 "with its folder"
on app1 mv /qaxdata/old /qaxdata/cli/10.6.0.2600

on app1 "mkdir /qaxdata/cli/tq_saas && touch /qaxdata/cli/tq_saas/install_saas.log"
procedure run route
exits 3 "a first installation without a folder of its own"
holds "the first upgrade is not taken for it" grep -qF 'is of no known version' "$TMPDIR/stderr"
on app1 rm -r /qaxdata/cli/tq_saas
finish
