-- Reads a list in JSON, and writes some of its items.
local data = require "data"

local hosts = data.from_json(require("local").read_file(require("ops").args[1], { max_size = "1GiB" }))
print(data.to_json(require("ops.list").filter(hosts, function(host) return host.ready end)))
