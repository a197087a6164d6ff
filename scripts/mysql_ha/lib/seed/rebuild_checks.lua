-- What a rebuild checks about the contents of its copy: before it chooses a method, and after it has caught up.
local ops = require "ops"
local copy_methods, data = require "mysql_ha.lib.seed.copy_methods", require "mysql_ha.lib.seed.data"
local member, rebuilt_tables = require "mysql_ha.lib.member", require "mysql_ha.lib.seed.rebuilt_tables"
local server_text = require "shared.lib.server.text"

local checks = {}

local MOST_NAMED = 10

--- Without SELECT, the dump of the old data fails, and the run would offer to delete that data.
---@param job mysql_ha.Rebuild
---@return string?
function checks.lacking_for_dump(job)
  local lacking = copy_methods.lacking_for_dump(job.donor)
  if lacking or job.is_emptied then return lacking end
  lacking = copy_methods.lacking_for_dump(job.target)
  return lacking and ("on %s, %s. If %s does not replicate, run that there too, after SET sql_log_bin = 0"):format(
    job.target.name, lacking, job.target.name)
end

--- Logs what the chosen method does differently for such a donor.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
---@param method string
function checks.warn(ctx, job, method)
  local found = job.contents
  if copy_methods.needs_pause(method, found) then
    ctx:log(("A dump has no snapshot of %s. So %s"):format(found.unsafe_table, job.from == job.primary
      and "the run stops before it deletes anything if such a table changes during the dump"
      or job.from .. " applies no changes during the dump"))
  end
  if found.outer_file and method == "mariadb-backup" then
    ctx:log(("Files such as %s move into the data directory of %s. Its old ones stay where they are; delete them with "
      .. "the old data"):format(found.outer_file, job.target.name))
  end
end

--- Steps that keep a server with an incomplete copy from being promoted.
---@param ctx ops.procedure.Context
---@param target mysql_ha.Server
function checks.mark_incomplete(ctx, target)
  member.as_administrator(ctx, target, "incomplete copy", function()
    ctx:step("mark", { repeatable = true,
      run = function() member.run_unlogged(target, { "CREATE DATABASE IF NOT EXISTS " .. data.MARKER }) end })
  end)
end

--- Compares the tables of the target, which has caught up, with those of the donor. Reports what it finds.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
---@return boolean  false: the copy is incomplete
function checks.has_all_tables(ctx, job)
  if ctx.planning then return true end
  local target = job.target
  local result = ctx:fact("lost tables", function()
    local primary = member.primary_of(ctx, job.servers, target, job.primary)
    local lost, failure = ops.try(function() return rebuilt_tables.lost(target, job.donor, primary) end,
      { "mysql.*", "wait.timeout" })
    if failure then return { count = 0, problem = server_text.message(failure.message) } end
    return { count = #lost, text = table.concat(lost, ", ", 1, math.min(#lost, MOST_NAMED)) }
  end)
  if result.problem then
    ctx:found(("the tables of %s are not compared with those of %s: %s. Run `%s`"):format(target.name, job.donor.name,
      result.problem, job.servers:command "verify"))
  end
  if result.count == 0 then return true end
  checks.mark_incomplete(ctx, target)
  local more = result.count > MOST_NAMED and (", and %d more tables"):format(result.count - MOST_NAMED) or ""
  local again = ("rebuild --target %s%s%s%s"):format(target.name, job.named_donor or "",
    job.method ~= "dump" and " --method dump" or "", job.allow_stall and " --allow-stall" or "")
  ctx:found(("the copy on %s lacks data of %s: %s%s. It is marked against a promotion. Run `%s`"):format(target.name,
    job.donor.name, result.text, more, job.servers:command(again)))
  return false
end

return checks
