#!/usr/bin/env -S opshost run
-- The 50 largest tables of a MySQL server, for a spreadsheet: report_tables.lua HOST >tables.csv
local data, mysql, ops = require "data", require "mysql", require "ops"
local param = require("ops.procedure").param

local p = ops.options {
  summary = "Write the largest tables of a MySQL server as CSV",
  params = { host = param.host { doc = "the server" } },
  positional = { "host" },
}

local rows = mysql.connect(p.host):query [[
  SELECT table_schema AS db, table_name AS name, table_rows AS estimated_rows,
    ROUND((data_length + index_length) / 1048576) AS mib
  FROM information_schema.tables
  WHERE table_type = 'BASE TABLE'
  ORDER BY mib DESC, db, name LIMIT 50]]
io.write(data.to_csv(rows, { columns = { "db", "name", "estimated_rows", "mib" } }))
