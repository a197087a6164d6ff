-- Warns of step hooks that do less than their author expects. A plan knows more, and warns when it reaches the step.
local native = ...

local file = native.internal("site/file")
local text = native.internal("front/text")

--- Whether a `replace` certainly has steps without an undo, and never calls the original.
---@param replace function
---@return boolean
local function lacks_undo(replace)
  local source = native.internal("journal/source_text").of { replace } or ""
  local tokens = native.internal("source/tokens").list(source)
  local uses = {}
  for _, token in ipairs(tokens) do
    if token.kind == "name" then uses[token.text] = (uses[token.text] or 0) + 1 end
  end
  local original = source:match("function[^(]*%([^,)]*,[^,)]*,%s*([%w_]+)")
  return source:find(":step%f[%W]") ~= nil and not uses.undo and (uses[original] or 0) < 2
end

---@param match site.StepMatch
return function(match)
  if not match.hooks.replace or not lacks_undo(match.hooks.replace) then return end
  for _, pattern in ipairs(match.patterns) do
    local has_undo = text.any(match.steps[pattern] or {}, function(step) return step.has_undo end)
    if has_undo then file.warn_of_lost_undo(pattern) end
  end
end
