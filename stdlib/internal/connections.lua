-- handle of ssh.connect -> its options. `via` has the options of the jump host; it is empty for any other route.
---@type table<any, table?>
local connections = setmetatable({}, { __mode = "k" })

return connections
