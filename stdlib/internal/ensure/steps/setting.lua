-- Ensure:setting: one value in a configuration file. The editors of `data` keep the rest of the text.
local native = ...

local content = native.internal("ensure/content/content")
local key_value = native.internal("ensure/content/key_value")
local keys = native.internal("front/text").keys
local step = native.internal("ensure/step")

local BY_EXTENSION = { ini = "ini", cnf = "ini", repo = "ini", service = "ini", socket = "ini", timer = "ini",
  mount = "ini", yaml = "yaml", yml = "yaml", json = "json", xml = "xml", properties = "properties", sh = "shell",
  env = "dotenv" }
local ONLY_TEXT = { xml = true, properties = true, shell = true, dotenv = true }

---@param path string
---@return string?
local function format_of(path)
  return BY_EXTENSION[path:lower():match("%.(%w+)$")]
    or ("/" .. path):find("/%.env%.[^/]+$") and "dotenv"
    or (path:find("^/etc/default/[^/]+$") or path:find("^/etc/sysconfig/[^/]+$")) and "shell"
    or key_value.dialect_of(path) and "key value" or nil
end

---@param value any
local function check_texts(value)
  if type(value) == "string" then native.check_filled_in(value) end
  for _, element in pairs(type(value) == "table" and value or {}) do check_texts(element) end
end

---@param key string|any[]
---@return string
local function name_of(key) return ('the key "%s"'):format(type(key) == "table" and table.concat(key, ".") or key) end

---@param path string
---@param key any
---@param given any
---@param options table
---@param reject fun(reason: string)
---@return ensure.EditPart
local function key_value_edit(path, key, given, options, reject)
  local dialect, secret = options.dialect or key_value.dialect_of(path), native.reveal(given)
  if dialect and dialect ~= "sshd" and dialect ~= "redis" and dialect ~= "postgresql" then
    reject('the dialect of a key value file is "sshd", "redis" or "postgresql", got ' .. native.describe(dialect))
  end
  if dialect == "postgresql" then
    local part = native.internal("ensure/content/postgresql_conf")(key, secret or given, options.absent, reject)
    part.name = name_of(key)
    return part
  end
  key = type(key) == "table" and table.concat(key, " ") or key
  if not key:find("^[%w_][^%s=]*%f[%s%z]") or key:find("%c") or key:find(" $") then
    reject("the key must be one or more words, got " .. native.describe(key))
  end
  if dialect ~= "redis" and key:match("%S+"):lower() == "match" then reject("use `block` for a Match block") end
  local setting = { key = key, dialect = dialect, is_list = type(given) == "table",
    values = options.absent and {} or key_value.values(secret or given, secret ~= nil, reject) }
  return { name = name_of(key),
    apply = function(text, refuse) return key_value.edit(text, setting, refuse) end,
    take_back = function(...)
      return native.internal("ensure/content/line_reversal").in_scope(key_value.scope(setting), ...)
    end }
end

---@param target ensure.Target
---@param path string
---@param key any
---@param given any
---@param options table
---@return ensure.EditPart
local function edit_of(target, path, key, given, options)
  local function reject(reason) target:fail("usage.argument", "write " .. path, reason) end
  local format, secret = options.format or format_of(path), native.reveal(given)
  if not format then
    reject("its name does not show its format; give `format`: ini, yaml, json, xml, properties, shell, dotenv or"
      .. " key value")
  end
  if type(key) ~= "string" and type(key) ~= "table" then
    reject("the key must be a text or a list, got " .. type(key))
  end
  if given == nil and not options.absent then reject("the value is nil; `absent = true` removes a setting") end
  check_texts(given)
  local value = secret or given
  if ONLY_TEXT[format] and (type(value) == "number" or native.is_int64(value) or type(value) == "boolean") then
    value = native.globals.require("data").to_json(value)
  end
  if format == "key value" then return key_value_edit(path, key, given, options, reject) end
  local function open(text)
    local data = native.globals.require("data")
    local editor = data["edit_" .. (format == "shell" and "assignments" or format)]
    if format == "dotenv" and not options.format and not text:find("\r") then
      -- Some files with such a name are scripts that a shell sources.
      return native.internal("waiting").try(function() return editor(text, { file = path }) end, { "data.syntax" })
        or data.edit_assignments(text, { file = path })
    end
    return editor(text, { file = path, dialect = options.dialect, keep_quotes = format == "ini" or nil })
  end
  local function apply(text)
    local document = open(text)
    if format == "ini" and value == true and not options.absent and type(document:get(key)) == "string" then
      reject('true writes the name alone, but this setting has a value; give the text that the program reads: "true"')
    end
    if options.absent then document:delete(key) else document:set(key, value) end
    return document:text()
  end
  local setting = { format = format, key = key, open = open, apply = apply }
  return { name = name_of(key), apply = apply,
    take_back = function(...) return native.internal("ensure/content/document_reversal")(setting, ...) end }
end

---@param target ensure.Target
---@param path string
---@param key any
---@param given any
---@param options table
---@return table
return function(target, path, key, given, options)
  if options.also and options.absent then
    target:fail("usage.argument", "write " .. path, "`also` sets values, so it cannot be combined with `absent`")
  end
  local edits, has_secret = { edit_of(target, path, key, given, options) }, native.reveal(given) ~= nil
  for _, other in ipairs(keys(options.also or {})) do
    table.insert(edits, edit_of(target, path, other, options.also[other], options))
    has_secret = has_secret or native.reveal(options.also[other]) ~= nil
  end
  local name = ("setting %s %s%s"):format(path, options.absent and "without " or "",
    type(key) == "table" and table.concat(key, ".") or key)
  return step(target, name, options, content.edit_goal(target, path, options, has_secret, function(text, refuse)
    for _, edit in ipairs(edits) do text = edit.apply(text, refuse) end
    return text
  end, edits))
end
