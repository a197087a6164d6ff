#!/usr/bin/env bash
# Makes the recordings of examples/libraries/tianqing; tools/renew-recordings calls it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/recording.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/upgrade.sh"

record_for tianqing "$LAB_TIANQING_INVENTORY"
cp "$LAB_TIANQING_PACKAGE"* .
record upgrade --yes --answers answers.json tianqing.upgrade --target tianqing --package "${LAB_TIANQING_PACKAGE##*/}" \
  --password env:LAB_TIANQING_PASSWORD --first 10.5.0.1000
finish
