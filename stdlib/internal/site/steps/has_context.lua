-- Whether a function has `ctx` or a handle of ready steps from the code around it, under any name.
local native = ...

local Evaluation = native.internal("source/evaluation")
local text = native.internal("front/text")
local values = native.internal("source/values")

--- The variable of `a.b.c`; nil: the expression is something else.
---@param node source.Node
---@return string?
local function root_of(node)
  if node.kind == "index" and node.key.kind == "constant" then return root_of(node.object) end
  return node.kind == "name" and node.name or nil
end

--- Collects the variables that a function mentions, and their fields with literal names.
---@param node source.Node  or a list of them
---@param paths source.Node[]
---@return source.Node[] paths
local function collect(node, paths)
  if root_of(node) then return text.append(paths, { node }) end
  for key, part in next, node do
    if type(part) == "table" and key ~= "file" then collect(part, paths) end
  end
  return paths
end

---@type table<source.Node, source.Node[]?>
local mentions = {}

---@param reader site.StepReader
---@param first source.Value  a function
---@return boolean
return function(reader, first)
  local visited = {}
  local function leads_on(fn)
    if fn.has_context ~= nil or visited[fn] then return fn.has_context == true end
    visited[fn], mentions[fn.node] = true, mentions[fn.node] or collect(fn.node, {})
    fn.has_context = text.any(mentions[fn.node] or {}, function(path)
      local variable = Evaluation.variable(fn.scope, root_of(path) --[[@as string]])
      if not variable or variable.load or variable.name == "..." then return false end
      return reader.may_make_steps { variable.value }
        or text.any(values.only(reader:value(path, fn.scope), "function"), leads_on)
    end) or nil
    return fn.has_context == true
  end
  if leads_on(first) then return true end
  -- Functions may call each other, so a "no" is certain only now.
  for fn in next, visited do fn.has_context = false end
  return false
end
