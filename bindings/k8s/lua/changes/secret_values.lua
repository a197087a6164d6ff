-- Secrets in the documents that an undo needs, such as a literal DB_PASSWORD. Journals store none. A secret that the
-- step leaves as it is need not be stored, because the undo finds it in the object.
local native = ...

local documents = native.internal("k8s/documents")

local secret_values = {}

--- A value of a document.
---@class k8s.Leaf
---@field holder table
---@field key string|integer

local OF_SERVER = { ["/status"] = true, ["/metadata/managedFields"] = true }

--- Stands for a secret that neither the journal nor the object has.
secret_values.MISSING = "\0missing secret"

--- True for an annotation or label that is only named like a password: the digest that makes a chart's pods restart
--- ("checksum/secret"), or the name of a Secret for an ingress controller or cert-manager. Any other digest under such
--- a name ("md5-password") may be that of the password itself.
---@param key string
---@param value string
---@return boolean
local function is_about_secret(key, value)
  if key:find("ingress%.kubernetes%.io/.*%-secret$") or key:find("cert%-manager%.io/.*%-secret$") then
    return value:find("^[%l%d./-]+$") ~= nil
  end
  if not value:gsub("^sha%d+[:-]", ""):find("^%x%x%x%x%x%x%x%x+$") then return false end
  return ("/" .. key:lower()):find("/checksums?[/._-]") ~= nil
end

--- True for a name such as "admin-password-md5", which the journal does not mask by itself.
---@param key string
---@return boolean
local function is_password_hash(key)
  for _, word in ipairs { "hash", "digest", "md5", "sha%d*", "bcrypt" } do
    local rest = key:lower():match("^(.-)[._-]?" .. word .. "$")
    if rest and rest:find("pass") and native.is_secret_name(rest) then return true end
  end
  return false
end

--- The values by their path. A list element with a name has that name in the path, so a part of a document has the
--- same paths as the whole.
---@param document table
---@return table<string, k8s.Leaf>
local function leaves_of(document)
  local leaves = {}
  local function walk(holder, path)
    for key, value in pairs(holder) do
      local is_table = not native.is_unknown(value) and type(value) == "table"
      local name = type(key) == "number" and is_table and type(value.name) == "string" and value.name or key
      local own = path .. "/" .. name
      while leaves[own] do own = own .. "+" end  -- two elements with one name
      if not is_table then
        leaves[own] = { holder = holder, key = key }
      elseif not OF_SERVER[own] then
        walk(value, own)
      end
    end
  end
  walk(document, "")
  return leaves
end

---@param leaf k8s.Leaf?
---@return any
local function value_of(leaf)
  local value = leaf and leaf.holder[leaf.key]
  if native.is_unknown(value) then return nil end
  return native.reveal(value) or value
end

--- Returns a test for the values of this object.
---@param manifest table  it may have an ops.secret under any name
---@return fun(path: string, leaf: k8s.Leaf): boolean
local function test_for(manifest)
  local given = leaves_of(manifest)
  return function(path, leaf)
    local value, own = value_of(leaf), given[path] and given[path].holder[given[path].key]
    if type(value) ~= "string" then return false end
    if not native.is_unknown(own) and native.reveal(own) then return true end
    local is_data = path:find("^/data/") or path:find("^/stringData/") or leaf.key == documents.COPY
    if manifest.kind == "Secret" and is_data then return true end
    local is_metadata = path:find("/metadata/annotations/") or path:find("/metadata/labels/")
    if is_metadata and is_about_secret(tostring(leaf.key), value) then return false end
    if is_metadata and is_password_hash(tostring(leaf.key)) then return true end
    local name = leaf.key == "value" and leaf.holder.name
    if type(name) == "string" and native.is_secret_name(name) then return true end
    return native.blanked_place { [type(leaf.key) == "string" and leaf.key or 1] = value } ~= nil
  end
end

--- The paths of the secrets that a change replaces or removes, sorted.
---@param manifest table
---@param before table
---@param after table  without the server's preview, the manifest
---@param applied table?  then: the part of `before` that the manifest's owner has applied
---@return string[]
function secret_values.lost(manifest, before, after, applied)
  local is_secret, later, own, paths = test_for(manifest), leaves_of(after), applied and leaves_of(applied), {}
  for path, leaf in pairs(leaves_of(before)) do
    local is_changed = (not own or later[path] or own[path]) and value_of(leaf) ~= value_of(later[path])
    if is_changed and is_secret(path, leaf) then paths[#paths + 1] = path end
  end
  table.sort(paths)
  return paths
end

--- The values of an object at these paths, as far as it has them.
---@param object table
---@param paths string[]
---@return table<string, string>
function secret_values.at(object, paths)
  local leaves, values = leaves_of(object), {}
  for _, path in ipairs(paths) do values[path] = value_of(leaves[path]) end
  return values
end

--- Replaces the secrets of a document by empty strings, and returns their paths.
---@param manifest table
---@param document table
---@return string[]
function secret_values.remove(manifest, document)
  local is_secret, paths = test_for(manifest), {}
  for path, leaf in pairs(leaves_of(document)) do
    if is_secret(path, leaf) then paths[#paths + 1], leaf.holder[leaf.key] = path, "" end
  end
  table.sort(paths)
  return paths
end

--- A document without secrets as JSON. The journal would mask the value of "checksum/secret", so the last letter of
--- such a key is written as an escape sequence.
---@param document table
---@return string
function secret_values.to_json(document)
  return (native.globals.require("data").to_json(document):gsub('"([%w./_-]+)":"([%w./:-]+)"', function(key, value)
    if not native.is_secret_name(key) or not is_about_secret(key, value) then return nil end
    return ('"%s\\u%04x":"%s"'):format(key:sub(1, -2), key:byte(-1), value)
  end))
end

--- Puts the known values at these paths, otherwise those of the object, and MISSING where it has none.
---@param document table
---@param paths string[]
---@param object table
---@param known table<string, string?>
---@param found table<string, true?>  gets the object's values that are used
function secret_values.fill(document, paths, object, known, found)
  if not paths[1] then return end
  local leaves, live = leaves_of(document), leaves_of(object)
  for _, path in ipairs(paths) do
    local value = value_of(live[path])
    if value and (known[path] or secret_values.MISSING) == secret_values.MISSING then found[value] = true end
    leaves[path].holder[leaves[path].key] = known[path] or value or secret_values.MISSING
  end
end

--- True if a value is or contains one of these texts.
---@param value any
---@param texts table<string, true?>
---@return boolean
function secret_values.has_any(value, texts)
  for _, leaf in pairs(leaves_of { value }) do
    if texts[leaf.holder[leaf.key]] then return true end
  end
  return false
end

--- Hides these texts in a document for the server. Nothing else marks an ops.secret under an ordinary name.
---@param document table
---@param texts table<string, true?>
---@return table document
function secret_values.hide(document, texts)
  for path, leaf in pairs(next(texts) and leaves_of(document) or {}) do
    local value = leaf.holder[leaf.key]
    if texts[value] and not path:find("^/metadata/name") then
      leaf.holder[leaf.key] = native.hidden_text(value, path)
    end
  end
  return document
end

return secret_values
