-- What `set` does with lists if it has no option `lists`. The server merges the lists of built-in kinds by their keys.
-- It can only replace those of custom resources.
local native = ...

local documents = native.internal("k8s/documents")
local handles = native.internal("k8s/handles")
local noted = native.internal("k8s/changes/noted")
local preview = native.internal("k8s/changes/preview")
local procedure = native.internal("process/run")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local waiting = native.internal("waiting")

local set_lists = {}

--- The built-in groups with a dot in their name. Other groups below k8s.io, such as the Gateway API's, are custom.
local BUILT_IN = text.words([[admissionregistration apiextensions apiregistration certificates coordination discovery
  events flowcontrol.apiserver networking node rbac.authorization resource scheduling storage]])

---@param kind table
---@return boolean
local function is_built_in(kind)
  return not kind.group:find(".", 1, true) or text.find(BUILT_IN, kind.group:match("^(.*)%.k8s%.io$")) ~= nil
end

---@param value any
---@return boolean
local function is_table(value) return not native.is_unknown(value) and type(value) == "table" end

---@param value any
---@return boolean
local function is_list(value) return is_table(value) and (native.is_list(value) or #value > 0) end

---@param entry any
---@return string?
local function name_of(entry) return is_table(entry) and type(entry.name) == "string" and entry.name or nil end

--- Calls fn(list, old, path) for each list in `given` that is not inside another one. `old` is what `live` has there.
---@param given any
---@param live any
---@param fn fun(list: table, old: table, path: string)
---@param path string?
local function each_list(given, live, fn, path)
  live = is_table(live) and live or {}
  if is_list(given) then fn(given, live, path or "") end
  for _, key in ipairs(is_table(given) and not is_list(given) and text.keys(given) or {}) do
    each_list(given[key], live[key], fn, (path and path .. "." or "") .. key)
  end
end

---@param list table
---@param name string
---@return any  the entry with this name, or else one whose name a plan does not know
local function entry_named(list, name)
  local open
  for _, entry in ipairs(list) do
    if name_of(entry) == name then return entry end
    if not open and (native.is_unknown(entry) or is_table(entry) and native.is_unknown(entry.name)) then
      open = { entry }
    end
  end
  return open and open[1]
end

--- Adds the paths of the named entries that `old` has and `new` lacks, and of the fields that such entries lose.
---@param old any
---@param new any
---@param path string
---@param lost string[]
local function add_losses(old, new, path, lost)
  if type(new) == "nil" then lost[#lost + 1] = path end
  if not is_table(old) or not is_table(new) then return end
  for _, key in ipairs(text.keys(old)) do
    local name = name_of(old[key])
    if type(key) == "string" and old[key] ~= native.null then
      add_losses(old[key], new[key], path .. "." .. key, lost)
    elseif name then
      add_losses(old[key], entry_named(new, name), ("%s[name=%s]"):format(path, name), lost)
    end
  end
end

--- The path of the first empty list in `given` that has entries in `merged`.
---@param given any
---@param merged any
---@param path string
---@return string?
local function not_emptied(given, merged, path)
  if not is_table(given) or not is_table(merged) then return nil end
  if native.is_list(given) and #given == 0 then return merged[1] ~= nil and path:sub(2) or nil end
  for _, key in ipairs(text.keys(given)) do
    local name, found = type(key) == "number" and name_of(given[key]), nil
    if name then found = not_emptied(given[key], entry_named(merged, name), ("%s[name=%s]"):format(path, name)) end
    if type(key) == "string" then found = not_emptied(given[key], merged[key], path .. "." .. key) end
    if found then return found end
  end
  return nil
end

--- The structure of a value: its keys, and the names of its entries. It has no other values, which may be secrets.
---@param value any
---@return string
local function outline(value)
  if not is_table(value) then return "" end
  return (name_of(value) or "") .. "{" .. table.concat(text.map(text.keys(value), function(key)
    return key .. outline(value[key])
  end), ",") .. "}"
end

---@param object table  the state of a handle
---@return string
local function note_name(object)
  return ("the lists of %s in %s"):format(handles.name_of(object), object.cluster.name)
end

---@param handle any
---@return table?  nil: it cannot be read; the change reports why
local function current(handle)
  return (waiting.try(function() return preview.current(handle, "show") end, { "k8s.forbidden" }))
end

--- Call it before a change that may alter lists. Notes the outline of each list, for a `set` in the undo of the step.
---@param handle any
function set_lists.note(handle)
  local object = handles.state_of(handle)
  if native.is_plan() or not is_built_in(object.kind) or not procedure.undos[native.step_path()] then return end
  local document = current(handle)
  local outlines = {}
  each_list(document, nil, function(list, _, path)
    if path ~= "metadata.managedFields" and not text.starts(path, "status.") then
      outlines[#outlines + 1] = { path = path, outline = native.sha256(outline(list)) }
    end
  end)
  if document then noted.append(note_name(object), { lists = outlines }) end
end

--- True if an undo gives whole lists as they were before its step. A merge would keep what the step has added.
---@param object table
---@param fields any
---@return boolean
local function is_earlier_state(object, fields)
  local first = step_kind.is_undo(native.step_path()) and noted.of_undone(note_name(object))[1]
  if not first then return false end
  local are_all = true
  each_list(fields, nil, function(list, _, path)
    local old = text.find(first.value.lists, path, "path")
    are_all = are_all and native.sha256(outline(list)) == (old and old.outline or native.sha256(outline {}))
  end)
  return are_all
end

---@param object table
---@param message string
local function refuse(object, message)
  error(native.new_error("usage.argument", message, { target = object.cluster.name }), 0)
end

---@param handle any
---@param fields any
local function check_replacement(handle, fields)
  local object, lost = handles.state_of(handle), {}
  each_list(fields, current(handle), function(list, old, path) add_losses(old, list, path, lost) end)
  if not lost[1] then return end
  refuse(object, ("set would delete %s%s of %s, because the lists of a custom resource cannot be merged. Use `edit` to "
    .. 'change single entries, or give lists = "replace"'):format(lost[1],
    lost[2] and (" and %d more"):format(#lost - 1) or "", handles.name_of(object)))
end

--- A merge with an empty list changes nothing, unless the server replaces that list as a whole.
---@param handle any
---@param fields any
local function check_empty_lists(handle, fields)
  local function has_empty(value)
    return is_table(value) and (native.is_list(value) and #value == 0
      or text.map(text.keys(value), function(key) return has_empty(value[key]) end)[1] ~= nil)
  end
  if not has_empty(fields) then return end
  local object = handles.state_of(handle)
  local merged = preview.of(handle, "set", documents.for_server(fields, object.kind, object.name), { lists = "merge" })
  local path = not_emptied(fields, merged, "")
  if not path then return end
  refuse(object, ("set merges the list %s of %s, so an empty list has no effect. Write ops.null to delete its entries, "
    .. 'or give lists = "merge" to keep them'):format(path, handles.name_of(object)))
end

---@param fields any
---@return boolean
function set_lists.are_in(fields)
  local has_list = false
  each_list(fields, nil, function() has_list = true end)
  return has_list
end

--- True if the lists are merged, false if they are replaced. Raises if the change would lose entries, or miss its goal.
---@param handle any
---@param fields any
---@return boolean
function set_lists.should_merge(handle, fields)
  local object = handles.state_of(handle)
  if is_earlier_state(object, fields) then return false end
  local can_merge = is_built_in(object.kind)
  if step_kind.reverts(native.step_path() or "") or preview.is_planned(object) then return can_merge end
  if can_merge then check_empty_lists(handle, fields) else check_replacement(handle, fields) end
  return can_merge
end

return set_lists
