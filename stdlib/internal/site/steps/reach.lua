-- What a function can reach, by the names in its source. The reader spends little effort on those that reach nothing.
local native = ...

local Evaluation = native.internal("source/evaluation")
local methods = native.internal("site/steps/methods")
local text = native.internal("front/text")
local values = native.internal("source/values")

local reach = {}

--- What a function mentions, with the functions inside it.
---@class site.Mentions
---@field paths source.Node[]  variables, and their fields with literal names
---@field calls { callee: source.Node, method: string? }[]
---@field declared table<string, "function"|"value"?>  its own variables

--- These call their first argument.
local CATCHES = { pcall = true, xpcall = true, try = true }

--- The variable of `a.b.c`; nil: the expression is something else.
---@param node source.Node
---@return string?
local function root_of(node)
  if node.kind == "index" and node.key.kind == "constant" then return root_of(node.object) end
  return node.kind == "name" and node.name or nil
end

---@param node source.Node  or a list of them
---@param found site.Mentions
local function collect(node, found)
  if root_of(node) then
    table.insert(found.paths, node)
    return
  end
  for _, name in ipairs(node.names or node.parameters or {}) do found.declared[name] = "value" end
  if node.kind == "function" and node.name then found.declared[node.name] = found.declared[node.name] or "function" end
  if node.kind == "call" and node.callee then
    table.insert(found.calls, { callee = node.callee, method = node.method })
    local name = node.callee.name or node.callee.key and node.callee.key.value
    if CATCHES[name] and node.arguments[1] then table.insert(found.calls, { callee = node.arguments[1] }) end
  end
  for key, part in next, node do
    if type(part) == "table" and key ~= "file" then collect(part, found) end
  end
end

---@type table<source.Node, site.Mentions?>
local known_mentions = {}

---@param fn source.Value
---@return site.Mentions
local function mentions_of(fn)
  if not known_mentions[fn.node] then
    known_mentions[fn.node] = { paths = {}, calls = {}, declared = {} }
    collect(fn.node, known_mentions[fn.node])
  end
  return known_mentions[fn.node] --[[@as site.Mentions]]
end

--- Whether `test` holds for a function, or for one that `test` hands on. The functions remember it in a field.
---@param first source.Value
---@param field string
---@param test fun(fn: source.Value, leads_on: fun(other: source.Value): boolean): boolean
---@return boolean
local function search(first, field, test)
  if first[field] ~= nil then return first[field] end
  local visited = {}
  local function leads_on(fn)
    if fn[field] ~= nil or visited[fn] then return fn[field] == true end
    visited[fn] = true
    fn[field] = test(fn, leads_on) or nil
    return fn[field] == true
  end
  if leads_on(first) then return true end
  -- Functions may call each other, so a "no" is certain only now.
  for fn in next, visited do fn[field] = false end
  return false
end

--- Whether a function has `ctx` or a handle of ready steps from the code around it, under any name.
---@param reader site.StepReader
---@param first source.Value
---@return boolean
function reach.has_context(reader, first)
  return search(first, "has_context", function(fn, leads_on)
    return text.any(mentions_of(fn).paths, function(path)
      local variable = Evaluation.variable(fn.scope, root_of(path) --[[@as string]])
      if not variable or variable.load or variable.name == "..." then return false end
      return reader.may_make_steps { variable.value }
        or text.any(values.only(reader:value(path, fn.scope), "function"), leads_on)
    end)
  end)
end

--- Whether a function may send a command. So may each call that its source does not explain.
---@param reader site.StepReader
---@param first source.Value
---@return boolean
function reach.may_send(reader, first)
  local commands = native.internal("site/steps/commands")
  return search(first, "may_send", function(fn, leads_on)
    local mentions = mentions_of(fn)
    local function outer_value(node)
      local root = root_of(node)
      return root and not mentions.declared[root] and reader:value(node, fn.scope) or values.unknown()
    end
    -- The object is not known, so this may be any function in a field of that name.
    local function field_sends(name, is_method)
      local effect = commands.method_changes(name)
      local defined = text.map(reader.functions_by_field[name] or {}, function(one)
        -- `line:find()` is not the `find` of a module.
        return not (is_method and string[name] and one.node.parameters[1] ~= "self") and one
      end)
      if effect or methods["Context." .. name] or methods["Ensure." .. name] then return true end
      if not defined[1] then return not is_method or effect == nil end
      return text.any(defined, leads_on)
    end
    local function call_sends(call)
      local callee = call.callee
      if call.method then return field_sends(call.method, true) end
      if callee.name and callee.file.assigned[callee.name] then return true end
      if callee.kind == "function" or mentions.declared[callee.name] == "function" then return false end
      local kind = values.kind(outer_value(callee))
      if kind == "function" or kind == "native" then return false end
      return not (callee.key and type(callee.key.value) == "string") or field_sends(callee.key.value, false)
    end
    -- A function that it only passes on counts as called.
    local function path_sends(path)
      return text.any(values.alternatives(outer_value(path)), function(one)
        if values.kind(one) == "function" then return leads_on(one) end
        return values.kind(one) == "native"
          and (one.run ~= nil or one.name == "require" or commands.function_changes(one.name))
      end)
    end
    return text.any(mentions.calls, call_sends) or text.any(mentions.paths, path_sends)
  end)
end

return reach
