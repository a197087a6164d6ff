#!/usr/bin/env bash
# The repositories that earlier releases have written are recovered: tests/project/stored/make_in_lab.sh.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/support.sh"

for commit in 5ade8a1e 31f611a7; do
  new_cluster
  tar -xpf "$OPSHOST_SOURCE/tests/project/stored/mysql.tar.gz" --strip-components=2 "./repository_$commit"
  recover --before 0-1-20
  is_recovered "the backup and the log of $commit" a,b,c
done
finish
