-- The steps that make a spare's own service run on the recovered data. Its old data is kept.
local ops, data = require "ops", require "mysql_ha.lib.seed.data"
local private_server, spares = require "mysql_ha.lib.backups.private_server",
  require "mysql_ha.lib.backups.spare"
local start_watch, swap = require "mysql_ha.lib.server.start_watch", require "mysql_ha.lib.seed.swap"
local quoted = require("mysql_ha.lib.discovery.arguments").quoted
local times = require("mysql_ha.library").settings.times

local activate = {}

-- Argument of both: the option file. The last option of the last file wins.
local LINE = "read_only = ON # added by mysql_ha.recover"
local ADD = ([[grep -qxF '%s' "$0" || printf '\n[mysqld]\n%s\n' >>"$0"]]):format(LINE, LINE)
local REMOVE = ([[sed -i --follow-symlinks '/^%s$/d' "$0"]]):format(LINE)

--- The command that lets the server start writable again.
---@param file string  the option file
---@return string
function activate.removal(file)
  return ("sed -i --follow-symlinks %s %s"):format(quoted("/^" .. LINE .. "$/d"), quoted(file))
end

-- Arguments: DATA OWNER FOLDER... A renamed directory keeps its SELinux labels.
local ADAPT = [[
set -e
cd "$0"
owner=$1
shift
for folder; do install -d -m 700 -o "$owner" "$folder"; done
! selinuxenabled 2>/dev/null || restorecon -R "$0"]]

--- Needs a typed answer if the spare has databases. --yes does not give it.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
function activate.ask(ctx, job)
  local names, spare = job.spare.databases, job.target.name
  if not names[1] then return end
  local answer = ctx:choose("the data of the spare", { choices = { "replace it", "keep it" }, assume = "replace it",
    text = ("%s has the databases %s. Its server is restarted with the recovered data, and the old data moves to "
      .. "%s/old. Replace it?"):format(spare, table.concat(names, ", ", 1, math.min(#names, 20)), job.spare.work) })
  if answer == "keep it" then ctx:refuse(spare .. " keeps its data; name another spare with --target") end
end

--- Whether the service's server accepts connections. The inventory need not have a login for a spare.
---@param target mysql_ha.Server
---@return boolean
---@return string seen
local function listens(target)
  local directory = (private_server.inspect(target) or {}).running_in
  return directory ~= nil, directory or ("no server listens on the port %d"):format(target.own_port)
end

--- Stops the spare's server, calls `replay`, and starts that server on the result.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
---@param group mysql_ha.Group
---@param replay fun(prepare: function)
function activate.around(ctx, job, group, replay)
  local target, spare, host = job.target, job.spare, job.target:host()
  local files = { target = target, directory = spare.directory, work = spare.work, outer_logs = spare.outer_logs }
  ---@param body function
  local function while_idle(body)
    ctx:guard(target.name .. " serves nobody", function() return spares.is_idle(group, target) end, body,
      { in_rollback = false })
  end
  while_idle(function()
    ctx:step("stop", {
      title = "stop the server of " .. target.name, impact = "none", repeatable = true,
      run = function() target:control():stop(times.start) end,
      undo = function()
        if not spare.is_running then return end
        local watch = start_watch(ctx, target)
        watch:start(times.start)
        ops.wait_until(watch:checking(function() return listens(target) end), { timeout = times.start })
      end,
      undo_title = spare.is_running and ("start the server of %s on its old data"):format(target.name) or nil,
    })
  end)
  replay(function()
    -- After a reboot the service runs again, on the old data.
    if ctx.planning or not listens(target) then return end
    local is_idle, seen = spares.is_idle(group, target)
    if not is_idle then ctx:fail(("%s is no spare any more: %s. Roll this run back"):format(target.name, seen)) end
    target:control():stop(times.start)
  end)
  if spare.writable_by then
    ctx:step("read-only", { title = "add read_only = ON to " .. spare.writable_by, repeatable = true,
      run = function() host:run { "sh", "-c", ADD, spare.writable_by } end,
      undo = function() host:run { "sh", "-c", REMOVE, spare.writable_by } end })
  end
  data.while_unused(ctx, files --[[@as mysql_ha.Rebuild]], function()
    ctx:step("swap", {
      title = ("move %s to %s/old, and the copy to its place"):format(spare.directory, spare.work), repeatable = true,
      run = function()
        swap.forward(files)
        host:run { "sh", "-c", ADAPT, spare.directory, spare.owner, unpack(spare.log_folders) }
      end,
      undo = function() swap.back(files) end, undo_title = "move the old data back to " .. spare.directory,
    })
  end)
  local watch = start_watch(ctx, target)
  while_idle(function()
    ctx:step("start", {
      title = ("start the server of %s: read-only, without replication and events"):format(target.name),
      repeatable = true, timeout = times.start, every = "200ms",
      run = function() watch:start(times.start) end,
      verify = watch:checking(function()
        local is_up, seen = listens(target)
        -- With other options than opshost has read, the server would have started on its old data.
        return is_up and seen == spare.directory, is_up and "its data directory is " .. seen or seen
      end),
      undo = function()
        if not host:exists(spare.directory .. "/" .. data.MARKER) then
          ctx:fail(("%s has been put into service, and a rollback would delete what clients have written there. "
            .. "Resume the run, or abandon it"):format(target.name))
        end
        target:control():stop(times.start)
      end,
      undo_title = "stop the server of " .. target.name,
    })
  end)
end

return activate
