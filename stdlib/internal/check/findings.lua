-- Static analysis of one file: misspelt modules, functions, options and globals.
--
-- It reports a mistake only if it is certain. It ignores names that it cannot follow (a parameter, a variable assigned
-- twice, a computed key) and all globals of a file that changes its environment. A file with a syntax error gets no
-- findings: the loader reports the error.
local native = ...

local Scope = native.internal("check/scope")
local parse = native.internal("check/parser")
local tokens = native.internal("source/tokens")

---@class check.Finding
---@field text string
---@field at integer?
---@field position string? "file:3:12"
---@field line string? the position and the text, as it is printed
---@field is_mistake boolean? false: only a suspicion
---@field is_missing boolean? no declaration has the name; a newer opshost may have it
---@field is_about_order boolean? it is from change_order.lua
---@field is_lost_variable boolean? a step sets a variable for other code
---@field may_be_caught boolean? it is in a function that is passed to pcall or to a function of the script
---@field module string? the unknown module
---@field field string? the finding is dropped if the script assigns such a field anywhere
---@field via check.Origin? it is dropped if this variable is assigned again

--- The names that a script may use.
---@class check.Known
---@field declarations source.Declarations
---@field folders string[] searched for modules, before the script folders
---@field globals table<string, source.Meaning?>
---@field global_names string[]
---@field removed { name: string, instead: string }[]

local facts, globals, global_names = native.program_facts(), {}, {}
if native.unsafe_lua then
  for _, removed in ipairs(facts.removed) do
    if not removed.name:find(".", 1, true) then table.insert(facts.globals, removed) end
  end
  facts.removed = {}
end
for i, global in ipairs(facts.globals) do
  -- No list has the fields of the unrestricted libraries, so they are not checked.
  if native.unsafe_lua then global.fields = {} end
  globals[global.name], global_names[i] = { global = global }, global.name
end

---@param file string
---@return string
local function folder_of(file) return file:match("^.*/") or "." end

---@param source string
---@return function? extend
local function unstable_values(source)
  for _, name in ipairs { "os.date", "os.time", "os.clock", ".now", "math.random" } do
    if source:find(name, 1, true) then return native.internal("check/unstable_values") end
  end
end

--- A parser takes one extension, so this reads the source a second time.
---@param source string
---@param scope check.Scope of the first reading
local function add_change_order(source, scope)
  local second = Scope.new(scope.known)
  parse(source, second, native.internal("check/change_order"))
  for _, finding in ipairs(second.suspicions) do
    if finding.is_about_order then table.insert(scope.suspicions, finding) end
  end
end

--- Reads the source again with an extension that adds its findings to the scope of the first reading.
---@param extension fun(parser: check.Parser, findings: check.Scope)
---@param source string
---@param scope check.Scope
local function read_with(extension, source, scope)
  parse(source, Scope.new(scope.known), function(parser) extension(parser, scope) end)
end

---@param source string
---@param file string its name in messages; modules are also searched beside it
---@param declarations source.Declarations
---@param script string? the file that requires it; modules are searched beside that too
---@param has_private_variables boolean? also find the variables that a colleague's rollback would lack
---@return check.Finding[] findings in source order
return function(source, file, declarations, script, has_private_variables)
  local scope = Scope.new { declarations = declarations, folders = { folder_of(file), script and folder_of(script) },
    globals = globals, global_names = global_names, removed = facts.removed }
  if not parse(source, scope, unstable_values(source)) then return {} end
  if source:find(":during", 1, true) or source:find(":cleanup", 1, true) then add_change_order(source, scope) end
  local has_context = scope.defines_procedure or source:find("ctx:", 1, true)
  if has_context or source:find("require", 1, true) then
    read_with(native.internal("check/computed_values"), source, scope)
  end
  if source:find("mysql", 1, true) and source:find("[\"']%-?%d+[\"']") then
    read_with(native.internal("check/row_values"), source, scope)
  end
  scope.has_private_variables = has_private_variables
  if has_context then read_with(native.internal("check/step_functions"), source, scope) end
  if scope.defines_procedure and scope.sources[1] then native.internal("check/sources")(scope, source, file) end
  local findings, locate = scope:verdict(), tokens.locator(source)
  for _, finding in ipairs(findings) do
    finding.position = ("%s:%d:%d"):format(file, locate(finding.at))
    finding.line = finding.position .. (finding.is_mistake and ": " or ": perhaps a mistake: ") .. finding.text
  end
  return findings
end
