#!/usr/bin/env bash
# A plan of the released scripts differs from today's only in the corrected certificates. Their command line runs unattended,
# although the package has the vendor's installer.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment_bare/site.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/released.sh"

changes_in() {
  python3 -c 'import json, sys
for change in json.load(sys.stdin)["changes"]:
    print(change["step"], json.dumps([change.get(key) for key in ("function", "subject", "path", "arguments")], sort_keys=True))
' <"$1" | grep -v '^base/settings/ark./certificates ' | sed -E 's/ of change [0-9]+//g' | sort
}

on_machine ark1 touch "$LAB_BARE_FOLDER/bin/setup.sh"
use_released
long plan --save released.json "${INSTALL[@]}"
exits 10 "the released plan"
remove_inputs_from_plan released.json
use_current
long plan --save current.json "${INSTALL[@]}"
exits 10 "today's plan"
holds "it reaches the middleware" grep -q '^middleware/middleware/' <(changes_in current.json)
same "their changes" "$(changes_in released.json)" "$(changes_in current.json)"

long run --as-planned released.json "${INSTALL[@]}" --steps trust,hosts
exits 0 "the steps before the certificates, held to the released plan"
finish
