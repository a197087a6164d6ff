-- Finds the templates and other sources of ready steps that do not exist.
local native = ...

local tokens = native.internal("source/tokens")

--- A relative path in the `source` of a ready step.
---@alias check.Source { path: string, at: integer, step: string, via: check.Origin?, may_be_caught: boolean? }

--- True if another string of the script has the file's name: an earlier step may build or download it.
---@param source string
---@param all check.Source[]
---@param path string
---@return boolean
local function is_named_elsewhere(source, all, path)
  local is_source, name = {}, path:match("([^/]+)/*$")
  for _, one in ipairs(all) do is_source[one.at] = true end
  for _, token in ipairs(tokens.list(source)) do
    if token.tag == "<string>" and not is_source[token.at] and token.text:find(name, 1, true) then return true end
  end
  return false
end

--- Call it only for the file of a procedure: in a module, a relative path starts at the procedure that calls it.
---@param scope check.Scope
---@param source string
---@param file string
return function(scope, source, file)
  if not native.real_path(file) then
    local ok, script = pcall(native.find_script, file)
    if not (ok and script) or script.is_built_in then return end
    file = script.file
  end
  local folder = file:match("^.*/") or ""
  for _, one in ipairs(scope.sources) do
    if not native.real_path(folder .. one.path) and not is_named_elsewhere(source, scope.sources, one.path) then
      scope:suspect("missing_source", one.at, one, one.step, folder .. one.path)
    end
  end
end
