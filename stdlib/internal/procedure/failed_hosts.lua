-- A run whose hosts have failed within max_fail ends as failed, with their names.
local native = ...

local points = native.internal("process/points")
local hosts = native.internal("engine/tolerated").hosts

local function fail_run()
  local lines, final, listed = {}, {}, {}
  for _, host in ipairs(hosts) do
    lines[#lines + 1] = "  " .. host.name .. ": " .. host.message:gsub("\n", "\n  ")
    listed[#listed + 1] = { name = host.name, message = host.message }
    if host.is_final then final[#final + 1] = host.name end
  end
  local way_on = "; a resume runs " .. (#lines == 1 and "it" or "these") .. " again"
  local internal = { hosts = listed }
  if #final > 0 then
    internal.needs_new_run, internal.hints = true, { advice = "repair them, then start a new run" }
    way_on = ". The outcome of the `try` around ctx:rolling is recorded, so no resume runs these hosts again: "
      .. table.concat(final, ", ") .. ". Repair them, abandon this run, then start a new run"
  end
  error(native.new_error("procedure.tolerated", (#lines == 1 and "1 host" or #lines .. " hosts")
    .. " failed, which max_fail allows:\n" .. table.concat(lines, "\n") .. "\nThe others are done" .. way_on,
    { detail = { internal = internal } }), 0)
end

points.plug("procedure/failed_hosts", { run_done = fail_run })

return {}
