-- Ensure:absent: a path does not exist. What was there is moved to the backup.
local native = ...

local path_goal = native.internal("ensure/paths/path")
local scripts = native.internal("ensure/paths/path_scripts")
local step = native.internal("ensure/step")

---@param target ensure.Target
---@param path string
---@param options table
---@return table
return function(target, path, options)
  return step(target, "absent " .. path, options, path_goal(target, path, options, {
    what = "remove " .. path .. (options.recursive and " with everything in it" or ""), script = scripts.ABSENT,
    limit = native.internal("ensure/paths/states").SMALL,
    want = function(state, refuse)
      if state.type == "special" then refuse("it is a device, socket or pipe, which a rollback cannot restore") end
      if state.type == "directory" and state.holds ~= "empty" and not options.recursive then
        refuse("the directory is not empty; `recursive = true` removes it with its content")
      end
      return { type = "absent" }
    end }))
end
