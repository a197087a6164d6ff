-- The value `ensure.absent`. It is a table without entries, so that reading an attribute of it gives nil.
return setmetatable({}, {
  __metatable = "absent",
  __tostring = function() return "ensure.absent" end,
  __newindex = function() error("ensure.absent cannot be changed", 2) end,
})
