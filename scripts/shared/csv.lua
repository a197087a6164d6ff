-- The CSV output of Ark's planning procedures.
local data = require "data"

local M = {}

--- The text of a list of records, with a line of titles.
---@param records table[]
---@param columns string[]  the fields, in order
---@return string
function M.text(records, columns) return data.to_csv(records, { columns = columns }) end

return M
