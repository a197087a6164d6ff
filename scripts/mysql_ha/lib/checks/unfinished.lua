-- The runs that lock a server of the group against a failover.
local list, procedure = require "ops.list", require "ops.procedure"

local unfinished = {}

--- For the failover and `repair`. They pass every other run, except those that change roles or restart servers.
---@type ops.procedure.Urgency
unfinished.URGENT = { except = list.map({ "failover", "prepare", "rebuild", "recover", "rejoin", "repair", "restart",
  "start", "switchover", "upgrade" }, function(name) return "mysql_ha." .. name end) }

---@param group mysql_ha.Group
---@return ops.procedure.UnfinishedRun[]
function unfinished.runs(group) return procedure.unfinished(group.names, unfinished.URGENT) end

---@param run ops.procedure.UnfinishedRun
---@return boolean
function unfinished.is_live(run) return run.state == "running" or run.state == "rolling back" end

---@param run ops.procedure.UnfinishedRun
---@return boolean
function unfinished.is_killed(run) return run.state:find("^killed") ~= nil end

---@param run ops.procedure.UnfinishedRun
---@return mysql_ha.Finding
function unfinished.finding(run)
  local text = ("the run %s of %s is not finished (%s), and locks the servers against a failover"):format(run.run,
    run.procedure, run.state)
  if unfinished.is_live(run) then return { text = text .. ". Wait until it has ended" } end
  if unfinished.is_killed(run) or run.state == "interrupted" or run.state == "paused" then
    return { text = text, command = "opshost resume " .. run.run }
  end
  -- A plain resume may meet the same failure or question again.
  local command = "opshost show " .. run.run
  return { text = ("%s. `%s` lists the commands that end it"):format(text, command), command = command }
end

---@param group mysql_ha.Group
---@return mysql_ha.Finding[]
function unfinished.findings(group) return list.map(unfinished.runs(group), unfinished.finding) end

return unfinished
