-- Ensure:copy: a file equals a file of this machine.
local native = ...

local content = native.internal("ensure/content")
local source = native.internal("ensure/source")
local step = native.internal("ensure/step")

---@param target ensure.Target
---@param from string
---@param path string
---@param options table
---@return table
return function(target, from, path, options)
  return step(target, "copy " .. path, options, content.goal(target, path, options, function()
    local file = source.open(from)
    return { type = "file", source = file, content = file.content, detail = file.sha256,
      args = { "source=" .. file.sha256 } }
  end))
end
