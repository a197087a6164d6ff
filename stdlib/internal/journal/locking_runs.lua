-- The unfinished runs of this state directory that lock one of these hosts, for ops.procedure.unfinished.
local native = ...

local text = native.internal("front/text")

---@param hosts string[]
---@param urgent others.Urgency?  leave out the runs that it passes
---@return table[]  UnfinishedRun of ops.procedure
return function(hosts, urgent)
  return text.map(native.locking_runs(hosts), function(one)
    local folder = native.find_run(one.run)
    one.note = native.run_summary(folder).start.note
    return not (urgent and native.internal("journal/other_runs/urgent")(urgent, hosts, folder)) and one
  end)
end
