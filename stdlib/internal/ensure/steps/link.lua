-- Ensure:link: a symbolic link has this target.
local native = ...

local path_goal = native.internal("ensure/paths/path")
local scripts = native.internal("ensure/paths/path_scripts")
local states = native.internal("ensure/paths/states")
local step = native.internal("ensure/step")

---@param target ensure.Target
---@param path string
---@param to string
---@param options table
---@return table
return function(target, path, to, options)
  if not to:find("^%C+$") then
    target:fail("usage.argument", "link " .. path, "the target is empty or has a control character")
  end
  return step(target, "link " .. path, options, path_goal(target, path, options, {
    what = ("link %s to %s"):format(path, to), script = scripts.LINK,
    want = function(state, refuse)
      if state.type == "file" and not options.replace then
        refuse("it is " .. states.text(state) .. "; `replace = true` replaces it, and keeps it in the backup")
      elseif state.type ~= "link" and state.type ~= "absent" and state.type ~= "file" then
        refuse("it is " .. states.text(state) .. "; remove it with `absent` first")
      end
      return { type = "link", detail = to }
    end }))
end
