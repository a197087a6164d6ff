#!/usr/bin/env bash
# SIGKILL at every point of a site's stop, and of its start, in turn (host/runtime/base/os/fault_point.hpp). The run is resumed each
# time, to the next point. Nobody has to decide what was sent, databases end in peace, and each unit starts once.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/stop.sh"

# starts: how often systemd has started each unit that runs, a line for each machine.
starts() {
  local machine
  for machine in app1 app2 app3 data1; do
    echo "$machine: $(on "$machine" "for unit in $all_units; do ! systemctl is-active --quiet \$unit ||
      journalctl --quiet --output cat --unit \$unit --since '@$1' | grep -cE '^(Started|Listening on) '; done" | paste -sd ' ')"
  done
}

killed_all_along stop --way units
same "what runs" "$stopped" "$(running)"
same "how the database ended" "in peace" "$(on data1 cat /var/lib/port-27017.ended)"

began=$(date +%s)
killed_all_along start
same "what runs after it" "$before" "$(running)"
same "starts of a unit" "1" "$(starts "$began" | cut -d : -f 2 | tr ' ' '\n' | grep . | sort -u)"
same "settings that are left" "" "$(on data1 'find /run/systemd/system -name "*opshost*"')"
finish
