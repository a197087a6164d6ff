-- Checks the names and descriptions of all declarations. The binary embeds this file for `opshost types --lint`.
local native = ...

local text = native.internal("front/text")
local types = native.internal("help/types")

local KEYWORDS = text.words([[and break do else elseif end false for function goto if in local nil not or repeat return
  then true until while]])

---@class tools.Lint  the list of its findings
---@field catalog help.Catalog
---@field module string  the module and the declaration that it checks
---@field where string
local Lint = {}
Lint.__index = Lint

---@param name string
---@return boolean
local function is_snake_case(name) return name:find("^%l[%l%d_]*$") ~= nil and not (name .. "_"):find("__") end

---@param list table[]
---@param field string
---@return string[]
local function column(list, field) return text.map(list, function(element) return element[field] end) end

---@param holds any
---@param finding string  a format
---@param ... string
function Lint:demand(holds, finding, ...)
  if not holds then table.insert(self, self.where .. ": " .. finding:format(...)) end
end

---@param doc string?
---@param what string
function Lint:no_full_stop(doc, what)
  self:demand(not doc or not doc:find("%.$") or doc:find("%.%.%.$"), "%s ends with a full stop", what)
end

---@param doc string?
---@param what string
function Lint:doc(doc, what)
  self:demand(doc, "it has no %s", what)
  self:no_full_stop(doc, "its " .. what)
end

---@param kind string
---@param names string[]
function Lint:unique(kind, names)
  local counts = {}
  for _, name in ipairs(names) do
    counts[name] = (counts[name] or 0) + 1
    self:demand(counts[name] ~= 2, '%s "%s" is declared twice', kind, name)
  end
end

---@param kind string
---@param name string
---@param siblings string[]
---@param position string?  see help/vocabulary.lua; default: the kind
function Lint:synonyms(kind, name, siblings, position)
  for _, rule in ipairs(native.internal("help/vocabulary")) do
    local at = ("_" .. name .. "_"):find("_" .. rule[1] .. "_", 1, true)
    local is_banned = (name == rule[1] or rule.match == "first" and at == 1 or rule.match == "any" and at)
      and rule[3]:find(position or kind) and (rule.module or self.module) == self.module
      and (not rule.beside or text.map(siblings, function(sibling) return text.find(rule.beside, sibling) end)[1])
    self:demand(not is_banned, '%s "%s": say %s', kind, name, rule[2])
  end
end

---@param kind string
---@param name string
function Lint:name(kind, name)
  self:demand(is_snake_case(name), '%s "%s" is not snake_case', kind, name)
  self:demand(not text.find(KEYWORDS, name), '%s "%s" is a keyword of Lua', kind, name)
end

---@param type table
function Lint:choices(type)
  self:demand(type.kind ~= "enumeration" or #type.choices > 0, "a choice of nothing")
  -- An empty text is nil in the declarations.
  for i = 1, table.maxn(type.choices) do
    self:demand(type.choices[i], "a choice has no name")
    self:synonyms("choice", type.choices[i] or "", type.choices)
  end
  self:unique("choice", type.choices)
end

---@param kind "parameter"|"field"
---@param members table[]
---@param position string
function Lint:members(kind, members, position)
  local names = column(members, "name")
  for _, member in ipairs(members) do
    local name, type = member.name, types.required(member.type)
    self:name(kind, name)
    self:synonyms(kind, name, names, position)
    if types.is_inline_choice(type) then self:choices(type) end
    local is_time = ("_" .. name):find("_timeout$") or name == "grace" or name == "every"
    if is_time and (position == "parameter" or position == "option") then
      self:demand(type.kind == "duration", '%s "%s" is a duration, not %s', kind, name, member.type.name)
    end
    self:demand(member.doc or kind == "parameter" and types.doc(nil, type), '%s "%s" has no doc', kind, name)
    self:no_full_stop(member.doc, ('the doc of %s "%s"'):format(kind, name))
  end
  self:unique(kind, names)
end

---@param fn table
function Lint:waiting(fn)
  local is_bounded = fn.timeout or types.option(fn, "timeout") or text.map(fn.params, function(param)
    return text.find({ "duration", "callback", "function" }, types.required(param.type).kind)
  end)[1]
  self:demand(not fn.waits or is_bounded, "it waits without a timeout: nothing waits for ever")
  if not text.starts(fn.name, "wait_") then return end
  self:demand(fn.effect == "observe", "a wait only observes")
  self:demand(fn.waits, "a wait waits")
  self:demand(types.result(fn), "a wait returns the observed state")
  self:demand(types.option(fn, "timeout"), "a wait takes `timeout`")
  self:demand(types.option(fn, "every"), "a wait takes `every`")
  self:demand(text.find(fn.raises, "wait.timeout"), "a wait raises wait.timeout")
end

---@param fn table
function Lint:callable(fn)
  self.where = fn.qualified
  self:name("function", fn.name)
  self:synonyms("function", fn.name, {})
  self:doc(fn.doc, "doc")
  self:no_full_stop(fn.result_doc, "the result's doc")
  self:members("parameter", fn.params, "parameter")
  for _, code in ipairs(fn.raises) do
    self:demand(self.catalog.error[code], "raises %s, which no module declares", code)
  end
  local result = fn.result or {}
  local is_answer = result.kind == "boolean" or result.kind == "optional"
  if fn.effect ~= "observe" then
    self:demand(not is_answer, "a change never returns %s: raise an error if it fails, return the new state",
      result.name)
    self:demand(fn.touches or fn.owner, "a change says what it touches")
  end
  self:demand(not text.starts(fn.name, "find_") or result.kind == "optional",
    "find_* returns an optional: nil where there is none")
  self:demand(fn.name ~= "exists" or is_answer, "exists returns a boolean, or an optional")
  self:waiting(fn)
end

---@param type table
function Lint:type(type)
  self.where = self.module .. "." .. type.name
  self:demand(type.name:find("^%u%w*$"), "a type's name is CamelCase")
  self:doc(type.doc, "doc")
  self:members("field", type.fields,
    self.catalog.is_argument[type] and "option" or text.find(self.catalog.errors, type, "detail") and "detail"
    or "answer")
  self:choices(type)
end

---@param failure table
function Lint:error(failure)
  self.where = "error " .. failure.code
  for part in (failure.code .. "."):gmatch("(.-)%.") do
    self:demand(is_snake_case(part), "a code is snake_case parts joined by points")
    self:synonyms("code", part, {})
  end
  self:doc(failure.meaning, "meaning")
  self:doc(failure.advice, "advice")
  self:demand(not failure.detail or failure.detail.kind == "record", "its detail is a record")
  self:demand(self.catalog.error[failure.code] == failure, "it is declared twice")
end

---@param catalog help.Catalog
---@return string[]
return function(catalog)
  local lint = setmetatable({ catalog = catalog }, Lint)
  for _, module in ipairs(catalog.modules) do
    lint.module, lint.where = module.name, module.name
    lint:doc(module.summary, "summary")
    for part in (module.name .. "."):gmatch("(.-)%.") do
      lint:demand(is_snake_case(part), "a module's name is snake_case")
    end
    lint:unique("function", column(module.callables, "qualified"))
    lint:unique("type", column(module.named_types, "name"))
    for _, fn in ipairs(module.callables) do lint:callable(fn) end
    for _, type in ipairs(module.named_types) do lint:type(type) end
    for _, failure in ipairs(module.errors) do lint:error(failure) end
  end
  return text.append({}, lint)
end
