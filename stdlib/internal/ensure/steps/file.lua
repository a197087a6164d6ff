-- Ensure:file: a file has this content.
local native = ...

local content = native.internal("ensure/content/content")
local step = native.internal("ensure/step")

---@param target ensure.Target
---@param path string
---@param text any
---@param options table
---@return table
return function(target, path, text, options)
  return step(target, "file " .. path, options, content.goal(target, path, options, function()
    return content.of(content.reveal(text))
  end))
end
