-- Reads CSV, and writes some of its rows and columns.
local data = require "data"

local rows = data.from_csv(require("local").read_file(require("ops").args[1], { max_size = "1GiB" }))
local up = require("ops.list").filter(rows, function(row) return row.state == "up" end)
io.write(data.to_csv(up, { columns = { "host", "address", "free", "note" } }))
