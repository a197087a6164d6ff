-- The unfinished runs of this state directory that lock one of these hosts, for ops.procedure.unfinished.
local native = ...

---@param hosts string[]
---@return table[]  UnfinishedRun of ops.procedure
return function(hosts)
  local runs = native.locking_runs(hosts)
  for _, one in ipairs(runs) do one.note = native.run_summary(native.find_run(one.run)).start.note end
  return runs
end
