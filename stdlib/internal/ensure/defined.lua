-- The ready steps of ensure.define: a thing with attributes, which the user's functions read and change.
local native = ...

local frames = native.internal("procedure/frame")
local make_step = native.internal("ensure/step")
local model = native.internal("ensure/model")
local Target = native.internal("ensure/target")
local text = native.internal("front/text")

--- ABSENT, or attribute -> its value. An attribute without a value is missing or ABSENT.
---@alias ensure.DefinedState table<string, any>

--- A state without its secrets, as the journal has it.
---@class ensure.StateBefore
---@field is_absent boolean?
---@field values table<string, any>
---@field changed_secrets string[]  the secret attributes that the step changes

---@class ensure.Defined
---@field definition table  StepDefinition
---@field place any  the target as the script has given it
---@field target ensure.Target
---@field name string
---@field subject string  "variable wait_timeout"
---@field wanted ensure.DefinedState
---@field current ensure.DefinedState
local Defined = {}
Defined.__index = Defined

local ABSENT = native.internal("ensure/absent_value")

---@param value any
---@return string?  nil: it is absent
local function comparable(value)
  if value == nil or rawequal(value, ABSENT) then return nil end
  return native.reveal(value) or type(value) == "table" and native.globals.require("data").to_json(value)
    or tostring(value)
end

---@param state any
---@return boolean
local function is_state(state)
  if type(state) ~= "table" or state[1] ~= nil then return false end
  return rawequal(state, ABSENT) or next(state) == nil or type(next(state)) == "string"
end

---@param attribute string
---@return boolean
function Defined:is_secret(attribute) return text.find(self.definition.secret or {}, attribute) ~= nil end

--- "value 28800 -> 600", for the attributes that `to` has; empty: `from` has reached it.
---@param from ensure.DefinedState
---@param to ensure.DefinedState
---@return string
function Defined:differences(from, to)
  if rawequal(to, ABSENT) then return rawequal(from, ABSENT) and "" or "remove" end
  local is_new = rawequal(from, ABSENT)
  local parts = text.map(text.keys(to), function(attribute)
    local old, new = comparable(from[attribute]), comparable(to[attribute])
    if old == new then return nil end
    if self:is_secret(attribute) then return attribute .. " (secret)" end
    return ("%s %s%s"):format(attribute, is_new and "" or (old or "absent") .. " -> ", new or "absent")
  end)
  return native.printable(native.redact(text.join(", ", is_new and "create", parts[1] and table.concat(parts, ", "))))
end

---@return ensure.DefinedState
function Defined:read()
  local planned = model.of(self.target).resources[self.subject] or {}
  local state = planned.is_absent and ABSENT or planned.is_new and {}
    or frames.reading(self.definition.read, self.place, self.name, self.wanted)
  native.stop_if_unknown(state)
  if not is_state(state) then
    frames.fail("usage.argument", ("`read` of the %s returned %s; it must return a table of attributes, or"
      .. " ensure.absent"):format(self.subject, state == nil and "nothing" or "a " .. type(state)))
  end
  if not planned.values then return state end
  local merged = {}
  for _, values in ipairs { state, planned.values } do
    for attribute, value in pairs(values) do merged[attribute] = value end
  end
  return merged
end

--- Shows a change on the plan page, and lets later steps of the plan see its result.
---@param path string  of the step or its undo
---@param state ensure.DefinedState
function Defined:plan(path, state)
  local note, change = native.internal("plan/notes").steps[path] or {}, self:differences(self.current, state)
  note.title = text.join(": ", self.subject, change ~= "" and change)
  local resources = model.of(self.target).resources
  local known = resources[self.subject] or {}
  if rawequal(state, ABSENT) then
    resources[self.subject] = { is_absent = true }
    return
  end
  known.is_new, known.is_absent, known.values = known.is_new or rawequal(self.current, ABSENT), nil, known.values or {}
  for attribute, value in pairs(state) do known.values[attribute] = value end
  resources[self.subject] = known
end

---@param state ensure.DefinedState
---@return boolean is_reached
---@return string missing
function Defined:reaches(state)
  self.current = self:read()
  local missing = self:differences(self.current, state)
  return missing == "", missing
end

--- What an undo needs: the attributes that the step sets, or all that it removes.
---@return ensure.StateBefore
function Defined:state_before()
  local before = { is_absent = rawequal(self.current, ABSENT) or nil, values = {}, changed_secrets = {} }
  local names = before.is_absent and {} or rawequal(self.wanted, ABSENT) and self.current or self.wanted
  for _, attribute in ipairs(text.keys(names)) do
    local value = self.current[attribute]
    if not self:is_secret(attribute) then
      if comparable(value) then before.values[attribute] = value end
    elseif comparable(value) ~= comparable(self.wanted[attribute]) then
      table.insert(before.changed_secrets, attribute)
    end
  end
  return before
end

---@param before ensure.StateBefore
---@return ensure.DefinedState
function Defined:state_of(before)
  if before.is_absent then return ABSENT end
  local state = {}
  for attribute in pairs(self.wanted) do state[attribute] = not self:is_secret(attribute) and ABSENT or nil end
  for attribute, value in pairs(before.values) do state[attribute] = value end
  return state
end

---@param step ensure.Step
function Defined:apply(step)
  step:remember("state before", self:state_before())
  self.definition.apply(self.place, self.name, self.wanted, self.current)
  if native.is_plan() then return self:plan(step.path, self.wanted) end
  local give_up = native.now() + self.definition.timeout
  local reached, missing = self:reaches(self.wanted)
  while not reached and native.now() < give_up do
    native.sleep(math.min(1, math.max(give_up - native.now(), 0)))
    reached, missing = self:reaches(self.wanted)
  end
  if reached then return end
  self.target:fail("ensure.failed", "change the " .. self.subject, "this had no effect: " .. missing)
end

--- The old value of a secret is unknown, so it only has to differ from the step's.
---@param step ensure.Step
---@return boolean
---@return string?
function Defined:is_undone(step)
  local before = step:recall("state before")
  if not before then return true end
  local reached, missing = self:reaches(self:state_of(before))
  local kept = text.map(reached and before.changed_secrets or {}, function(attribute)
    return comparable(self.current[attribute]) == comparable(self.wanted[attribute]) and attribute .. " (secret)"
  end)
  return reached and not kept[1], kept[1] or missing
end

--- A half-applied change has some attributes of each state. Any other value is somebody else's work.
---@param before ensure.DefinedState
---@return boolean
function Defined:is_own_state(before)
  local current, wanted = self.current, self.wanted
  if rawequal(current, ABSENT) then return rawequal(wanted, ABSENT) end
  for attribute in pairs(rawequal(wanted, ABSENT) and before or wanted) do
    local value = comparable(current[attribute])
    local is_known = value == comparable(wanted[attribute]) or value == comparable(before[attribute])
    if not is_known and not self:is_secret(attribute) then return false end
  end
  return true
end

---@param step ensure.Step
function Defined:undo(step)
  if self:is_undone(step) then return end
  local before = self:state_of(step:recall("state before"))
  if not self:is_own_state(before) then
    local now = {}
    for attribute in pairs(self.wanted) do now[attribute] = self.current[attribute] end
    self.target:fail("ensure.changed", "restore the " .. self.subject, "it has changed since the step: "
      .. (rawequal(self.current, ABSENT) and "it was removed" or rawequal(self.wanted, ABSENT) and "it exists again"
        or self:differences(self.wanted, now)))
  end
  local restore = self.definition.restore or self.definition.apply
  restore(self.place, self.name, before, self.current)
  if native.is_plan() then self:plan("undo: " .. step.path, before) end
end

--- A state for after_cleanup.lua, which compares texts and reserves some names for paths.
---@param state ensure.DefinedState
---@return table<string, string>
function Defined:flat(state)
  local flat = { exists = tostring(not rawequal(state, ABSENT)) }
  for attribute in pairs(self.wanted) do
    if not self:is_secret(attribute) then flat["attribute " .. attribute] = comparable(state[attribute]) or "absent" end
  end
  return flat
end

---@param place any
---@return ensure.Target
local function target_of(place)
  native.stop_if_unknown(place)
  if rawequal(place, native.globals.require("local")) or getmetatable(place) == "Host" then
    return Target.new(place, {})
  end
  local id = tostring(place)
  if place == nil or id:find("^%l+: 0x") then
    frames.fail("usage.argument", "the target of a ready step must be a handle or a name that is the same in a resume;"
      .. " got " .. (place == nil and "nothing" or "a " .. type(place)))
  end
  return setmetatable({ place = place, id = id, name = id:match("^<(.*)>$") or id, options = {} }, Target)
end

---@param definition table  StepDefinition
---@param place any
---@param name string
---@param wanted ensure.DefinedState
---@param options { name: string? }
---@return table  StepResult
return function(definition, place, name, wanted, options)
  if not is_state(wanted) then
    frames.fail("usage.argument", ("the wanted state of the %s %s must be a table of attributes, or ensure.absent;"
      .. " got a %s"):format(definition.kind, name, type(wanted)))
  end
  local self = setmetatable({ definition = definition, place = place, target = target_of(place), name = name,
    subject = definition.kind .. " " .. name, wanted = wanted, current = {} }, Defined)
  local has_secret = text.map(definition.secret or {}, function(attribute)
    return rawequal(wanted, ABSENT) or wanted[attribute] ~= nil
  end)[1]
  local function check() return self:reaches(wanted) end
  ---@type ensure.Goal
  local goal = { subject = self.subject, check = check, is_as_left = check,
    apply = function(step) self:apply(step) end,
    read = function() return self:flat(self:read()) end,
    outcome = function() return { subject = self.subject, state = self:flat(wanted), is_incomplete = has_secret } end }
  if definition.restore or not has_secret then
    function goal.undo(step) self:undo(step) end
    function goal.is_undone(step) return self:is_undone(step) end
  end
  return make_step(self.target, self.subject, { name = options.name, sensitive = has_secret }, goal)
end
