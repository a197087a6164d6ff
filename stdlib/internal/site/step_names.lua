-- Reads the names of a library procedure's steps from its source, and from the functions that it refers to. Computed
-- parts become *. A comment `-- Step names: one; another` above a step replaces what its expression gives.
-- A comment `-- A rollback needs its value.` directly above a step makes it refuse a `run` hook.
local native = ...

local names = native.internal("names")
local registry = native.internal("library/registry")
local text = native.internal("front/text")

---@alias site.Token { kind: string, text: string, at: integer }

--- A top-level function, or the rest of a file.
---@class site.Unit
---@field tokens site.Token[]
---@field module site.Module
---@field is_visited boolean?
---@field name_parameter integer? the parameter that becomes the name of a step
---@field traits site.StepTraits? of that step

---@class site.StepTraits
---@field kind "check"|"manual task"|nil
---@field has_undo boolean?
---@field undo_takes_value boolean? its own undo needs its value
---@field rollback_needs_value boolean? the undo of another step needs it

---@class site.Module
---@field script { text: string, file: string }
---@field units table<string, site.Unit?> "" is the rest; "f" a local function or value; ".f" a function of the module
---@field aliases table<string, string?> variable -> the module that it holds

---@class site.StepSearch
---@field modules table<string, site.Module[]?>
---@field traits table<string, site.StepTraits> by pattern
---@field patterns string[] in the order in which they were found
---@field follows_calls boolean visits only what is certainly called, which gives the order but misses methods
---@field unreadable string[] positions of steps with unknown names
---@field possible string[] patterns of further names that steps may have; "*" if they may have any name
---@field sections string[] patterns such as "section 3.5"
---@field texts string[] the strings in the visited code
---@field has_helper boolean? a function passes its parameter on as the name of a step
local Search = {}
Search.__index = Search

--- The default names of ready steps.
local READY_STEPS = "absent *;archive *;block *;container *;copy *;directory *;download *;file *;group *;line *;link *;"
  .. "manifests *;package *;rebooted*;service *;setting *;sysctl *;template *;tree *;user *;* stopped*"
local MAKES_STEP = { step = true, manual = true, handler = true }
local DEPTH = { ["("] = 1, ["{"] = 1, ["["] = 1, [")"] = -1, ["}"] = -1, ["]"] = -1 }

--- The text of a token that is not a string.
---@param token site.Token?
---@return string
local function code(token) return token and token.kind ~= "string" and token.text or "" end

--- Splits at a symbol outside of brackets, up to the first closing bracket without an opening one.
---@param tokens site.Token[]
---@param from integer
---@param separator string
---@return site.Token[][]
local function split(tokens, from, separator)
  local parts, depth = { {} }, 0
  for i = from, #tokens do
    depth = depth + (DEPTH[code(tokens[i])] or 0)
    if depth < 0 then break end
    if depth == 0 and code(tokens[i]) == separator then
      parts[#parts + 1] = {}
    else
      table.insert(parts[#parts], tokens[i])
    end
  end
  return parts
end

--- The patterns of the texts that an expression can give.
---@param expression site.Token[]
---@return string[]
local function patterns_of(expression)
  local patterns = {}
  for index, alternative in ipairs(split(expression, 1, "or")) do
    local pattern = ""
    for _, part in ipairs(split(table.remove(split(alternative, 1, "and")), 1, "..")) do
      local is_format = code(part[1]) == "(" and code(part[3]) == ")" and code(part[5]) == "format"
      pattern = pattern .. (#part == 1 and part[1].kind == "string" and part[1].text
        or is_format and part[2].text:gsub("%%[%d.]*%a", "*") or "*")
    end
    patterns[index] = pattern:gsub("%*+", "*")
  end
  return patterns
end

--- The unit that a line begins, if it would otherwise be part of the rest; false: it only requires modules.
---@param module site.Module
---@param line string
---@return string|false
local function finer_key(module, line)
  local variables, values = line:match("^local ([%w_, ]+) = (.*require.*)")
  if not variables then return line:match("^function [%w_]+(%.[%w_]+)%(") or line:match("^local ([%w_]+) = .") or "" end
  local next_value = values:gmatch("[^,]+")
  for variable in variables:gmatch("[%w_]+") do module.aliases[variable] = (next_value() or ""):match('"(.*)"$') end
  return false
end

--- The source without undos, and without the blocks that leave a function early, whose steps are not on its main path.
---@param source string
---@return string
local function main_path(source)
  source = source:gsub("\n  local function undo%(%)\n.-\n  end%f[\n]", "")
  return (source:gsub("\n  if [^\n]* then\n.-\n  end%f[\n]", function(block)
    return block:find("\n    return[^\n]*\n  end$") and not block:find("\n  else") and "" or nil
  end))
end

---@param arguments site.Token[][] of the call that makes a step
---@param method string
---@return site.StepTraits
local function traits_of(arguments, method)
  local traits = { kind = method == "wait" and "check" or method == "manual" and "manual task" or nil }
  for _, field in ipairs(split(arguments[2] or {}, 2, ",")) do
    if code(field[1]) == "undo" then
      traits.has_undo = true
      traits.undo_takes_value = code(field[3]) == "function" and code(field[5]) ~= ")" and code(field[5]) ~= "_" or nil
    end
    if code(field[1]) == "run" and code(field[6]) == "end" then traits.kind = "check" end
  end
  return traits
end

---@param script { text: string, file: string }
---@param follows_calls boolean
---@return site.Module
local function read_module(script, follows_calls)
  if follows_calls then script = { text = main_path(script.text), file = script.file } end
  local module = { script = script, units = {}, aliases = {} }
  local key
  for _, token in ipairs((native.internal("source/tokens").list(script.text))) do
    if (token.at == 1 or script.text:byte(token.at - 1) == 10) and token.text ~= "end" then
      local line = script.text:match("[^\r\n]*", token.at)
      local alias, required = line:match('^local ([%w_]+) = require "([^"]+)"$')
      if alias then module.aliases[alias] = required end
      key = not alias and (line:match("^local function ([%w_]+)") or line:match("^function M(%.[%w_]+)%(") or "")
      if follows_calls and key == "" then key = finer_key(module, line) end
    end
    if key ~= false then
      module.units[key or ""] = module.units[key or ""] or { tokens = {}, module = module }
      table.insert(module.units[key or ""].tokens, token)
    end
  end
  return module
end

--- The module, and the original too if it is a copy: a copy may wrap it.
---@param name string
---@return site.Module[]
function Search:versions(name)
  if self.modules[name] then return self.modules[name] end
  local is_file = name:find("^/")
  local script = is_file and { text = native.text_if_exists(name) or "", file = name } or native.find_script(name)
  local original = script and not is_file and not script.is_built_in and registry.is_copy(name, script.file)
    and registry.original(name)
  local forwarded = script and script.is_built_in and script.text:match('\nreturn require "([^"]+)"')
  local versions = forwarded and self:versions(forwarded)
    or { script and read_module(script, self.follows_calls), original and read_module(original, self.follows_calls)
      or nil }
  if name == "ops.ensure" then
    table.insert(self.unreadable, "ready steps")
    for kind in READY_STEPS:gmatch("[^;]+") do table.insert(self.possible, kind) end
  elseif not script and not text.find(native.own_modules(), name) or is_file and script.text == "" then
    table.insert(self.possible, "*")
  end
  self.modules[name] = versions
  return versions
end

--- Visits one function of a module, or all of them.
---@param name string
---@param key string?
---@return site.Unit?
function Search:visit_module(name, key)
  local found
  for _, module in ipairs(self:versions(name)) do
    local keys = self.follows_calls and { key or "" } or key and { "", key } or names.sorted(module.units)
    for _, each in ipairs(keys) do self:visit(module.units[each]) end
    found = found or module.units[key]
  end
  return found
end

--- Steps of several kinds may have one name.
---@param pattern string
---@param traits site.StepTraits
function Search:note(pattern, traits)
  if not self.traits[pattern] then table.insert(self.patterns, pattern) end
  local known = self.traits[pattern] or traits
  self.traits[pattern] = { kind = known.kind == traits.kind and traits.kind or nil,
    has_undo = known.has_undo or traits.has_undo, undo_takes_value = known.undo_takes_value or traits.undo_takes_value,
    rollback_needs_value = known.rollback_needs_value or traits.rollback_needs_value }
end

---@param unit site.Unit
---@param expression site.Token[]?
---@param traits site.StepTraits
function Search:add(unit, expression, traits)
  if not expression or not expression[1] then return end
  local script = unit.module.script
  local before = script.text:sub(1, expression[1].at)
  if before:sub(-200):find("%-%- A rollback needs its value%.\r?\n[^\n]*$") then traits.rollback_needs_value = true end
  local listed, rest = before:match("^.*%-%- Step names: (.*)\n([^\n]*)$")
  listed = rest and listed:gsub("\r", ""):gsub("\n%s*%-%-", "")
  if listed and not listed:find("\n") then
    for pattern in listed:gmatch("%s*([^;]+)") do self:note(pattern, traits) end
    return
  end
  local header = script.text:match("^[%w_. ]*function [%w_.]+(%b())", unit.tokens[1].at) or ""
  local position = #expression == 1 and expression[1].kind == "name"
    and header:find("[( ]" .. expression[1].text .. "[,)]")
  if position then
    unit.name_parameter = select(2, header:sub(1, position):gsub(",", "")) + 1
    unit.traits, self.has_helper = traits, true
    return
  end
  for _, pattern in ipairs(patterns_of(expression)) do
    if pattern ~= "*" then
      self:note(pattern, traits)
    else
      table.insert(self.unreadable, script.file .. ":" .. select(2, before:gsub("\n", "")) + 1)
      table.insert(self.possible, "*")
    end
  end
end

---@param expression site.Token[] the first argument of ctx:call
function Search:visit_called(expression)
  for _, pattern in ipairs(patterns_of(expression)) do
    self:visit_module(pattern)
    local scripts = pattern:find("*", 1, true) and native.script_listings(native.searched_folders(true)) or {}
    for _, script in ipairs(scripts) do
      if names.matches(pattern, script.name) then self:visit_module(script.name) end
    end
  end
end

--- Follows the variable at `index`.
---@param unit site.Unit
---@param index integer
function Search:follow(unit, index)
  local tokens, module = unit.tokens, unit.module
  local name, field = tokens[index].text, code(tokens[index + 1]) == "." and "." .. code(tokens[index + 2]) or nil
  if name == "require" then
    local required = tokens[index + (code(tokens[index + 1]) == "(" and 2 or 1)]
    local is_literal = required and required.kind == "string"
    if is_literal then self:visit_module(required.text) end
    if not is_literal or code(tokens[index + 3]) == ".." then table.insert(self.possible, "*") end
    return
  end
  local is_own = name == "M" or self.follows_calls and module.units[name] and module.units[field]
  local called = module.units[is_own and field or name]
  self:visit(called)
  if module.aliases[name] then called = self:visit_module(module.aliases[name], field) end
  local bracket = index + (field and 3 or 1)
  if called and called.name_parameter and code(tokens[bracket]) == "(" then
    self:add(unit, split(tokens, bracket + 1, ",")[called.name_parameter], called.traits)
  end
end

---@param unit site.Unit?
function Search:visit(unit)
  if not unit or unit.is_visited then return end
  unit.is_visited = true
  local tokens = unit.tokens
  for index, token in ipairs(tokens) do
    local before = code(tokens[index - 1])
    local is_wait = token.text == "wait" and code(tokens[index - 2]) == "ctx"
    if token.kind == "string" then table.insert(self.texts, token.text) end
    -- ensure.define makes ready steps of a new kind.
    if code(token) == "define" and index > 3 and (tokens[index - 3].text .. tokens[index - 2].text):find("ensure") then
      table.insert(self.possible, "*")
    end
    local is_field = code(tokens[index + 1]) == "=" and (before == "{" or before == "," or before == ".")
    if is_field and (code(token) == "key" or code(token) == "name") then
      local value = before ~= "." and split(tokens, index + 2, ",")[1]
      text.append(self.possible, value and value[1] and patterns_of(value) or { "*" })
    end
    if before == ":" and (MAKES_STEP[token.text] or is_wait) then
      local arguments = split(tokens, index + 2, ",")
      self:add(unit, arguments[1], traits_of(arguments, token.text))
    elseif before == ":" and token.text == "section" then
      local ids = patterns_of(split(tokens, index + 2, ",")[1])
      text.append(self.sections, text.map(ids, function(id) return "section " .. id end))
    elseif before == ":" and token.text == "call" then
      self:visit_called(split(tokens, index + 2, ",")[1])
    elseif token.kind == "name" and before ~= "." and before ~= ":" then
      self:follow(unit, index)
    end
  end
end

---@param procedure string
---@param follows_calls boolean
---@return site.StepSearch
local function search_in(procedure, follows_calls)
  local search = { modules = {}, patterns = {}, traits = {}, unreadable = {}, possible = {}, texts = {},
    sections = {}, follows_calls = follows_calls }
  setmetatable(search, Search):visit_module(procedure)
  return search
end

---@param procedure string a module name or an absolute path
---@param in_order boolean? as the source calls them, instead of alphabetical
---@return string[] patterns
---@return string[] unreadable where there are steps that the patterns may lack
---@return table<string, site.StepTraits> traits
---@return site.StepSearch
return function(procedure, in_order)
  local all = search_in(procedure, false)
  if not in_order then return names.sorted(all.traits), all.unreadable, all.traits, all end
  local ordered = search_in(procedure, true)
  for _, pattern in ipairs(all.patterns) do ordered:note(pattern, all.traits[pattern]) end
  return ordered.patterns, all.unreadable, ordered.traits, all
end
