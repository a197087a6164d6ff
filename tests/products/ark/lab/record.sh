#!/usr/bin/env bash
# Makes the recordings of examples/libraries/ark; tools/renew-recordings calls it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/recording.sh"

record_for ark "$LAB_ARK_INVENTORY"
usual_answers
"$LAB_COMMAND" break ark container-dead >/dev/null
record recover --yes ark.recover
record stop --answers answers.json ark.maintenance.stop --target ark1 --writable-side outage
record start --answers answers.json ark.maintenance.start --target ark1
finish
