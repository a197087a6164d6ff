-- What the recorded changes of the run have touched, as far as the journal shows it.
local native = ...

local text = native.internal("front/text")

---@class procedure.Effect
---@field record integer
---@field step string
---@field target string?  as ensure.Target.id; nil: a manual step
---@field subjects string[]  paths, and names such as "service shop"
---@field is_complete boolean?  it has touched nothing else
---@field deletes boolean?

local effects = {}

--- function of `local` or of a host -> the position of the path that it changes
local PATH_ARGUMENT = { write_file = 1, delete = 1, mkdir = 1, chmod = 1, put = 2 }
--- programs that change only the paths in their arguments -> true if they delete them
local PATH_PROGRAMS = { rm = true, rmdir = true, unlink = true, touch = false }

--- A path in the form in which effects have it.
---@param target string
---@param path string
---@return string
function effects.normalized(target, path)
  path = (target == "local" and native.absolute_path(path) or path):gsub("/+", "/"):gsub("/%./", "/")
  return (path:gsub("(.)/$", "%1"))
end

---@param name string
---@return string
function effects.service(name) return "service " .. name:gsub("%.service$", "") end

--- The journal has only the size of a long or sensitive argument.
---@param list any
---@return boolean
local function are_texts(list)
  return type(list) == "table" and list[1] ~= nil
    and #text.map(list, function(word) return type(word) == "string" end) == #list
end

---@param effect procedure.Effect
---@param paths any[]
local function add_paths(effect, paths)
  if not are_texts(paths) then return end
  effect.is_complete = true
  for i, path in ipairs(paths) do
    effect.subjects[i] = effects.normalized(effect.target, path)
    effect.is_complete = effect.is_complete and effect.subjects[i]:find("^/") ~= nil and not path:find("%.%.")
  end
end

---@param effect procedure.Effect
---@param argv string[]
---@param options table
local function add_command(effect, argv, options)
  local program = argv[1]:match("[^/]*$")
  local operands = text.map(argv, function(word, i) return i > 1 and not word:find("^%-") and word end)
  if PATH_PROGRAMS[program] ~= nil and not options.cwd then
    effect.deletes = PATH_PROGRAMS[program]
    add_paths(effect, operands)
  elseif program == "systemctl" then
    effect.subjects = text.map(operands, function(unit, i) return i > 1 and effects.service(unit) end)
  elseif (program == "service" or program == "rc-service") and operands[1] then
    effect.subjects = { effects.service(operands[1]) }
  end
end

--- The fact in which a ready step records what it leaves. A suffix would be masked after a name like "PASSWORD=".
---@param step string
---@return string
function effects.outcome_fact(step) return "state left by " .. step end

---@param change table
---@return procedure.Effect
local function effect_of(change)
  local effect = { record = change.record, step = change.step, subjects = {} }
  if not change.called then return effect end
  local ready = native.recorded("fact", effects.outcome_fact(change.step))
  if ready then
    effect.target, effect.is_complete = ready.value.target, true
    for i, outcome in ipairs(ready.value.outcomes) do
      effect.subjects[i], effect.deletes = outcome.subject, outcome.state.type == "absent"
      effect.is_complete = effect.is_complete and outcome.subject:find("^/") ~= nil
    end
    return effect
  end
  local name, arguments = change.called:match("^local%.(.*)") or change.called:match("^Host:(.*)"), change.arguments
  effect.target = change.called:find("^local%.") and "local" or "<" .. change.subject .. ">"
  if PATH_ARGUMENT[name] then
    effect.deletes = name == "delete"
    add_paths(effect, { arguments[PATH_ARGUMENT[name]] })
  elseif name == "run" and are_texts(arguments[1]) then
    add_command(effect, arguments[1], arguments[2] or {})
  end
  return effect
end

---@type procedure.Effect[], table<string, procedure.Effect[]?>
local all, by_step = {}, {}

--- All effects until now, in their order.
---@return procedure.Effect[]
function effects.all()
  local changes = native.sent_changes(all[1] and all[#all].record or 0)
  table.sort(changes, function(one, other) return one.record < other.record end)
  for _, change in ipairs(changes) do
    all[#all + 1] = effect_of(change)
    by_step[change.step] = text.append(by_step[change.step] or {}, { all[#all] })
  end
  return all
end

---@param path string
---@return procedure.Effect[]
function effects.of_step(path)
  effects.all()
  return by_step[path] or {}
end

--- True if the subjects are equal, or one is a directory with the other in it.
---@param one string
---@param other string
---@return boolean
function effects.overlap(one, other)
  return one == other or text.starts(one, other .. "/") or text.starts(other, one .. "/")
end

--- "surely": the effect has changed exactly this subject, or deleted its directory. nil: it cannot have changed it.
---@param effect procedure.Effect
---@param target string
---@param names string[]  of one subject: a path as the script has it, and with its links resolved
---@return "surely"|"maybe"|nil
function effects.touches(effect, target, names)
  local result = not effect.is_complete and "maybe" or nil
  if effect.target ~= target then
    local host, other = target:match("^<host ([^ >]+)"), (effect.target or ""):match("^<host ([^ >]+)")
    if host and other then return host == other and "maybe" or nil end
    return result
  end
  for _, subject in ipairs(effect.subjects) do
    for _, name in ipairs(names) do
      if subject == name or effect.deletes and text.starts(name, subject .. "/") then return "surely" end
      result = effects.overlap(subject, name) and "maybe" or result
    end
  end
  return result
end

return effects
