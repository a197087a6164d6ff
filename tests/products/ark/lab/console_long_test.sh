#!/usr/bin/env bash
# What a person sees of the stop of an Ark host: the page of its plan, three moments of its run, and its report.
# SCREENS=write makes the screens again: look at each of them then.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
source "$OPSHOST_SOURCE/tests/support/shell_screen.sh"

# Which Swarm manager leads differs from run to run, and so do the numbers of processes, which move the line breaks.
screen() {
  captured | sed -E "$SAME_EACH_TIME; /^the Swarm manager on ark1 leads/d" |
    sed -zE 's/(still run without)[^"]*"\);\s+checked\s+again/\1 ..."); checked again/'
}
# ends: the command has ended. A stop takes longer than wait_until waits; its own timeouts bound it.
ends() { until is_back; do sleep 0.1; done; }
comes() { until has "$1" || is_back; do sleep 0.1; done; }

# The console of DRDS is as slow as the test wants, so that the picture stands still. The procedure does not use `local`,
# so the hook waits until it can load an empty file.
mkdir slow
cat >slow/site.lua <<'LUA'
local lab = dofile(os.getenv("OPSHOST_SOURCE") .. "/tests/lab/ark/scripts/site.lua")
local scale_down = lab.hooks["ark.drds.scale_down"]
lab.hooks["ark.drds.scale_down"] = function(args)
  require("ops").wait_until(function() return pcall(dofile, "go"), "the console is busy" end,
    { every = "200ms", timeout = "10m" })
  return scale_down(args)
end
return lab
LUA
touch go
export OPSHOST_SCRIPTS=$PWD/slow:$OPSHOST_SCRIPTS
# shellcheck disable=SC2016  # for the shell at the terminal
stop='--inventory $LAB_ARK_INVENTORY ark.maintenance.stop --target ark1'

open_shell 80 200
enters "opshost plan $stop"
comes ' A rollback undoes '
ends
shows_kept ark_plan.80

rm go
open_shell 100 60
enters "opshost run $stop --writable-side outage"
comes '[y/N]'
shows_kept ark_stop_question.100
enters y
comes 'one less'
enters 'one less'
comes 'last seen: the console'
shows_kept ark_stop_running.100
touch go
ends
shows_kept ark_stop_recap.100

run report last page.html
exits 0 "its report"
holds "has only markup of its own" python3 "$OPSHOST_SOURCE/tests/support/read_report" page.html page.txt
holds "says who has answered" grep -qE '^one less .* at the terminal, .* DRDS/capacity$' page.txt
finish
