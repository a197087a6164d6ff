-- Checks what the library assumes about the hosts of the group etcd. Changes nothing.
local inventory, list = require "ops.inventory", require "ops.list"

require("etcd.lib.assumptions"):doctor(list.map(inventory.hosts("@etcd"), function(host) return host.name end))
