#!/usr/bin/env bash
# SIGKILL at every point of the upgrade of a pair with downtime, in turn, each resumed to the next point
# (host/runtime/base/os/fault_point.hpp). Nobody has to decide what was sent, each version is started once, and the pair ends as after
# an undisturbed run.
# opshost: 2 parts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

killed_all_along upgrade.pair --nodes "hotdb1,hotdb2" --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --downtime
same "the pair" "hotdb1 MASTER ON 2.5.4 BACKUP OFF 2.5.4" "$(holder) $(node hotdb1) $(node hotdb2)"
same "starts of the new versions" "1 1" "$(for host in hotdb1 hotdb2; do starts "$host"; done | paste -sd ' ')"
finish
