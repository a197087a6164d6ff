-- Ensure:directory: a directory exists, with these attributes.
local native = ...

local path_goal = native.internal("ensure/paths/path")
local scripts = native.internal("ensure/paths/path_scripts")
local states = native.internal("ensure/paths/states")
local step = native.internal("ensure/step")

---@param target ensure.Target
---@param path string
---@param options table
---@return table
return function(target, path, options)
  return step(target, "directory " .. path, options, path_goal(target, path, options, {
    what = "set up the directory " .. path, script = scripts.DIRECTORY, follow = true,
    want = function(state, refuse)
      if state.type == "absent" then return { type = "directory", holds = "empty", is_new = true } end
      if state.type ~= "directory" then refuse("it is " .. states.text(state) .. "; remove it with `absent` first") end
      return { type = "directory", holds = state.holds, is_new = state.is_new, unmodelled = state.unmodelled }
    end }))
end
