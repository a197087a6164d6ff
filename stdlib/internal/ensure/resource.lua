-- The goal "this user, group, service or kernel parameter has these attributes".
local native = ...

local model = native.internal("ensure/model")
local resource_obstacles = native.internal("ensure/resource_obstacles")

---@alias ensure.Attributes table<string, string>

---@class ensure.ResourceSpec
---@field subject string  "user shop"
---@field touches string?  the path that its state depends on; nil: anything
---@field read fun(touches: string?): ensure.Attributes
---@field wanted ensure.Attributes
---@field apply fun(current: ensure.Attributes, step: ensure.Step)
---@field restore fun(before: ensure.Attributes, current: ensure.Attributes, step: ensure.Step)
---@field has_rest (fun(step: ensure.Step, current: ensure.Attributes): boolean)?  `restore` has more to do,
---  although the attributes are restored
---@field obstacle (fun(before: ensure.Attributes, current: ensure.Attributes, step: ensure.Step): string?)?  why
---  `restore` would fail
---@field is_volatile boolean?  its state changes by itself, so an undo accepts every state

local resource = {}

--- Parses lines NAME=VALUE.
---@param output string
---@return ensure.Attributes
function resource.parse(output)
  local attributes = {}
  for name, value in output:gmatch("([^=\n]+)=([^\n]*)") do attributes[name] = value end
  return attributes
end

--- "shell /bin/sh -> /bin/bash", for the attributes in `names`; empty if they are equal.
---@param from ensure.Attributes
---@param to ensure.Attributes
---@param names ensure.Attributes?  default: those of `to`
---@return string
function resource.differences(from, to, names)
  local parts = {}
  for name in pairs(names or to) do
    if to[name] and from[name] ~= to[name] then
      parts[#parts + 1] = name .. " " .. (from[name] and from[name] .. " -> " or "") .. to[name]
    end
  end
  table.sort(parts)
  return table.concat(parts, ", ")
end

--- "state is running, not stopped", for the attributes in `names`; empty if they are equal.
---@param current ensure.Attributes
---@param expected ensure.Attributes
---@param names ensure.Attributes
---@return string
local function mismatches(current, expected, names)
  local parts = {}
  for name in pairs(names) do
    if expected[name] and current[name] ~= expected[name] then
      parts[#parts + 1] = ("%s is %snot %s"):format(name, current[name] and current[name] .. ", " or "", expected[name])
    end
  end
  table.sort(parts)
  return table.concat(parts, "; ")
end

--- "a, b, c and 7 more"
---@param names string[]
---@return string
function resource.short_list(names)
  local shown = math.min(#names, 8)
  return table.concat(names, ", ", 1, shown) .. (#names > shown and (" and %d more"):format(#names - shown) or "")
end

--- Refuses a name that a program would take for an option, or for several names.
---@param target ensure.Target
---@param kind string
---@param name string
function resource.check_name(target, kind, name)
  if name:find("^[%w_][%w_.@:+$/\\-]*$") then return end
  target:fail("usage.argument", ("manage the %s %s"):format(kind, native.describe(name)), "this is not a valid name")
end

---@param path string  of a step
---@return ensure.Attributes?  nil: the step has not begun its change
function resource.state_before(path) return native.internal("process/step_facts").read(path, "state before") end

---@param target ensure.Target
---@param spec ensure.ResourceSpec
---@return ensure.Goal
function resource.goal(target, spec)
  local wanted, current = spec.wanted, {}
  local function read()
    local attributes = spec.read(spec.touches and model.read_path(spec.touches))
    for name, value in pairs(model.of(target).resources[spec.subject] or {}) do attributes[name] = value end
    return attributes
  end
  local function plan(attributes)
    local resources = model.of(target).resources
    resources[spec.subject] = resources[spec.subject] or {}
    for name in pairs(wanted) do resources[spec.subject][name] = attributes[name] end
  end
  local function reaches(attributes)
    current = read()
    local missing = mismatches(current, attributes, wanted)
    return missing == "", missing
  end
  local function apply(step)
    step:remember("state before", current)
    spec.apply(current, step)
    if native.is_plan() then return plan(wanted) end
    local reached, missing = reaches(wanted)
    if not reached then
      target:fail("ensure.failed", "change the " .. spec.subject, "this had no effect: " .. missing)
    end
  end
  local function is_undone(step)
    local before = step:recall("state before")
    if not before then return true end
    local reached, missing = reaches(before)
    return reached and not (spec.has_rest and spec.has_rest(step, current)), missing
  end
  --- The state to restore, with the attributes that the operator keeps; nil: the whole resource stays as it is.
  local function settle(before)
    local to, has_foreign, has_own = {}, false, false
    for name, value in pairs(before) do to[name] = value end
    for name, value in pairs(spec.is_volatile and {} or wanted) do
      if current[name] ~= before[name] and current[name] == value then has_own = true end
      if current[name] ~= before[name] and current[name] ~= value then has_foreign, to[name] = true, current[name] end
    end
    if not has_foreign then return before end
    local subject, is_gone = "the " .. spec.subject, current.exists == "no"
    if resource_obstacles.meet(target, subject, "ensure.changed", { can_restore = not is_gone,
      is_in_effect = has_own and before.exists == "no",
      reason = "it has changed since the step: " .. resource.differences(wanted, current, wanted) }) then
      resource_obstacles.save(target, subject, current)
      return before
    end
    return has_own and not is_gone and before.exists ~= "no" and to or nil
  end
  local function undo(step)
    if is_undone(step) then return end
    local before = step:recall("state before")
    local reason = spec.obstacle and spec.obstacle(before, current, step)
    if reason then
      resource_obstacles.meet(target, "the " .. spec.subject, "ensure.failed", { reason = reason, is_in_effect = true })
      return
    end
    local to = settle(before)
    if not to then return end
    spec.restore(to, current, step)
    plan(to)
  end
  return { subject = spec.touches or spec.subject, check = function() return reaches(wanted) end, apply = apply,
    outcome = function() return { subject = spec.subject, state = wanted } end, read = read,
    is_transient = spec.is_volatile, undo = undo, is_undone = is_undone }
end

return resource
