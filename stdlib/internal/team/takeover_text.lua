-- What an operator sees of a fetched run before the takeover.
local native = ...

local text = native.internal("front/text")

local MOST_LISTED = 20

---@param list string[]
---@return string[]
local function shortened(list) return text.first_of(list, MOST_LISTED) end

---@param folder history.Folder
---@param is_confirmed boolean?  no question follows
---@return string
return function(folder, is_confirmed)
  local run = native.internal("journal/run").read(folder)
  local start, last = run.start, run.sessions[#run.sessions].first
  local lines = { ("Taking over the run %s from %s:"):format(run.id, last.who_text) }
  ---@param name string
  ---@param value string|false|nil
  local function add(name, value)
    if value and value ~= "" then lines[#lines + 1] = ("  %-11s %s"):format(name, value) end
  end
  add("procedure", start.procedure)
  local params = native.stored_value(run.path, start.params or {})
  add("parameters", next(params) and native.json_text(params))
  add("hosts", table.concat(shortened(start.targets[1] and start.targets or native.run_hosts(folder)), " "))
  add("sudo", (start.setup or {}).sudo and "as " .. start.setup.sudo)
  add("state", ("%s; last record at %s"):format(run.result and run.state or "disconnected while " .. run.state,
    run.last_time))
  for _, cleanup in ipairs(run.owed) do
    add(cleanup.block and "in effect" or "clean-up", cleanup.block or cleanup.path)
  end
  local open = text.map(run.changes, function(change)
    return not change.answered and ("%s: %s"):format(change.step, change.call)
  end)
  for _, line in ipairs(shortened(open)) do add("in doubt", line) end
  lines[#lines + 1] = open[1] and ("%s can begin no further change. One in doubt may still arrive, unless it is a"
    .. " tracked command or a ready step, and you use the same account on its host."):format(run.machine)
  lines[#lines + 1] = (start.uses or {})["local"] and "The procedure uses `local`, which is this machine from now on."
  lines[#lines + 1] = not is_confirmed and ("No record on a host can confirm this journal. The takeover is safe only"
    .. " if the run has not continued on %s without its copy."):format(run.machine) or nil
  return table.concat(text.map(lines, function(line) return native.printable(line) end), "\n")
end
