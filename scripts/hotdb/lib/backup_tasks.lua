-- Backup tasks of the platform: the backup programs on the storage hosts run them. One that is cut off leaves an
-- incomplete backup.
local ops = require "ops"
local output = require "hotdb.lib.output"
local site = require "hotdb.site"
local site_hooks = require "shared.site_hooks"

local M = {}

--- Dumps that run on a host, as text: "mysqldump (process 71) on db1".
function M.dumps_on(machine)
  local list = {}
  -- POSIX lets ps read "pid=,comm=" as one column with the heading ",comm=".
  local text = machine:read({ "ps", "-e", "-o", "pid=", "-o", "comm=" }).stdout
  for _, line in ipairs(output.lines(machine.name, "ps", text)) do
    local pid, name = line:match("^%s*(%d+)%s+(%S*)")
    if not pid then output.unknown(machine.name, "ps", line) end
    if site.backup_commands[name] then list[#list + 1] = ("%s (process %s) on %s"):format(name, pid, machine.name) end
  end
  return list
end

--- Whether no dump runs on these hosts, a list of `hotdb.lib.machine`. Returns a boolean and what was seen.
function M.none_runs(machines)
  local found = {}
  for _, result in ipairs(ops.each(machines, {}, M.dumps_on)) do
    for _, dump in ipairs(result.value) do found[#found + 1] = dump end
  end
  if #found == 0 then return true, "no dump runs on the storage hosts" end
  return false, "a backup runs: " .. table.concat(found, ", ") .. "; wait for its end"
end

--- Checks that no backup task is unfinished. The processes show only tasks that dump now, so a person looks at the
--- platform's page, too. `platform`: the name of its host.
function M.check(ctx, machines, platform)
  ctx:require("no backup runs", function() return M.none_runs(machines) end, { recheck = false })
  local is_idle = site_hooks.find("hotdb.backup.idle")
  if is_idle then
    ctx:require("no backup task is unfinished", function()
      return is_idle({ host = platform }) == true, "the answer of the site's function hotdb.backup.idle"
    end)
    return
  end
  local answer = ctx:choose("backup tasks", {
    text = ("Check the backup tasks on the page of the management platform (%s), including those that start soon. "
      .. "Can the upgrade begin (none), or must one of them finish first (unfinished)?"):format(platform),
    choices = { "none", "unfinished" },
    assume = "none",
  })
  if answer ~= "none" then ctx:refuse("a backup task is still running; wait until it has finished") end
end

--- Calls `body`, which stops a program that tasks need: no change is sent while a dump runs.
function M.while_none_runs(ctx, machines, body)
  return ctx:guard("no backup runs", function() return M.none_runs(machines) end, body, { in_rollback = false })
end

return M
