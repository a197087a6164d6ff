-- Ensure:copy: a file equals a file of this machine.
local native = ...

local content = native.internal("ensure/content/content")
local source_step = native.internal("ensure/content/source_step")

---@param target ensure.Target
---@param from string
---@param path string
---@param options table
---@return table
return function(target, from, path, options)
  local step, open = source_step(from)
  return step(target, "copy " .. path, options, content.goal(target, path, options, function()
    local file = open()
    return { type = "file", source = file, content = file.content, detail = file.sha256,
      args = { "source=" .. file.sha256 } }
  end))
end
