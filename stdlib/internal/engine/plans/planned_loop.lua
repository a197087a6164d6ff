-- Ends the plan of a step whose loop waits for a planned change, such as "while old rows exist, delete some". The plan
-- makes no change, so the loop would send its reads without end.
local native = ...

local source_text = native.internal("journal/source_text")

local type, next = native.raw_type, native.raw_next

--- How often one line may repeat a read: with the same result and variables, and in any case.
local MOST_EQUAL, MOST_ROUNDS = 20, 2000
local DEEPEST, MOST_FIELDS = 3, 100

--- A text that is equal for equal values, as far as a short look can tell. It accepts the unknowns of a plan.
---@param value any
---@param depth integer
---@return string
local function summary(value, depth)
  local kind = native.is_int64(value) and "number" or type(value)
  if kind == "function" or kind == "cdata" or kind == "thread" then return kind end
  if kind ~= "table" then return tostring(value) end
  local parts = {}
  for key, element in next, depth < DEEPEST and value or {} do
    if #parts == MOST_FIELDS then break end
    -- Equal results of a command differ in their duration.
    if key ~= "duration" then parts[#parts + 1] = summary(key, DEEPEST) .. "=" .. summary(element, depth + 1) end
  end
  table.sort(parts)
  return #value .. "{" .. table.concat(parts, ",") .. "}"
end

--- The lines and variables of the script's functions that have led to this read, up to the step.
---@param with_variables boolean
---@return string?  nil: none of them is the site's own
local function script_stack(with_variables)
  local parts, is_of_site = {}, false
  for level = 3, math.huge do
    local info = native.get_info(level, "Sflu")
    if not info or info.source == "=[opshost] engine/plans/planned" then break end
    if not info.source:find("^=%[") then
      is_of_site = is_of_site or source_text.is_of_site(info.func)
      parts[#parts + 1] = info.source .. ":" .. info.currentline
      for index = 1, with_variables and math.huge or 0 do
        local name, value = native.get_local(level, index)
        if not name or name == "(*temporary)" then break end
        parts[#parts + 1] = summary(value, DEEPEST - 1)
      end
      for index = 1, with_variables and info.nups or 0 do
        parts[#parts + 1] = summary(select(2, native.get_upvalue(info.func, index)), DEEPEST - 1)
      end
    end
  end
  return is_of_site and table.concat(parts, "\n") or nil
end

--- The value of native.around_planned_read for one step.
---@return fun(name: string, fn: function, ...: any): any ...
return function()
  ---@type table<string, { count: integer, equal: integer, state: string? }?>
  local rounds = {}
  local function after(round, name, ok, ...)
    if not ok and native.is_stop((...)) then error((...), 0) end
    local state = round.count > 1 and summary(ok and { ... }, 0) .. script_stack(true) or nil
    round.equal, round.state = state == round.state and round.equal + 1 or 2, state
    if round.equal >= MOST_EQUAL or round.count >= MOST_ROUNDS then
      error(native.new_stop("plan.unknown", ("it repeats a loop until the planned changes alter the result of %s. The"
        .. " plan has stopped after %d rounds; the run may need more or fewer"):format(name, round.count)), 0)
    end
    if not ok then error((...), 0) end
    return ...
  end
  return function(name, fn, ...)
    local lines = native.planned_changes() > 0 and script_stack(false)
    if not lines then return fn(...) end
    local key = lines .. name .. summary({ ... }, 0)
    rounds[key] = rounds[key] or { count = 0, equal = 0 }
    rounds[key].count = rounds[key].count + 1
    return after(rounds[key], name, native.pcall(fn, ...))
  end
end
