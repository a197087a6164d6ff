-- Replaces the data directory of a server by a copy that is staged beside it. The old one is kept.
local data, member, ops = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.member", require "ops"
local fence = require "mysql_ha.lib.fence"
local times = require("mysql_ha.library").settings.times

local M = {}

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

--- A directory beside the target's data that no earlier rebuild has left.
---@param job mysql_ha.Rebuild
---@return string
function M.new_work(job)
  local number = 1
  while job.target:host():exists(job.directory .. ".rebuild-" .. number) do number = number + 1 end
  return job.directory .. ".rebuild-" .. number
end

--- Calls work(), and logs every ten seconds how much of `total` bytes measure() finds.
---@param ctx ops.procedure.Context
---@param total number
---@param measure fun(): number
---@param work function
local function with_progress(ctx, total, measure, work)
  ops.group(function(fibers)
    local is_done = ctx.planning
    fibers:spawn(function()
      local due = ops.now() + 10
      while not is_done do
        if ops.now() >= due then
          ctx:log(("copied %s of about %s"):format(data.text(measure()), data.text(total)))
          due = ops.now() + 10
        end
        ops.sleep("200ms")
      end
    end)
    work()
    is_done = true
  end)
end

--- Copies the donor's files to a directory beside the target's data. The target's own data stays in use meanwhile.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
---@param method {copy: fun(job: mysql_ha.Rebuild, directory: string), cancel: fun(job: mysql_ha.Rebuild)}
function M.stage(ctx, job, method)
  local host, new, mark = job.target:host(), job.work .. "/new", job.work .. "/complete"
  local owner = ctx:fact("owner", function()
    local model = host:exists(job.directory .. "/mysql") and job.target or job.donor
    local path = model == job.target and job.directory or data.layout(model).directory
    return { model:host():read({ "stat", "-c", "%U %G", path }).stdout:match("(%S+) (%S+)") }
  end)
  ctx:step("copy", {
    title = ("copy %s to %s on %s, by %s"):format(job.donor.name, new, job.target.name, job.method), repeatable = true,
    done = function() return host:exists(mark) ~= nil, mark end,
    run = function()
      method.cancel(job)
      host:run({ "rm", "-rf", new }, { timeout = times.copy })
      host:mkdir(job.work, { mode = "0700", owner = owner[1], group = owner[2] })
      with_progress(ctx, job.size, function() return data.size(job.target, { job.work }) end,
        function() method.copy(job, new) end)
      -- Written last, so that a resume does not start the server on a partial copy.
      host:write_file(mark, "")
    end,
    undo = function()
      method.cancel(job)
      host:run({ "rm", "-rf", new, mark, job.work .. "/new-logs" }, { timeout = times.copy, repeatable = true })
      host:run({ "sh", "-c", '[ ! -e "$0" ] || rmdir "$0"', job.work }, { repeatable = true })
    end,
    undo_title = ("delete the copy in %s on %s"):format(job.work, job.target.name),
  })
end

--- Restarts the target on the staged copy.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
function M.swap(ctx, job)
  ---@param script string
  local function run(script)
    job.target:host():run({ "sh", "-s", job.directory, job.work, job.work:match("%d+$"), unpack(job.outer_logs) },
      { stdin = script, repeatable = true, timeout = times.copy })
  end
  member.stop(ctx, job.servers, job.target, job.allow_stall)
  data.while_unused(ctx, job, function()
    ctx:step("swap", {
      title = ("move %s to %s/old, and the copy to its place"):format(job.directory, job.work),
      run = function() run(SWAP) end,
      undo = function() run(SWAP_BACK) end, undo_title = "move the old data back to " .. job.directory,
    })
  end)
  if not job.target_version then fence.lift(ctx, job.target) end
  member.start(ctx, job.target, true)
  if ctx.planning then return end
  -- With a wrong --data-directory, the server has started on its old data, which would then count as rebuilt.
  ctx:require(job.target.name .. " runs on the copy", function()
    local directory = data.layout(job.target).directory
    return directory == job.directory, "its data directory is " .. directory
  end)
end

return M
