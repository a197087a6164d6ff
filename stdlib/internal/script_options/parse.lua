-- ops.options: the parameters of a plain script, read by the parser of procedures.
local native = ...

local params = native.internal("library/params")
local started = native.internal("script_options/started")

--- An operator relies on these to protect hosts. The script's own option of any other name has priority.
local RESERVED = { help = true, inventory = true, observe_only = true }

---@param format string
---@param ... any
local function refuse(format, ...) error(native.new_error("usage.argument", format:format(...)), 0) end

---@param name any
---@param param any
---@param is_flag boolean
local function check_param(name, param, is_flag)
  params.check_name(name, is_flag and RESERVED or {})
  if not params.is_param(param) then
    refuse("params.%s must be a procedure.param, such as param.string{}, got %s", name, native.describe(param))
  end
  if not is_flag then return end
  if name == "limit" and param.kind ~= "integer" then
    refuse("--limit selects hosts, so only an integer may be called `limit`; rename the parameter")
  end
  if started.is_of_opshost[params.flag(name)] then
    refuse("%s is also an option of opshost, which has to find yours in the source: write %s = param.%s{...}",
      params.flag(name), name, param.kind)
  end
end

---@param definition table
local function check_positional(definition)
  local seen, previous = {}, nil
  for _, name in ipairs(definition.positional) do
    local param = definition.params[name]
    if not param or seen[name] or param.kind == "boolean" then
      refuse("positional: %s must be in `params`, be listed once, and not be a boolean", native.describe(name))
    end
    if previous and (params.is_list(previous) or params.is_required(param) and not params.is_required(previous)) then
      refuse("positional: %s is ambiguous after the one before it; put required arguments first, and a list last", name)
    end
    seen[name], previous = true, param
  end
end

---@param definition table
---@param is_positional table<string, true?>
local function check_short(definition, is_positional)
  local has_short = {}
  for letter, name in pairs(definition.short) do
    if not tostring(letter):find("^%a$") or letter == "h" or letter == "i" then
      refuse("short: %s must be one letter, but not h or i, which belong to opshost", native.describe(letter))
    end
    if not definition.params[name] or is_positional[name] or has_short[name] then
      refuse("short.%s: %s must be a flag in `params`, and have one letter", letter, native.describe(name))
    end
    has_short[name] = true
  end
end

---@param declared table  the argument of ops.options
---@return table
local function definition_of(declared)
  local definition = { name = started.name, summary = declared.summary or started.summary, params = {},
    positional = declared.positional or {}, short = declared.short or {}, uses = { ssh = true } }
  local is_positional = {}
  for _, name in ipairs(definition.positional) do is_positional[name] = true end
  for name, param in pairs(declared.params) do
    check_param(name, param, not is_positional[name])
    local is_switch = param.kind == "boolean" and params.is_required(param)
    definition.params[name] = is_switch and params.new("boolean", { doc = param.doc, default = false }) or param
  end
  check_positional(definition)
  check_short(definition, is_positional)
  return definition
end

local function exit() error(native.new_stop("exit", "os.exit(0)", { exit_code = 0 }), 0) end

---@param definition table
---@return table
local function parse(definition)
  local p = params.parse(definition, native.args)
  native.internal("procedure/start/selection")(definition, p)
  return p
end

---@param declared table
---@return table
return function(declared)
  local definition = definition_of(declared)
  if started.describe_to then
    started.describe_to(params.describe(definition))
    exit()
  end
  if params.asks_for_help(definition, native.args) then
    native.write_text(native.internal("script_options/help")(started.name, definition))
    exit()
  end
  local ok, result = native.pcall(parse, definition)
  if not ok and native.is_error(result) and result.code == "usage.parameter" then
    result = native.new_error("usage.script", result.message)
  end
  if not ok then error(result, 0) end
  -- The script has loaded ops.procedure for `param`, but no resume will compare its reads.
  if next(started.is_of_opshost) then native.note_results = nil end
  -- From now on, host/cli/run/script_options.cpp lets changes pass.
  native.has_parsed_options = true
  return params.strict(definition, result)
end
