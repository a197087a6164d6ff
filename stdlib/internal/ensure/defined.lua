-- The ready steps of ensure.define: a thing with attributes, which the user's functions read and change.
local native = ...

local frames = native.internal("process/frame")
local make_step = native.internal("ensure/step")
local model = native.internal("ensure/model")
local resource_obstacles = native.internal("ensure/resource_obstacles")
local step_kind = native.internal("step_kind")
local target_of = native.internal("ensure/handle_target")
local text = native.internal("front/text")

--- ABSENT, or attribute -> its value. An attribute without a value is missing or ABSENT.
---@alias ensure.DefinedState table<string, any>

--- A state without its secrets, as the journal has it.
---@class ensure.StateBefore
---@field target string
---@field name string
---@field is_absent boolean?
---@field values table<string, any>
---@field unset string[]  the attributes that the step adds
---@field removes boolean?  the step removes the whole thing
---@field written table<string, string>  the values that the step sets, as texts
---@field changed_secrets string[]  the secret attributes that the step changes
---@field own table<string, table<string, true>>?  attribute -> the texts that attempts have written or caused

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

--- An empty list that a function has returned equals the `{}` of a script.
---@param value any
---@param copies table<table, table?>
---@return any
local function without_returned_lists(value, copies)
  if type(value) ~= "table" or not native.internal("shapes").is_data(value) then return value end
  if copies[value] then return copies[value] end
  local copy = {}
  copies[value] = copy
  for key, element in pairs(value) do copy[key] = without_returned_lists(element, copies) end
  return copy
end

---@param value any
---@return string?  nil: it is absent
local function comparable(value)
  if value == nil or rawequal(value, ABSENT) then return nil end
  if type(value) == "number" and tonumber(tostring(value)) ~= value then return ("%.17g"):format(value) end
  if type(value) == "number" and value % 1 == 0 then return ("%.0f"):format(value) end
  if type(value) == "table" then return native.globals.require("data").to_json(without_returned_lists(value, {})) end
  return native.reveal(value) or tostring(value)
end

---@param state any
---@return boolean
local function is_state(state)
  if type(state) ~= "table" or state[1] ~= nil then return false end
  return rawequal(state, ABSENT) or next(state) == nil or type(next(state)) == "string"
end

---@param attribute string
---@return boolean
function Defined:is_secret(attribute)
  return text.find(self.definition.secret or {}, attribute) ~= nil or native.reveal(self.wanted[attribute]) ~= nil
    or native.reveal(self.current[attribute]) ~= nil or native.is_secret_field(attribute, self.wanted[attribute])
end

--- A misspelt name in `secret` would leave the real attribute unprotected.
function Defined:check_secret_names()
  for _, name in ipairs(self.definition.secret or {}) do
    local others = text.map(text.keys(self.wanted), function(other) return not self:is_secret(other) and other end)
    local hint = self.wanted[name] == nil and self.current[name] == nil and native.nearest(name, others) or ""
    if hint ~= "" then
      frames.fail("usage.argument", ("the %s has no attribute %q, which `secret` names%s"):format(self.subject, name,
        hint))
    end
  end
end

---@param state ensure.DefinedState
---@return table<string, string>  without secrets
function Defined:texts(state)
  local texts = {}
  for attribute, value in pairs(state) do
    if not self:is_secret(attribute) then texts[attribute] = comparable(value) end
  end
  return texts
end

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
    if self:is_secret(attribute) or native.is_secret_field(attribute, old) then return attribute .. " (secret)" end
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
  local is_undo = native.internal("step_kind").is_undo(native.step_path())
  if missing ~= "" and rawequal(state, self.wanted) and not is_undo then self:check_secret_names() end
  return missing == "", missing
end

--- What an undo needs: the attributes that the step sets, or all that it removes.
---@return ensure.StateBefore
function Defined:state_before()
  local before = { target = self.target.id, name = self.name, is_absent = rawequal(self.current, ABSENT) or nil,
    removes = rawequal(self.wanted, ABSENT) or nil, written = self:texts(self.wanted), values = {}, unset = {},
    changed_secrets = {} }
  local names = before.is_absent and {} or before.removes and self.current or self.wanted
  for _, attribute in ipairs(text.keys(names)) do
    local value = self.current[attribute]
    if not self:is_secret(attribute) then
      if comparable(value) then before.values[attribute] = value else table.insert(before.unset, attribute) end
    elseif comparable(value) ~= comparable(self.wanted[attribute]) then
      table.insert(before.changed_secrets, attribute)
    end
  end
  return before
end

---@param before ensure.StateBefore
---@return ensure.DefinedState
local function state_of(before)
  if before.is_absent then return ABSENT end
  local state = {}
  for _, attribute in ipairs(before.unset) do state[attribute] = ABSENT end
  for attribute, value in pairs(before.values) do state[attribute] = value end
  return state
end

--- An edited script or setting can give a step with its own `name` another subject.
---@param before ensure.StateBefore?
---@param verb string
---@return ensure.StateBefore?
function Defined:of_same_subject(before, verb)
  if before and (before.target ~= self.target.id or before.name ~= self.name) then
    self.target:fail("ensure.changed", ("%s the %s"):format(verb, self.subject), ("the step began with the %s %s on %s;"
      .. " use the script and the settings with which it began")
      :format(self.definition.kind, before.name, before.target))
  end
  return before
end

--- A step can have several attempts, and an edit can change what it wants between them.
---@param step ensure.Step
---@param name string
---@return any[]  the facts "NAME 1", "NAME 2", ...
local function series(step, name)
  local list = {}
  repeat
    local count = #list
    list[count + 1] = step:recall(("%s %d"):format(name, count + 1))
  until #list == count
  return list
end

---@param step ensure.Step
---@param name string
---@param value any
local function extend(step, name, value) step:remember(("%s %d"):format(name, #series(step, name) + 1), value) end

--- The state before the step, for the attributes of all its attempts.
---@param step ensure.Step
---@param verb string
---@return ensure.StateBefore?
function Defined:recorded(step, verb)
  local first = self:of_same_subject(step:recall("state before"), verb)
  if not first then return nil end
  local before = { target = first.target, name = first.name, is_absent = first.is_absent, values = {}, unset = {},
    written = {}, changed_secrets = {}, own = {} }
  local function note_own(texts)
    for attribute, value in pairs(texts) do
      before.own[attribute] = before.own[attribute] or {}
      before.own[attribute][value] = true
    end
  end
  for _, attempt in ipairs(text.append({ first }, series(step, "state before attempt"))) do
    local known = state_of(before)
    for attribute, value in pairs(before.is_absent and {} or state_of(attempt)) do
      if known[attribute] == nil and rawequal(value, ABSENT) then table.insert(before.unset, attribute) end
      if known[attribute] == nil and not rawequal(value, ABSENT) then before.values[attribute] = value end
    end
    for attribute, value in pairs(attempt.written) do before.written[attribute] = value end
    note_own(attempt.written)
    before.removes = attempt.removes
    before.changed_secrets = text.unique(text.append(before.changed_secrets, attempt.changed_secrets))
  end
  for _, texts in ipairs(series(step, "state stored")) do note_own(texts) end
  return before
end

--- Records the values that the target has made out of the requested ones, such as a rounded size. An undo would
--- otherwise take them for somebody else's work.
---@param step ensure.Step
---@param earlier ensure.DefinedState  before the request
---@param requested ensure.DefinedState
---@return string[]  "size 4096 instead of 5000"
function Defined:record_stored(step, earlier, requested)
  local now, stored = self:texts(self.current), {}
  local parts = text.map(text.keys(self:texts(requested)), function(attribute)
    local value, asked = now[attribute], comparable(requested[attribute])
    if not value or value == asked or value == comparable(earlier[attribute]) then return nil end
    stored[attribute] = value
    return native.printable(native.redact(("%s %s instead of %s"):format(attribute, value, asked)))
  end)
  if parts[1] then extend(step, "state stored", stored) end
  return parts
end

--- Calls `apply` or `restore`. One that fails may have changed some attributes.
---@param step ensure.Step
---@param change function
---@param requested ensure.DefinedState
function Defined:request(step, change, requested)
  local earlier = self.current
  if native.is_plan() then
    change(self.place, self.name, requested, earlier)
    return
  end
  local ok, failure = native.pcall(change, self.place, self.name, requested, earlier)
  if ok then return end
  -- The cause of the failure may also prevent this read, and is the one to report.
  if native.pcall(self.reaches, self, requested) then self:record_stored(step, earlier, requested) end
  error(failure, 0)
end

---@param step ensure.Step
function Defined:apply(step)
  local earlier, is_retry = self.current, self:of_same_subject(step:recall("state before"), "change") ~= nil
  if is_retry then extend(step, "state before attempt", self:state_before()) end
  local before = step:remember("state before", self:state_before())
  self:request(step, self.definition.apply, self.wanted)
  if native.is_plan() then
    self:plan(step.path, self.wanted)
    return
  end
  local give_up = native.now() + self.definition.timeout
  local reached, missing = self:reaches(self.wanted)
  while not reached and native.now() < give_up do
    native.sleep(math.min(1, math.max(give_up - native.now(), 0)))
    reached, missing = self:reaches(self.wanted)
  end
  if not reached then
    local stored = self:record_stored(step, earlier, self.wanted)
    self.target:fail("ensure.failed", "change the " .. self.subject, stored[1]
      and ("it now has %s; if the target rounds or rewrites values, request one that it keeps")
        :format(table.concat(stored, ", "))
      or "this had no effect: " .. missing)
  end
  -- The undo removes a new thing as a whole, so it has to notice a change of any attribute.
  if before.is_absent then step:remember("state created", self:texts(self.current)) end
end

--- The old value of a secret is unknown, so it only has to differ from the step's.
---@param step ensure.Step
---@return boolean
---@return string?
function Defined:is_undone(step)
  local before = self:recorded(step, "restore")
  if not before then return true end
  local reached, missing = self:reaches(state_of(before))
  local kept = text.map(reached and before.changed_secrets or {}, function(attribute)
    return comparable(self.current[attribute]) == comparable(self.wanted[attribute]) and attribute .. " (secret)"
  end)
  return reached and not kept[1], kept[1] or missing
end

--- A half-applied change has some attributes of each state. Any other value is somebody else's work.
---@param step ensure.Step
---@param before ensure.StateBefore
---@return string?  nil: the current state is the step's own
function Defined:foreign_change(step, before)
  if rawequal(self.current, ABSENT) then return not before.removes and "it was removed" or nil end
  local now, old, created = self:texts(self.current), self:texts(before.values), step:recall("state created")
  local own = created or before.written
  local names = text.append(text.append(text.keys(own), text.keys(old)), before.unset)
  if created or before.removes then text.append(names, text.keys(now)) end
  local changes = text.map(text.unique(names), function(attribute)
    local value = now[attribute]
    return value ~= own[attribute] and value ~= old[attribute] and not (before.own[attribute] or {})[value]
      and ("%s %s -> %s"):format(attribute, own[attribute] or "absent", value or "absent")
  end)
  return changes[1] and (before.removes and "it exists again" or native.redact(table.concat(changes, ", ")))
end

--- A finished step has left its own secret. If no undo has changed that yet, another value is somebody else's.
---@param step ensure.Step
---@param before ensure.StateBefore
---@return string?
function Defined:foreign_secret(step, before)
  local is_untouched = native.step_state(step.path).finished
    and not (native.step_state(step_kind.undo_of(step.path)) or {}).changed
  return text.map(is_untouched and not before.removes and before.changed_secrets or {}, function(attribute)
    return comparable(self.current[attribute]) ~= comparable(self.wanted[attribute]) and attribute .. " (secret)"
  end)[1]
end

--- False if somebody else has changed the thing, and the operator keeps it. Its attributes may depend on each other, so
--- it is kept as a whole.
---@param step ensure.Step
---@param before ensure.StateBefore
---@param is_undone boolean
---@return boolean
function Defined:may_restore(step, before, is_undone)
  local secret = self:foreign_secret(step, before)
  local foreign = secret or not is_undone and self:foreign_change(step, before)
  if not foreign then return true end
  local subject, now = "the " .. self.subject, self:texts(self.current)
  -- Secrets are not saved, and the step has not recorded all attributes of a thing that is gone.
  local cannot_save = secret or rawequal(self.current, ABSENT)
    or (before.is_absent or before.removes) and #text.keys(now) < #text.keys(self.current)
  local own = text.map(text.keys(before.written), function(name)
    return now[name] == before.written[name] and now[name] ~= comparable(before.values[name])
  end)
  local restores = resource_obstacles.meet(self.target, subject, "ensure.changed",
    { reason = "it has changed since the step: " .. foreign, can_restore = not cannot_save, is_in_effect = own[1] })
  if restores then resource_obstacles.save(self.target, subject, now) end
  return restores
end

---@param step ensure.Step
function Defined:undo(step)
  local recorded
  resource_obstacles.attempt(self.target, "the " .. self.subject, { "ensure.changed" },
    function() recorded = self:recorded(step, "restore") end)
  local is_undone = not recorded or self:is_undone(step)
  if not recorded or not self:may_restore(step, recorded, is_undone) or is_undone then return end
  local before, earlier = state_of(recorded), self.current
  self:request(step, self.definition.restore or self.definition.apply, before)
  if native.is_plan() then
    self:plan(step_kind.undo_of(step.path), before)
    return
  end
  if not self:reaches(before) then self:record_stored(step, earlier, before) end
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
  local has_secret = rawequal(wanted, ABSENT) and (definition.secret or {})[1] ~= nil
    or text.map(text.keys(wanted), function(attribute) return self:is_secret(attribute) end)[1]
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
