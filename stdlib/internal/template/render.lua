-- Renders a template, and adds the file and the line to its errors.
local native = ...

local Files = native.internal("template/files")
local compile = native.internal("template/compile")
local readings = native.internal("template/readings")
local step_kind = native.internal("step_kind")
local variables_of = native.internal("template/file_variables")

---@class template.Options
---@field file string?
---@field path string?  the absolute path of the file, if it exists
---@field destination string?
---@field on_role fun(files: ensure.Source[])?  gets the other files that were read
---@field open (fun(path: string): ensure.Source)?  reads such a file; that of a ready step knows planned changes
---@field host string?
---@field expand boolean
---@field on_masked fun(text: string)?  if the result is a secret, gets the text with placeholders for the secrets
---@field on_failure fun(failure: table)?  gets an error of the template before it is raised

---@param text string
---@param vars table
---@param options template.Options
---@param rendering template.Rendering
---@return string
local function render(text, vars, options, rendering)
  local run = compile.file(native.hidden("data").decoded(text, options.file or ""), rendering)
  rendering.line = 1
  return run(variables_of(vars, options, rendering):scope())
end

--- Renders the template again, with one setting changed.
---@param text string
---@param vars table
---@param options template.Options
---@param first template.Rendering
---@param setting table
---@return string?  nil: it fails with that setting
local function variant(text, vars, options, first, setting)
  setting.line, setting.expands_all, setting.secrets = 1, first.expands_all, first.secrets
  setting.spells, setting.files = setting.spells or first.spells, first.files
  setting.differences = first.differences
  local ok, result = native.pcall(render, text, vars, options, setting)
  if not ok and native.is_stop(result) then error(result, 0) end
  return ok and result or nil
end

---@type table<string, true>
local warned = {}

---@param text string
---@param vars table?
---@param options template.Options
---@return any  a string or a secret
return function(text, vars, options)
  if type(vars) ~= "table" and vars ~= nil then
    error(native.new_error("usage.argument", 'argument 2 "vars": expected a table, got ' .. type(vars)), 0)
  end
  local rendering = { line = 1, expands_all = options.expand, secrets = {} }
  rendering.differences = step_kind.is_reverting() and {} or nil
  rendering.files = options.path and Files.new(options.path, options.open)
  local ok, result = pcall(render, text, vars or {}, options, rendering)
  local read = rendering.role and { unpack(rendering.role.files) } or {}
  for _, file in ipairs(rendering.files and rendering.files.read or {}) do table.insert(read, file) end
  if read[1] and options.on_role then options.on_role(read) end
  local difference
  if ok then
    result, difference = readings.compare(result, rendering, function(setting)
      return variant(text, vars or {}, options, rendering, setting)
    end)
  end
  if difference and rendering.differences then
    rendering.differences[difference] = true
  elseif difference then
    ok, result = false, { template_code = "value", message = difference, is_of_whole_text = true } --[[@as any]]
  end
  for _, warning in ipairs(native.internal("names").sorted(rendering.differences or {})) do
    warning = ("%s may differ from Ansible's text: %s"):format(options.file or "a template", warning)
    if not warned[warning] then native.warn(warning) end
    warned[warning] = true
  end
  -- A template may fail with a placeholder, for example where it parses the secret. Then there is no such text.
  local masked = ok and rendering.is_secret and options.on_masked
    and variant(text, vars or {}, options, rendering, { mask = "***" })
  if masked then options.on_masked(masked) end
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
      :gsub("the lookup .* is not supported", "a lookup is not supported")
      :gsub("the file .* was not found", "a file was not found")
      :gsub("the included template .* was not found", "an included template was not found")
      :gsub("the test .* is not supported", "a test is not supported")
  end
  local file = rendering.included and rendering.included.name or options.file
  local place = problem.is_of_whole_text and (options.file or "a template")
    or (file and file .. ":" or "line ") .. rendering.line
  local cure = code == "undefined" and "; define it, or use the filter default" or ""
  if problem.is_unknown then
    code, cure = "unsupported", problem.message:find("; ", 1, true) and "" or "; pass its value in vars"
  end
  local failure = native.new_error("template." .. code, ("%s: %s%s"):format(place, problem.message, cure))
  if options.on_failure then options.on_failure(failure) end
  error(failure, 0)
end
