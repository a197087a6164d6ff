-- `opshost version --check SCRIPT`: whether this version has every name that a script and its modules use. Declarations
-- have no version, so an unknown name may belong to a newer opshost or be misspelt.
local native = ...

local findings = native.internal("check/findings")
local tokens = native.internal("source/tokens")

--- The script, and the site's files that it requires directly or indirectly. Unreadable ones are left out.
---@param script { file: string, text: string }
---@param declarations source.Declarations
---@return { file: string, text: string }[]
local function with_modules(script, declarations)
  local parts, seen = { script }, {}
  for _, part in ipairs(parts) do
    for _, module in ipairs(tokens.required(part.text)) do
      if not seen[module] and not declarations.is_loaded[module] then
        local ok, found = pcall(native.find_script, module)
        if ok and found and not found.is_built_in then parts[#parts + 1] = found end
      end
      seen[module] = true
    end
  end
  return parts
end

---@param version string "opshost 0.1.0 (3c887c4)"
---@param name string
---@param text string
---@return boolean has_all
return function(version, name, text)
  local declarations, lines = native.internal("source/declarations").load(), {}
  for _, part in ipairs(with_modules({ file = name, text = text }, declarations)) do
    local chunk, problem = native.load(part.text, part.file == "-" and "=stdin" or "@" .. part.file)
    if not chunk then error(native.new_error("script.syntax", problem), 0) end
    for _, finding in ipairs(findings(part.text, part.file, declarations, name)) do
      if finding.is_missing then lines[#lines + 1] = finding.line end
    end
  end
  native.write(#lines == 0 and ("%s has every name that was found in %s\n"):format(version, name)
    or ("%s lacks what %s uses:\n  %s\nA newer opshost may have it, if the name is not misspelt.\n")
      :format(version, name, table.concat(lines, "\n  ")))
  return #lines == 0
end
