#!/usr/bin/env bash
# A sample of generated accidents; accidents_long_test.sh has 100 others.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/accidents.sh"

new_cluster
succeeds backup
take_generated_back 101 104
finish
