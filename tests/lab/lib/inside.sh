#!/bin/bash
# Usage: inside.sh FUNCTION [ARGUMENT...]. Runs inside the lab, and calls a function for its servers, disks or network.
set -euo pipefail
# shellcheck source=common.sh
source "${0%/*}/common.sh"
# shellcheck source=servers.sh
source "${0%/*}/servers.sh"
# shellcheck source=disks.sh
source "${0%/*}/disks.sh"
# shellcheck source=network.sh
source "${0%/*}/network.sh"
"$@"
