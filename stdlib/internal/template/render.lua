-- Renders a template, and adds the file and the line to its errors.
local native = ...

local Variables = native.internal("template/variables")
local compile = native.internal("template/compile")
local values = native.internal("template/values")

---@class template.Options
---@field file string?
---@field host string?
---@field expand boolean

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
    if not (host and rawequal(rawget(host.vars, name), value)) then own[name] = value end
  end
  variables:put_all(variables.dict, own, "")
  variables.source = vars
  return run(variables:scope())
end

---@param text string
---@param vars table?
---@param options template.Options
---@return any  a string or a secret
return function(text, vars, options)
  if type(vars) ~= "table" and vars ~= nil then
    error(native.new_error("usage.argument", 'argument 2 "vars": expected a table, got ' .. type(vars)), 0)
  end
  local rendering = { line = 1, expands_all = options.expand }
  local ok, result = pcall(render, text, vars or {}, options, rendering)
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
