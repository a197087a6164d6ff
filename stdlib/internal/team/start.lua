-- Gives a run the copy of its journal, and shows it the locks of the team's runs.
local native = ...

local held = native.internal("process/held_locks")
local machine = native.internal("team/machine")
local run = native.internal("process/run")
local runs = native.internal("team/runs")
local text = native.internal("front/text")

local start = {}

---@param host string
---@return nil
local function refuse_reboot(host)
  text.fail("procedure.refused", "%s keeps the copy of this run's journal, so the run cannot reboot it; add"
    .. " --journal-copy none, or name another machine", host)
end

--- A reboot in another file, or under another name of the host, is refused by its step.
---@param definition table
---@param target string
---@return nil
local function check_no_reboot(definition, target)
  local name = target:match("^(.-):/") or target
  local file = run.targets[name] and native.get_info(definition.run, "S").source:match("^@(.*)")
  local source = file and (native.file_bytes(file, 0, 1024 * 1024) or (native.find_script(definition.name) or {}).text)
  if source and source:find(":rebooted%s*[({\"']") then refuse_reboot(name) end
end

--- Call it before a host is rebooted.
---@param host string
---@param boot string  see ensure/steps/rebooted.lua
---@return nil
function start.check_reboot(host, boot)
  -- The copy of a shard is on its coordinator.
  if native.copy_target() and machine.ask("boot", {}) == boot then refuse_reboot(host) end
end

--- Connects to the machine for the copy of a new run. nil: the run has none.
---@param definition table
---@param target string
---@return string?
function start.connect(definition, target)
  if not run.options.journal_copy then check_no_reboot(definition, target) end
  machine.use(target, native.project, native.chosen_inventory())
  local is_here, failure = machine.try(native.is_copy_machine_here)
  if failure and definition.needs_journal_copy then
    error(native.new_error("journal.no_copy", "the run was not begun: " .. failure.message), 0)
  end
  if failure then native.warn("the run continues without a copy and the team's locks: " .. failure.message) end
  return not failure and not is_here and target or nil
end

--- The runs in the way are fetched, so that the rules for the runs of this state directory decide about them.
---@param definition table
---@return nil
function start.share_locks(definition)
  local holders_here, is_free = native.lock_holders, {}
  ---@param fn function
  ---@param ... any
  ---@return any
  local function with_machine(fn, ...)
    local ok, result = native.pcall(fn, ...)
    local may_go_on = not definition.needs_journal_copy and native.is_error(result) and result.code:find("^journal%.")
    if not ok and not may_go_on then error(result, 0) end
    return ok and result or nil
  end
  ---@param names string[]
  ---@return procedure.Holder[]
  local function fetch_holders(names)
    local there = machine.ask("holders", { names = names, id = run.id })
    local ids = text.map(there, function(holder) return holder.run end)
    for _, holder in ipairs(holders_here(names)) do
      ids[#ids + 1] = runs.has_copy(native.find_run(holder.run)) and holder.run or nil
    end
    for _, id in ipairs(text.unique(ids)) do runs.refresh(id) end
    for _, name in ipairs(there[1] and {} or names) do is_free[name] = true end
    return there
  end
  ---@param names string[]
  ---@return procedure.Holder[]
  function native.lock_holders(names)
    local unknown = text.map(names, function(name) return not is_free[name] and name end)
    local there = unknown[1] and with_machine(fetch_holders, unknown) or {}
    return text.append(holders_here(names), text.map(there, function(holder)
      local folder = runs.find_here(holder.run)
      return folder and native.run_summary(folder).unfinished and holder
    end))
  end
  if not held.is_unlocked() or definition.replaceable then return end
  with_machine(function()
    runs.refresh_unfinished()
    for _, id in ipairs(machine.ask("unfinished", { summary = definition.summary })) do runs.refresh(id) end
  end)
end

return start
