-- What a recorded change has touched, as far as the journal shows it.
local native = ...

local file_effects = native.internal("file_effects")
local text = native.internal("front/text")

---@class procedure.Effect
---@field record integer
---@field step string
---@field target string?  as ensure.Target.id; nil: a manual step
---@field subjects string[]  paths, and names such as "service shop"
---@field is_complete boolean?  it has touched nothing else
---@field deletes boolean?
---@field renames boolean?
---@field keeps_content boolean?  it only creates a path, or sets its attributes
---@field kind string?  of a ready step, which also has the next two fields
---@field names string[]?  all names of its subjects
---@field is_on_paths boolean?  it has changed only those paths, and what is below them
---@field call any[]?  the subject and the arguments of a change that no ready step has sent
---@field is_edit boolean?  of a ready step that sets only a part of a file
---@field sha256 string?  of the text that it has written
---@field position number  of its step in the run
---@field cwd string?  of another run
---@field last_cleanup integer  the record of the latest change of a clean-up until then, which may be this one

local effects = {}

local CHANGES_PATH = { write = true, upload = true, append = true, delete = true, mkdir = true, chmod = true }
local REMOVERS = text.map(text.keys(file_effects.PROGRAMS), function(name)
  return file_effects.PROGRAMS[name].removes and name
end)

--- A path in the form in which effects have it.
---@param target string
---@param path string
---@param cwd string?  of another run
---@return string
function effects.normalized(target, path, cwd)
  if cwd and target == "local" and not path:find("^/") then path = cwd .. "/" .. path end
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
    effect.subjects[i] = effects.normalized(effect.target, path, effect.cwd)
    effect.is_complete = effect.is_complete and effect.subjects[i]:find("^/") ~= nil and not path:find("%.%.")
  end
end

---@param effect procedure.Effect
---@param argv string[]
---@param options table
local function add_command(effect, argv, options)
  local program = argv[1]:match("[^/]*$")
  local operands = text.map(argv, function(word, i) return i > 1 and not word:find("^%-") and word end)
  local known = file_effects.PROGRAMS[program]
  if known and known.only_operands and not options.cwd then
    effect.deletes, effect.keeps_content = known.removes == true, not known.removes
    add_paths(effect, operands)
  elseif program == "systemctl" then
    effect.subjects = text.map(operands, function(unit, i) return i > 1 and effects.service(unit) end)
  elseif (program == "service" or program == "rc-service") and operands[1] then
    effect.subjects = { effects.service(operands[1]) }
  end
end

---@param effect procedure.Effect
---@param recorded ensure.Record
local function add_ready(effect, recorded)
  effect.kind, effect.names, effect.is_on_paths = recorded.kind, {}, true
  for _, subject in ipairs(recorded.subjects) do
    text.append(effect.names, subject.names)
    effect.is_on_paths = effect.is_on_paths and subject.is_path
    effect.is_edit = effect.is_edit or subject.is_edit
  end
end

---@param change table  of this run or another one
---@param ready ensure.Record?  of its step
---@param cwd string?  of another run
---@return procedure.Effect
function effects.of_change(change, ready, cwd)
  local effect = { record = change.record, step = change.step, subjects = {}, cwd = cwd }
  if not change.called then return effect end
  if ready then
    if (ready.subjects or {})[1] then add_ready(effect, ready) end
    effect.target, effect.is_complete = ready.target, ready.outcomes[1] ~= nil
    for i, outcome in ipairs(ready.outcomes) do
      effect.subjects[i], effect.deletes = outcome.subject, outcome.state.type == "absent"
      effect.is_complete = effect.is_complete and outcome.subject:find("^/") ~= nil
    end
    return effect
  end
  local declared, arguments = file_effects.on_machine(change.called), change.arguments
  local action = declared.action
  effect.target = change.called:find("^local%.") and "local" or "<" .. (change.subject or "") .. ">"
  effect.call = { change.subject or "", arguments }
  if CHANGES_PATH[action] then
    effect.deletes, effect.keeps_content = action == "delete", action == "mkdir" or action == "chmod"
    effect.sha256 = action == "write" and (arguments[declared.content] or {}).sha256 or nil
    add_paths(effect, { arguments[declared.path] })
  elseif action == "rename" then
    effect.renames = true
    add_paths(effect, { arguments[declared.source], arguments[declared.path] })
  elseif action == "run" and are_texts(arguments[1]) then
    add_command(effect, arguments[1], type(arguments[2]) == "table" and arguments[2] or {})
  end
  return effect
end

--- True if a word in the text of a change is one of these paths, or the last word of a name such as "service shop".
---@param effect procedure.Effect
---@param names string[]
---@return boolean
function effects.mentions(effect, names)
  local wanted = {}
  for _, name in ipairs(names) do wanted[name], wanted[name:match("^%l[%l ]* (%S+)$") or name] = true, true end
  local function search(value)
    if type(value) == "table" then
      for _, element in pairs(value) do
        if search(element) then return true end
      end
    end
    if type(value) ~= "string" then return false end
    for _, word in ipairs(text.append({ value }, text.words(value, "[^%s\"'`;<>|&=()]+"))) do
      if wanted[word] or wanted[word:gsub("%.service$", "")] or wanted[word:gsub("^%./", ""):gsub("/$", "")] then
        return true
      end
    end
    return false
  end
  return search(effect.call)
end

---@param effect procedure.Effect
---@return boolean  its command has a program that removes a path
function effects.removes(effect) return effect.renames or effects.mentions(effect, REMOVERS) end

--- All logins to one address count as one machine.
---@param target string?
---@return string machine
---@return boolean is_remote
function effects.machine_of(target)
  local address = (target or ""):match("^<host ([^ >]+)[^>]*>$")
  return address or target or "", address ~= nil
end

return effects
