-- shared.replication.refused_row with Ark's settings.
local refused_row = require "shared.replication.refused_row"
local settings = require "ark.recovery.settings"

local M = { parse = refused_row.parse, value = refused_row.value, table_name = refused_row.table_name }

local function options() return { timeout = settings.times.compare, secret_columns = settings.secret_columns } end

function M.compare(server, partner, refused) return refused_row.compare(server, partner, refused, options()) end

function M.checksum(server, refused) return refused_row.checksum(server, refused, options()) end

return M
