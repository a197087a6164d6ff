-- Renders a template, and adds the file and the line to its errors.
local native = ...

local Variables = native.internal("template/variables")
local compile = native.internal("template/compile")
local values = native.internal("template/values")

---@class template.Options
---@field file string?
---@field host string?
---@field expand boolean
---@field on_masked fun(text: string)?  if the result is a secret, gets the text with placeholders for the secrets

--- A resume has copies of the inventory's tables.
---@param one any
---@param other any
---@return boolean
local function is_same(one, other)
  if rawequal(one, other) or type(one) ~= "table" or type(other) ~= "table" then return rawequal(one, other) end
  for key in next, other do
    if type(rawget(one, key)) == "nil" then return false end
  end
  for key, value in next, one do
    if not is_same(value, rawget(other, key)) then return false end
  end
  return true
end

---@param text string
---@param vars table
---@param options template.Options
---@param rendering template.Rendering
---@return string
local function render(text, vars, options, rendering)
  local run = compile.file(native.hidden("data").decoded(text, options.file or ""), rendering)
  rendering.line = 1
  local variables, own = Variables.new(rendering), {}
  values.put(variables.dict, "ansible_managed", "Ansible managed")
  local host = options.host and native.internal("template/hosts").add(variables, options.host)
  for name, value in native.globals.pairs(vars) do
    -- A script may pass the host's own variables. Their references to secrets must stay resolved.
    if not (host and is_same(rawget(host.vars, name), value)) then own[name] = value end
  end
  for path in pairs(variables.floats) do
    if type(own[path:match("^[^.]*")]) ~= "nil" then variables.floats[path] = nil end
  end
  variables:put_all(variables.dict, own, "")
  variables.source = vars
  return run(variables:scope())
end

--- the checksums of templates
---@type table<string, true>
local warned = {}

--- Warns once if the text depends on the order of a dict, which a Lua table has lost. Rendering it again with reversed
--- dicts shows that, whatever filters the entries pass.
---@param text string
---@param vars table
---@param options template.Options
---@param result string
---@param secrets table<string, any>
local function check_order(text, vars, options, result, secrets)
  local key = native.sha256(text)
  if warned[key] then return end
  local ok, other = native.pcall(render, text, vars, options,
    { line = 1, expands_all = options.expand, secrets = secrets, reverses_dicts = true })
  if not ok and native.is_stop(other) then error(other, 0) end
  if other == result then return end
  warned[key] = true
  native.warn((options.file or "a template") .. ": the text depends on the order of a dict. opshost sorts by key, while"
    .. " Ansible keeps the written order. Use dictsort or sort_keys=true, or a list if the order matters")
end

--- A template may fail with a placeholder, for example where it parses the secret. Then there is no such text.
---@param text string
---@param vars table
---@param options template.Options
---@param secrets table<string, any>
local function render_masked(text, vars, options, secrets)
  local ok, masked = native.pcall(render, text, vars, options,
    { line = 1, expands_all = options.expand, secrets = secrets, mask = "***" })
  if ok then options.on_masked(masked) elseif native.is_stop(masked) then error(masked, 0) end
end

---@param text string
---@param vars table?
---@param options template.Options
---@return any  a string or a secret
return function(text, vars, options)
  if type(vars) ~= "table" and vars ~= nil then
    error(native.new_error("usage.argument", 'argument 2 "vars": expected a table, got ' .. type(vars)), 0)
  end
  local rendering = { line = 1, expands_all = options.expand, secrets = {} }
  local ok, result = pcall(render, text, vars or {}, options, rendering)
  if ok and rendering.has_dicts then check_order(text, vars or {}, options, result, rendering.secrets) end
  if ok and rendering.is_secret and options.on_masked then
    render_masked(text, vars or {}, options, rendering.secrets)
  end
  if ok then return rendering.is_secret and native.hidden_text(result, "a rendered template") or result end
  local problem = result --[[@as any]]
  if type(problem) == "string" and problem:find("stack overflow", 1, true) then
    problem = { template_code = "limit", message = "nested too deeply; look for a macro or table that contains itself" }
  end
  local code = type(problem) == "table" and rawget(problem, "template_code")
  if not code then error(problem, 0) end
  -- Keys and the names for `map` are the only values that messages contain.
  if rendering.is_secret then
    problem.message = problem.message:gsub("has no item .*", "has no item ***")
      :gsub("the filter .* is not supported", "a filter is not supported")
      :gsub("the test .* is not supported", "a test is not supported")
  end
  error(native.new_error("template." .. code, ("%s%d: %s%s"):format(options.file and options.file .. ":" or "line ",
    rendering.line, problem.message, code == "undefined" and "; define it, or use the filter default" or "")), 0)
end
