-- Exchanges the data directory of a stopped server with the copy in WORK/new. The old data moves to WORK/old.
local times = require("mysql_ha.library").settings.times

---@class mysql_ha.Swap
---@field target mysql_ha.Server
---@field directory string?  its data directory
---@field work string  ends in a number
---@field outer_logs string[]  the base names of its logs outside of the data directory

local swap = {}

-- Arguments of both scripts: DATA WORK NUMBER LOG... They only rename, in an order that lets them run again after an
-- interruption. Old logs outside of the data directory would give the new data their GTIDs.
local MOVE_LOGS = [[
set -eu
data=$1 work=$2 number=$3
shift 3
move_logs() {
  mkdir -p "$2"
  for file in "$1".[0-9][0-9]* "$1".index "$1".state; do [ ! -e "$file" ] || mv "$file" "$2"; done
}
]]
local SWAP = MOVE_LOGS .. [[
if [ ! -e "$work/old" ]; then
  mkdir -p "$data"
  for file in "$data"/*.pem "$data"/mysqld-auto.cnf; do [ ! -e "$file" ] || cp -p "$file" "$work/new"; done
  chown -R --reference="$work" "$work/new"
  chmod --reference="$data" "$work/new"
  for log; do move_logs "$log" "$log.old-$number"; done
  mv -T "$data" "$work/old"
fi
[ ! -e "$work/new" ] || mv -T "$work/new" "$data"
]]
local SWAP_BACK = MOVE_LOGS .. [[
if [ -e "$work/old" ] && [ ! -e "$work/new" ]; then
  for log; do move_logs "$log" "$work/new-logs"; done
  mv -T "$data" "$work/new"
fi
for log; do
  [ -e "$log.old-$number" ] || continue
  move_logs "$log.old-$number/${log##*/}" "${log%/*}"
  rmdir "$log.old-$number"
done
[ ! -e "$work/old" ] || mv -T "$work/old" "$data"
]]

---@param job mysql_ha.Swap|mysql_ha.Rebuild
---@param script string
local function run(job, script)
  job.target:host():run({ "sh", "-s", job.directory, job.work, job.work:match("%d+$"), unpack(job.outer_logs) },
    { stdin = script, repeatable = true, timeout = times.copy })
end

---@param job mysql_ha.Swap|mysql_ha.Rebuild
function swap.forward(job) run(job, SWAP) end

---@param job mysql_ha.Swap|mysql_ha.Rebuild
function swap.back(job) run(job, SWAP_BACK) end

return swap
