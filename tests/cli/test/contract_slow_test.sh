#!/usr/bin/env bash
# This machine, its recording and its model answer alike.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/test/contract.sh"

mkdir there
place 'require "local"' "$PWD/there"
for name in files commands ready_steps; do contract "$name" local; done
finish
