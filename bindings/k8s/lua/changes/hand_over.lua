-- Lets `apply` remove a field that it shares with the tool that wrote the object before.
--
-- The server removes a field when its last owner leaves it out. After `kubectl apply` or `create`, the first writer
-- stays an owner for ever. `kubectl apply --server-side` therefore takes all fields of that writer, and deletes what
-- the manifest lacks. Our manifests may be partial, so only fields that `apply` itself has applied are handed over, at
-- the moment when a manifest leaves them out. Sets of fields are described in owned_fields.lua, and paths in
-- field_paths.lua.
local native = ...

local change = native.internal("k8s/changes/change")
local documents = native.internal("k8s/documents")
local field_paths = native.internal("k8s/changes/field_paths")
local old_servers = native.internal("k8s/changes/old_servers")
local owned_fields = native.internal("k8s/changes/owned_fields")
local owners = native.internal("k8s/changes/owners")
local preview = native.internal("k8s/changes/preview")
local strategy = native.internal("k8s/changes/strategy")
local undo_apply = native.internal("k8s/changes/undo_apply")
local waiting = native.internal("waiting")

local hand_over = {}

-- Controllers may write the object between our read of its owners and our write. They write in bursts, above all just
-- after our apply, so the pause between the attempts doubles. All pauses add up to 12.7 seconds.
hand_over.ATTEMPTS = 8
local FIRST_PAUSE = 0.1

local CLIENT_SIDE = "kubectl-client-side-apply"
-- Writers of whole manifests. The server invents the last one for objects that had no owners yet.
local FIRST_WRITERS = { [CLIENT_SIDE] = true, ["kubectl-create"] = true, ["before-first-apply"] = true }

local add, below, key_of, locate = field_paths.add, field_paths.below, field_paths.key_of, field_paths.locate
local subset, text_of = field_paths.subset, field_paths.text_of

local function data() return native.globals.require("data") end

--- Calls found(path) for the topmost members of a set that a document lacks.
---@param set table
---@param value any
---@param path string[]
---@param found fun(path: string[])
local function each_missing(set, value, path, found)
  if native.is_unknown(value) then return end
  for name, inner in pairs(set) do
    local key = name ~= "." and key_of(value, name)
    if key then
      each_missing(inner, value[key], below(path, name), found)
    elseif name ~= "." then
      found(below(path, name))
    end
  end
end

--- Removes what is at a path, and returns it as a set of its own.
---@param set table
---@param path string[]
---@param depth integer
---@return table?
local function take(set, path, depth)
  local name = path[depth]
  local taken = set[name]
  if taken and depth < #path then taken = take(set[name], path, depth + 1) end
  if not taken then return nil end
  if depth == #path or next(set[name]) == nil then set[name] = nil end
  return { [name] = taken }
end

-- Which fields --------------------------------------------------------------------------------------------------------

---@param entry table of managedFields
---@param options table ApplyOptions
---@return "own"|"earlier"|"other"
local function role_of(entry, options)
  if entry.subresource then return "other" end
  if entry.manager == options.manager then return entry.operation == "Apply" and "own" or "earlier" end
  if owners.is_named(entry.manager or "", options.take_over) then return "earlier" end
  -- Another manager adds its fields to an object that stays somebody else's.
  return options.manager == undo_apply.MANAGER and FIRST_WRITERS[entry.manager] and "earlier" or "other"
end

--- The keys of a Secret that were applied as `stringData`. The server gives the resulting keys of `data` no owner.
---@param own table
---@return table
local function from_string_data(own) return { ["f:data"] = documents.copy(own["f:stringData"]) } end

--- The object after it is changed to `wanted`, with the server's defaults; nil: the server does not say.
---@param item table
---@param before table
---@param wanted table
---@return table?
local function with_defaults(item, before, wanted)
  local patch = documents.merge_patch(before, wanted)
  if patch.metadata then patch.metadata.managedFields = nil end
  local body = change.body(documents.for_server(patch, item.kind, item.name), "a dry run")
  return (waiting.try(function() return (preview.of(item.handle, "set", body)) end,
    { "k8s.invalid", "k8s.forbidden", "k8s.conflict" }))
end

--- True if the value at a path consists of the applied fields and of defaults. The first writer owns the defaults.
---@param item table
---@param before table
---@param path string[]
---@param applied table the applied fields below the path
---@return boolean
local function is_all_applied(item, before, path, applied)
  local reduced = documents.copy(before)
  local holder, key = locate(reduced, path)
  local whole = holder[key]
  holder[key] = owned_fields.part(whole, applied)
  if documents.same(holder[key], whole) then return true end
  holder, key = locate(with_defaults(item, before, reduced) or {}, path)
  return holder ~= nil and documents.same(holder[key], whole)
end

--- True if the apply alone removes the `rollingUpdate` at this path.
---@param sets table the fields by role
---@param path string[]
---@param item table
---@param before table
---@return boolean
local function is_only_owner(sets, path, item, before)
  local _, all = strategy.leftover(item, before)
  return not subset(sets.earlier, path) and not subset(sets.other, path)
    and documents.same(subset(sets.own, path), subset(all, path))
end

--- The paths that the manifest leaves out, and that only an earlier writer would keep.
---@param item table from manifests.prepare
---@param before table? the object
---@param options table ApplyOptions
---@return string[][]
function hand_over.pending(item, before, options)
  local sets, paths = { own = {}, earlier = {}, other = {} }, {}
  if not before then return paths end
  for _, entry in ipairs(before.metadata.managedFields or {}) do
    add(sets[role_of(entry, options)], entry.fieldsV1 or {})
  end
  if before.kind == "Secret" then
    add(sets.earlier, from_string_data(sets.own))
    add(sets.own, from_string_data(sets.own))
  end
  local function has_earlier_owner(path)
    if subset(sets.earlier, path) then return true end
    for _, entry in ipairs(before.metadata.managedFields or {}) do
      local is_earlier = role_of(entry, options) == "earlier"
      if is_earlier and old_servers.bare_map_above(item.cluster, entry.fieldsV1 or {}, path) then return true end
    end
    return false
  end
  local function consider(path)
    if not locate(before, path) or not has_earlier_owner(path) then return end
    local applied = subset(sets.own, path) or {}
    if not subset(sets.other, path) and is_all_applied(item, before, path, applied) then
      paths[#paths + 1] = path
    elseif path[#path]:find("^f:") then  -- a list element with fields of others stays whole
      for name in pairs(applied) do
        if name ~= "." then consider(below(path, name)) end
      end
    end
  end
  each_missing(sets.own, item.document, {}, consider)
  local rolling = strategy.leftover(item, before)
  if rolling and (options.force or not subset(sets.other, rolling)) then
    for i = #paths, 1, -1 do
      if text_of(paths[i]):find(text_of(rolling), 1, true) == 1 then table.remove(paths, i) end
    end
    if not is_only_owner(sets, rolling, item, before) then paths[#paths + 1] = rolling end
  end
  -- kubectl's copy of its last manifest has the values of the keys that go.
  local copy = { "f:metadata", "f:annotations", "f:" .. documents.COPY }
  if #paths > 0 and before.kind == "Secret" and subset(sets.earlier, copy) then paths[#paths + 1] = copy end
  return paths
end

--- Makes the manager the only owner of these paths. No value changes. Raises k8s.conflict if `before` is outdated.
---@param item table
---@param before table
---@param paths string[][]
---@param options table ApplyOptions
function hand_over.send(item, before, paths, options)
  local entries, taken, own = data().list {}, {}, nil
  local rolling, rolling_fields = strategy.leftover(item, before)
  local takes_rolling = false
  for _, path in ipairs(paths) do takes_rolling = takes_rolling or documents.same(path, rolling) end
  for _, entry in ipairs(documents.copy(before.metadata.managedFields or {})) do
    local role = role_of(entry, options)
    if role == "own" then own = entry.fieldsV1 end
    if takes_rolling and role ~= "own" then take(entry.fieldsV1 or {}, rolling, 1) end
    local fields = role == "own" and from_string_data(own or {}) or role == "earlier" and entry.fieldsV1 or {}
    for _, path in ipairs(paths) do add(taken, take(fields, path, 1) or {}) end
    for _, path in ipairs(role == "earlier" and paths or {}) do
      repeat
        local bare = old_servers.bare_map_above(item.cluster, fields, path)
      until not (bare and take(fields, bare, 1))
    end
    if next(entry.fieldsV1 or {}) then entries[#entries + 1] = entry end
  end
  if not own then
    own = {}
    entries[#entries + 1] = { manager = options.manager, operation = "Apply", apiVersion = before.apiVersion,
      fieldsType = "FieldsV1", fieldsV1 = own }
  end
  add(own, taken)
  if takes_rolling then add(own, rolling_fields) end
  local patch = { metadata = { managedFields = entries, resourceVersion = before.metadata.resourceVersion } }
  change.transmit(item.handle, "set", change.body(patch, "the owners of its fields"))
end

---@param attempt integer  the one that has met a conflict
function hand_over.pause_after(attempt) native.sleep(FIRST_PAUSE * 2 ^ (attempt - 1)) end

--- Calls fn(), which reads the object and calls hand_over.send, again after a conflict.
---@param fn fun()
function hand_over.with_retries(fn)
  for attempt = 1, hand_over.ATTEMPTS - 1 do
    local _, conflict = waiting.try(fn, { "k8s.conflict" })
    if not conflict then return end
    hand_over.pause_after(attempt)
  end
  fn()
end

---@param paths string[][]
---@return string
function hand_over.names(paths)
  local names = {}
  for i, path in ipairs(paths) do names[i] = text_of(path) end
  table.sort(names)
  return table.concat(names, ", ")
end

--- For `diff` and plans, which hand nothing over: the result of the dry run without these paths.
---@param item table
---@param before table
---@param after table
---@param paths string[][]
---@return table
function hand_over.predict(item, before, after, paths)
  local expected = documents.copy(after)
  for _, path in ipairs(paths) do
    local holder, key = locate(expected, path)
    if type(key) == "number" then
      table.remove(holder, key)
    elseif key then
      holder[key] = nil
    end
  end
  return with_defaults(item, before, expected) or expected
end

--- At the first `apply` of an object: the fields that kubectl's last manifest had and this one lacks.
---@param item table
---@param before table?
---@param options table ApplyOptions
---@return string?
function hand_over.leftovers(item, before, options)
  local text = before and (before.metadata.annotations or {})[documents.COPY]
  if not before or not text or options.manager ~= undo_apply.MANAGER then return end
  if next((owned_fields.of(before, options.manager))) then return end
  local last, paths = waiting.try(function() return data().from_json(text) end, { "data.*" }), {}
  if type(last) ~= "table" then return end
  documents.merge_string_data(last)
  local function collect(set, path)
    local holder, key = locate(last, path)
    if not holder or path[#path] == "f:" .. documents.COPY then return end
    if path[#path] ~= "f:annotations" and holder[key] ~= native.null then
      paths[#paths + 1] = path
      return
    end
    for name in pairs(subset(set, path) or {}) do
      if name ~= "." then collect(set, below(path, name)) end
    end
  end
  for _, entry in ipairs(before.metadata.managedFields or {}) do
    local set = entry.manager == CLIENT_SIDE and entry.fieldsV1 or {}
    each_missing(set, item.document, {}, function(path) collect(set, path) end)
  end
  return paths[1] and hand_over.names(paths)
end

return hand_over
