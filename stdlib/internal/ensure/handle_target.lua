-- The target of a ready step that sends no scripts: any handle, such as a database, an engine or a cluster.
local native = ...

local frames = native.internal("process/frame")
local Target = native.internal("ensure/target")

---@param place any
---@return ensure.Target
return function(place)
  native.stop_if_unknown(place)
  if rawequal(place, native.globals.require("local")) or getmetatable(place) == "Host" then
    return Target.new(place, {})
  end
  local id = tostring(place)
  if place == nil or id:find("^%l+: 0x") then
    frames.fail("usage.argument", "the target of a ready step must be a handle or a name that is the same in a resume;"
      .. " got " .. (place == nil and "nothing" or "a " .. type(place)))
  end
  return setmetatable({ place = place, id = id, name = id:match("^<(.*)>$") or id, options = {} }, Target)
end
