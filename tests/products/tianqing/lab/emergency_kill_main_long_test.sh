#!/usr/bin/env bash
# SIGKILL at every point of the limits and of the cache on disks, in turn (host/runtime/base/os/fault_point.hpp). The run is resumed
# each time, to the next point. Nobody has to decide what was sent, and nothing is changed twice.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"

number=$(generation edge2)
killed_all_along limit --requests 50 --service edge2
same "its settings" "da.skylar.project.edge2.rate_limit.max_request_per_unit 50" "$(on app1 "etcdctl get --prefix da." | paste -sd ' ')"
same "changes of the deployment" $((number + 1)) "$(generation edge2)"
number=$(generation darwin-cdn)
killed_all_along cdn_cache
same "changes of the deployment" $((number + 1)) "$(generation darwin-cdn)"
finish
