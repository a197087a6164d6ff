#!/usr/bin/env bash
# 100 generated accidents. TAKE_BACK_SEEDS="57 57" names other seeds, and a third word `plain` their kind.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/accidents.sh"

new_cluster
succeeds backup
batches=("1 25 plain" "26 50" "51 75" "76 100")
[[ -z ${TAKE_BACK_SEEDS:-} ]] || batches=("$TAKE_BACK_SEEDS")
for batch in "${batches[@]}"; do
  echo "== the seeds $batch, at $SECONDS s"
  read -ra words <<<"$batch"
  take_generated_back "${words[@]}"
done
finish
