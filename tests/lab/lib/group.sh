#!/bin/bash
# Usage: group.sh GROUP FUNCTION [ARGUMENT...]. Runs inside the lab: sources groups/GROUP.sh and calls the function.
#
# A group file has to define
#   group_summary     one line for "lab status" and the README
#   group_after       groups that have to be ready first
#   group_artefacts   artefacts that it needs from the cache
#   group_up          starts the servers, returns when all are ready, publishes their addresses
# and may define
#   group_serves               prints "BINDING: PRODUCT VERSION", as reported by the servers; "lab up" shows it
#   group_obstacle             why the group cannot run on this machine; empty: it can. Called from outside the lab
#   group_break THING          creates a fault that concerns more than one server
#   group_mend [THING]         repairs that fault; without THING everything except single servers, whatever the cause
set -euo pipefail
# shellcheck source=common.sh
source "${0%/*}/common.sh"
# shellcheck source=cache.sh
source "${0%/*}/cache.sh"
# shellcheck source=servers.sh
source "${0%/*}/servers.sh"
# shellcheck source=disks.sh
source "${0%/*}/disks.sh"

group=$1 function=$2
shift 2
PUBLISH_TO=$LAB_DIR/env.d/$group.new
# shellcheck source=/dev/null
source "$LAB_SOURCE/groups/$group.sh"

await_groups() {
  local other
  for other in $(group_after); do
    until [[ -e $LAB_DIR/ready/$other ]]; do
      [[ ! -e $LAB_DIR/failed/$other ]] || die "$group needs the group $other, which failed"
      sleep 0.05
    done
  done
}

# mend_group: its servers first, because the rest needs them.
mend_group() {
  mend_servers
  if declare -F group_mend >/dev/null; then group_mend; fi
}

if [[ $function == group_up ]]; then
  await_groups
  began=$(now)
  : >"$PUBLISH_TO"
  group_up
  mv "$PUBLISH_TO" "$LAB_DIR/env.d/$group"
  if declare -F group_serves >/dev/null; then group_serves >"$LAB_DIR/serves/$group"; fi
  elapsed "$began" >"$LAB_DIR/ready/$group"
else
  "$function" "$@"
fi
