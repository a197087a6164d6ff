-- opshost runs [OPTION...]: lists the runs with their states and pending clean-ups, and deletes old ones.
local native = ...

local filter = native.internal("history/filter")
local list = native.internal("history/list")
local text = native.internal("front/text")

---@param _ string[]
---@param options table
---@return integer?
return function(_, options)
  local matches, explain = filter.new(options)
  if options.prune then return native.internal("history/prune")(options, matches) end
  if options.yes or options.plan then
    text.fail("usage.option", "%s is for deleting old runs; say which ones with --prune 90d",
      options.yes and "--yes" or "--plan")
  end
  local runs, has_any = {}, false
  local _, is_denied = list.each(native.list_runs(), function(run)
    has_any = true
    if matches(run) then runs[#runs + 1] = run end
  end)
  if is_denied and #runs == 0 then return 1 end
  native.write(options.json and list.json(runs) or #runs > 0 and list.table(runs)
    or (has_any and native.printable(explain()) or "no runs") .. "\n")
  return is_denied and 1 or 0
end
