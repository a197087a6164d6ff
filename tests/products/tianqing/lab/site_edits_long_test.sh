#!/usr/bin/env bash
# The Tianqing example of docs/guides/customising.md with a failure and a rollback; then an emergency while clients are on trial.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/guide_example.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/upgrade.sh"

install /dev/stdin monitor <<END
#!/bin/sh
echo "\$1" >>"$PWD/calls"
[ ! -e "$PWD/fail.\$1" ]
END
guide_example /opt/site/monitor | sed "s|/opt/site|$PWD|" >example.lua
cat >own/site.lua <<END
local site = dofile("$LAB_TIANQING_SCRIPTS/site.lua")
site.steps = dofile("$PWD/example.lua").steps
site.hooks["tianqing.updates.some"] = nil
return site
END
old_images=$(images)

touch fail.silence
procedure run upgrade "${upgrade[@]}"
exits 2 "the hook at the beginning fails"
failed=$(last_run)
procedure run limit --requests 500
exits 5 "an emergency procedure before the installer"
long resume "$failed" --rollback --yes
exits 0 "the rollback"
same "the monitor's calls, the installations and the images" "silence lift 0 $old_images" "$(xargs <calls) $(installations) $(images)"

rm fail.silence calls
procedure run upgrade "${upgrade[@]}"
exits 3 "the upgrade waits for the first clients"
waiting=$(last_run)
same "no silence while it waits" "silence lift" "$(xargs <calls)"
procedure run limit --requests 500
exits 0 "the emergency limit"
same "the limit" 500 "$(on app1 'ETCDCTL_API=3 etcdctl get --print-value-only da.skylar.rate_limit.max_request_per_unit')"
procedure run stop
exits 5 "a stop of the site"
long resume "$waiting" --yes --answer "some clients=they work"
exits 0 "the end of the upgrade"
same "the monitor's calls and the installations" "silence lift silence lift 1" "$(xargs <calls) $(installations)"
finish
