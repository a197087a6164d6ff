#!/usr/bin/env bash
# SIGKILL at every point of an upgrade, in turn (host/runtime/base/os/fault_point.hpp), the installer's run among them. The run is
# resumed each time, to the next point. Nobody has to decide what was sent, and the installer begins once.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/upgrade.sh"

killed_all_along upgrade "${upgrade[@]}"
same "the images" "$new_images" "$(images)"
same "installations" 1 "$(installations)"
finish
