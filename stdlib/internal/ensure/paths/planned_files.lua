-- ops.ensure.planned_files: the part of a plan's model that a user's own step may read.
local native = ...

local model = native.internal("ensure/model")
local probe = native.internal("ensure/paths/probe")

---@param target ensure.Target
---@param directory string
---@return table<string, any>
return function(target, directory)
  local files, paths = {}, model.of(target).paths
  if not next(paths) then return files end
  local prefix = probe.path(target, directory, { follow = true, timeout = 60 }).path:gsub("/?$", "/", 1)
  for path, state in pairs(paths) do
    if path:sub(1, #prefix) == prefix and state.type ~= "directory" then
      local text = state.type == "file" and state.content or false
      if text and state.is_secret then text = native.globals.require("ops.secret").hide(text) end
      files[path:sub(#prefix + 1)] = text
    end
  end
  return files
end
