-- Parameters of a procedure: one declaration for the flags of `opshost run`, the fields of `p` and `opshost describe`.
-- The definition of a plain script (ops.options) also has `positional`, a list of names, and `short`, letter -> name.
local native = ...

local raw_error = error

local params = {}

-- kind -> type of its value
local TYPES = {
  host = "string", hosts = "string[]", string = "string", strings = "string[]", integer = "integer", number = "number",
  boolean = "boolean", duration = "duration", size = "size", choice = "string", path = "string",
}

-- Options of opshost itself, which a parameter must not hide.
local RESERVED = { help = true, json = true, yes = true, answers = true, ["in_doubt"] = true, edited = true,
  inventory = true, limit = true }

local function fail(code, message)
  raw_error(native.new_error(code, message), 0)
end

local param_metatable = { __metatable = "param" }

--- Creates a parameter: param.host{doc=, default=, optional=} and the same for other kinds.
function params.new(kind, options)
  local param = { kind = kind, doc = options.doc, default = options.default, optional = options.optional,
    choices = options.choices, lock = options.lock, lock_as = options.lock_as }
  if kind == "choice" and (not param.choices or #param.choices == 0) then
    fail("procedure.definition", "param.choice needs `choices`, a list of strings")
  end
  return setmetatable(param, param_metatable)
end

function params.is_param(value)
  return type(value) == "table" and getmetatable(value) == "param"
end

--- `reserved`: the names that are refused; default: those of a procedure.
function params.check_name(name, reserved)
  if type(name) ~= "string" or not name:find("^%l[%l%d_]*$") then
    fail("procedure.definition", "the name of a parameter must be lower-case words joined by _, got"
      .. " " .. native.describe(name))
  end
  if (reserved or RESERVED)[name] then
    fail("procedure.definition", 'a parameter must not be called "' .. name .. '": that is an option of opshost itself')
  end
end

function params.flag(name)
  return "--" .. name:gsub("_", "-")
end

function params.is_list(param)
  return TYPES[param.kind]:sub(-2) == "[]"
end

function params.is_required(param)
  return param.default == nil and not param.optional
end

local function is_positional(definition, name)
  for _, positional in ipairs(definition.positional or {}) do
    if positional == name then return true end
  end
  return false
end

--- The parameter as the operator knows it: "--unit", or "UNIT" for a positional one.
function params.label(definition, name)
  return is_positional(definition, name) and name:upper() or params.flag(name)
end

-- Sorted, so that messages and help are always the same.
local function names_of(definition)
  local names = {}
  for name in pairs(definition.params) do names[#names + 1] = name end
  table.sort(names)
  return names
end
params.names = names_of

--- The data for help and completion. The positional parameters come first, in their order, and have no `flag`.
function params.describe(definition)
  local list, short = {}, {}
  for letter, name in pairs(definition.short or {}) do short[name] = "-" .. letter end
  local function add(name, flag)
    local param = definition.params[name]
    list[#list + 1] = { name = name, flag = flag, short = short[name], kind = param.kind, doc = param.doc,
      default = param.default, choices = param.choices, required = params.is_required(param) }
  end
  for _, name in ipairs(definition.positional or {}) do add(name, nil) end
  for _, name in ipairs(names_of(definition)) do
    if not is_positional(definition, name) then add(name, params.flag(name)) end
  end
  return list
end

-- The given text for a message; hidden if the parameter's name is that of a secret.
local function shown(text, name)
  return native.is_secret_field(name, text) and "***" or '"' .. text .. '"'
end

local function checked(param, value, what)
  -- As on the command line: "@web", "db1,db2".
  if param.kind == "hosts" and type(value) == "string" and value:find("[^, ]") then
    value = native.internal("front/text").words(value, "[^, ]+")
  end
  local normal = native.normalize(TYPES[param.kind], value, what)
  if param.kind == "choice" then
    for _, choice in ipairs(param.choices) do
      if choice == normal then return normal end
    end
    fail("usage.parameter", what .. ': expected "' .. table.concat(param.choices, '" or "') .. '", got '
      .. shown(normal, what) .. native.nearest(normal, param.choices))
  end
  if param.kind ~= "path" then return normal end
  if normal == "" then fail("usage.parameter", what .. ": expected a path, got an empty text") end
  -- The shell expands neither a default nor --flag=~/file.
  return native.absolute_path((normal:gsub("^~%f[/%z]", { ["~"] = os.getenv("HOME") })))
end
params.checked = checked

--- Why the parameter does not take this value; nil: it does.
---@param param table
---@param value any
---@param what string  the start of the message
---@return string?
function params.problem(param, value, what)
  local ok, failure = native.pcall(checked, param, value, what)
  if not ok and native.is_stop(failure) then raw_error(failure, 0) end
  return not ok and native.to_error(failure).message or nil
end

local function with_defaults(definition, given, how)
  local p = {}
  for _, name in ipairs(names_of(definition)) do
    local param = definition.params[name]
    local value = given[name]
    if value == nil and param.default ~= nil then value = checked(param, param.default, "default of " .. name) end
    if value == nil and not param.optional then
      fail("usage.parameter", how(name) .. " is missing" .. (param.doc and " (" .. param.doc .. ")" or ""))
    end
    p[name] = value
  end
  return p
end

local function text_to_value(param, text, flag)
  if param.kind == "integer" or param.kind == "number" then
    -- Parse as JSON, because a long integer keeps its digits there.
    local number = text:find("^%-?[1-9]%d*$") and native.parse_json(text) or tonumber(text)
    if not number then fail("usage.parameter", flag .. ": expected " .. param.kind .. ", got " .. shown(text, flag)) end
    return number
  end
  -- Durations and sizes may be plain numbers: seconds and bytes.
  if (param.kind == "duration" or param.kind == "size") and text:find("^%d+%.?%d*$") then return tonumber(text) end
  if param.kind == "boolean" then
    if text == "true" or text == "yes" then return true end
    if text == "false" or text == "no" then return false end
    fail("usage.parameter", flag .. ": expected true or false, got " .. shown(text, flag))
  end
  return text
end

--- The table `p` for `run`: reading an undeclared name raises, instead of returning nil.
function params.strict(definition, p)
  local strict = {}
  for name, value in pairs(p) do strict[name] = value end
  return setmetatable(strict, { __metatable = "params", __index = function(_, name)
    if definition.params[name] or type(name) ~= "string" then return nil end
    fail("usage.unknown_name", (definition.name or "the procedure") .. " declares no parameter "
      .. native.describe(name) .. native.nearest(tostring(name), names_of(definition)))
  end })
end

local function flags_of(definition)
  local flags, list = {}, {}
  for _, name in ipairs(names_of(definition)) do
    if not is_positional(definition, name) then
      flags[params.flag(name)] = name
      list[#list + 1] = params.flag(name)
      if definition.params[name].kind == "boolean" then flags["--no-" .. params.flag(name):sub(3)] = name end
    end
  end
  for letter, name in pairs(definition.short or {}) do flags["-" .. letter] = name end
  return flags, list
end

local function set(given, definition, name, text, flag)
  local param = definition.params[name]
  if params.is_list(param) then
    given[name] = given[name] or {}
    local before = #given[name]
    for part in text:gmatch("[^,]+") do given[name][#given[name] + 1] = part end
    -- An empty list is allowed, but not for hosts.
    if #given[name] == before and (text ~= "" or param.kind == "hosts") then
      fail("usage.parameter", flag .. " names nothing: " .. native.describe(text))
    end
    return
  end
  if given[name] ~= nil then fail("usage.parameter", flag .. " is given twice") end
  given[name] = checked(param, text_to_value(param, text, flag), flag)
end

-- Refuses secrets, because parameters are stored in the journal, and every user of the machine can see the command
-- line.
local function check_no_secret(definition, name, value)
  local is_secret = native.is_secret_field(name, value)
  if not is_secret and not native.blanked_place({ [name] = value }) then return end
  fail("usage.parameter", params.label(definition, name) .. (is_secret and " is" or " contains")
    .. " a secret, and the journal stores no secrets; give a reference (env:NAME, file:PATH, command:PROGRAM)"
    .. " and read it in the " .. (definition.positional and "script" or "procedure") .. ": ops.secret.from(p." .. name
    .. ")")
end

--- Splits a word such as -c100 or -vc100 of a script's short options, as getopt does.
---@param definition table
---@param word string
---@return string flag
---@return string? value
---@return string? rest  further short options
local function split_flag(definition, word)
  local flag, value = word:match("^(%-%-[^=]+)=(.*)$")
  if flag then return flag, value end
  local letter, rest = word:match("^%-(%a)(.+)$")
  local param = letter and definition.params[(definition.short or {})[letter]]
  if param and param.kind ~= "boolean" then return "-" .. letter, rest end
  if param and rest:find("^%a") then return "-" .. letter, nil, "-" .. rest end
  return word
end

--- True if --help or -h is given as a flag, not as a value.
function params.asks_for_help(definition, words)
  local flags, i = flags_of(definition), 1
  while i <= #words and not (definition.positional and words[i] == "--") do
    if words[i] == "--help" or words[i] == "-h" then return true end
    local name = flags[words[i]]
    i = i + (name and definition.params[name].kind ~= "boolean" and 2 or 1)
  end
  return false
end

local function refuse_flag(definition, flag, list)
  local none = "this " .. (definition.positional and "script" or "procedure") .. " has none"
  local known = "; " .. (#list > 0 and "there are " .. table.concat(list, ", ") or none)
  if flag:sub(1, 1) ~= "-" then fail("usage.parameter", 'parameters are flags, got "' .. flag .. '"' .. known) end
  local near = native.nearest(flag, list)
  local instead = near == "" and native.habit(flag)
  fail("usage.parameter", "there is no " .. (definition.positional and "option" or "parameter") .. ' "' .. flag .. '"'
    .. near .. (instead and "; " .. instead or known))
end

--- Gives the words that are no flags to the positional parameters. A list is the last one, and takes the rest.
local function set_positional(given, definition, words)
  local names = definition.positional
  for i, word in ipairs(words) do
    local name = names[math.min(i, #names)]
    local param = definition.params[name]
    if i > #names and not (param and params.is_list(param)) then
      fail("usage.parameter", "one argument too many: " .. native.describe(word))
    end
    if param.kind == "strings" then
      -- A comma may be part of the name of a file.
      given[name] = given[name] or {}
      table.insert(given[name], word)
    else
      set(given, definition, name, word, name:upper())
    end
  end
end

--- Parses the words after the name of the procedure or script.
function params.parse(definition, words)
  local flags, list = flags_of(definition)
  local given, positional, has_flags_ended, i = {}, {}, false, 1
  words = table.move(words, 1, #words, 1, {})
  while i <= #words do
    local flag, text, rest = split_flag(definition, words[i])
    if definition.positional and (has_flags_ended or not flag:find("^%-[^%d.]")) then
      table.insert(positional, words[i])
    elseif definition.positional and flag == "--" then
      has_flags_ended = true
    else
      local name = flags[flag] or refuse_flag(definition, flag, list)
      if definition.params[name].kind == "boolean" and not text then
        text = flag:sub(1, 5) == "--no-" and params.flag(name) ~= flag and "false" or "true"
      elseif not text then
        i = i + 1
        text = words[i] or fail("usage.parameter", flag .. " needs a value")
      end
      set(given, definition, name, text, flag)
      if rest then table.insert(words, i + 1, rest) end
    end
    i = i + 1
  end
  set_positional(given, definition, positional)
  local p = with_defaults(definition, given, function(name) return params.label(definition, name) end)
  for name, value in pairs(p) do check_no_secret(definition, name, value) end
  return p
end

--- Checks the parameters of a ctx:call.
function params.from_table(definition, given)
  local values = {}
  for name, value in pairs(given) do
    local param = definition.params[name]
    if not param then
      fail("usage.parameter", definition.name .. ' has no parameter "' .. tostring(name) .. '"'
        .. native.nearest(tostring(name), names_of(definition)))
    end
    if type(value) == "table" and value.name and param.kind == "host" then value = value.name end
    values[name] = checked(param, value, name)
  end
  local p = with_defaults(definition, values,
    function(name) return definition.name .. ': parameter "' .. name .. '"' end)
  for name, value in pairs(native.chosen_inventory() and p or {}) do
    local kind, selection = definition.params[name].kind, native.internal("inventory/selection")
    if kind == "hosts" then p[name] = selection.expand(value) end
    if kind == "host" and value:find("^@") then p[name] = selection.host(value).name end
  end
  return p
end

return params
