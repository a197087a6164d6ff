-- The verdicts of `hotdb.lib.sql_rule` as a fact, which is recorded again for each edit of the files.
local ops = require "ops"
local sql_files = require "hotdb.lib.sql_files"

local M = {}

--- If a file was edited, the result has a `revision`, for the names of checks that depend on it.
---@param ctx any
---@param target any from `config_steps.find`
---@param files hotdb.SqlFile[]
---@return table verdicts
function M.judge(ctx, target, files)
  local revisions = {}
  for _, file in ipairs(files) do revisions[#revisions + 1] = file.revision end
  local revision = revisions[1] and (" (%s)"):format(table.concat(revisions, ", "))
  ---@type table
  local verdicts = ops.list.map(ctx:fact("what the SQL does" .. (revision or ""), function()
    return sql_files.judge(files, target.db, target.name)
  end, { if_unrecorded = revision and {} }), function(one) return one end)
  verdicts.revision = revision
  return verdicts
end

return M
