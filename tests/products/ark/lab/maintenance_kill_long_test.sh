#!/usr/bin/env bash
# SIGKILL at every point of the stop of a host and of its start, in turn (host/runtime/base/os/fault_point.hpp). The run
# is resumed each time, to the next point.
# opshost: 3 parts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/killed_maintenance.sh"

stop_and_start killed_all_along
finish
