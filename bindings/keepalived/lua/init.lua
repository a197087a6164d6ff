-- The Lua part of `keepalived`: hosts, and the clusters that they form.
local native = ...

local module = native.internal("keepalived/records")
native.internal("keepalived/address_change")
native.internal("keepalived/cluster_switch")
table.insert(native.internal("list_views").all, function(list) return native.internal("keepalived/list_view")(list) end)

return module.seal()
