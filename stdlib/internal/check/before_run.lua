-- The check before every run and plan. A mistake ends the run now, unless the script may catch its error.
local native = ...

local Declarations = native.internal("source/declarations")
local findings = native.internal("check/findings")

---@param source string
---@param file string
---@return { message: string, at: string }?
return function(source, file)
  -- Loading all modules is slow, and only needed to confirm findings and to suggest names.
  if not findings(source, file, Declarations.load(native.internal("source/tokens").required(source)))[1] then return end
  local mistakes, at, may_catch = {}, nil, source:find("pcall", 1, true)
  for _, finding in ipairs(findings(source, file, Declarations.load())) do
    if finding.is_mistake and not (may_catch and finding.may_be_caught) then
      mistakes[#mistakes + 1], at = at and finding.line or finding.text, at or finding.position
    else
      native.warn(finding.line)
    end
  end
  return at and { message = table.concat(mistakes, "\n  "), at = at }
end
