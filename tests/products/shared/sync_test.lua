-- Which replication filters drop data. lab/replication has the other states, on real servers.
local sync, t = require "shared.lib.sync", require "testing"

-- The filter, whether it drops data of any application, and whether of the database hotdb_config.
for _, case in ipairs {
  { "Replicate_Ignore_DB = mysql,sys", false, false },
  { "Replicate_Ignore_DB = mysql,hotdb_config", true, true },
  { "Binlog_Ignore_DB = hotdb_config_old", true, false },
  { "Replicate_Ignore_Table = hotdb_config.node", true, true },
  { "Replicate_Wild_Ignore_Table = hotdb%.%", true, true },
  { "Replicate_Wild_Ignore_Table = hotdb\\_.%", true, false },
  { "Replicate_Do_DB = shop,hotdb_config", true, false },
  { "Binlog_Do_DB = shop", true, true },
  { "Replicate_Do_Table = hotdb_config.node", true, true },
  { "Replicate_Wild_Do_Table = hotdb\\_config.%", true, false },
  { "Replicate_Wild_Do_Table = hotdb_config.node%", true, true },
  { "Replicate_Rewrite_DB = (shop,store)", true, false },
  { "Replicate_Rewrite_DB = (hotdb_config,copy)", true, true },
  { "Replicate_Ignore_Server_Ids = 7", true, true },
} do
  t.test(case[1], function()
    local function drops(policy) return sync.filter_problem({ source_filters = { case[1] } }, policy) ~= nil end
    t.equal({ drops { intended = {} }, drops { intended = {}, database = "hotdb_config" },
      drops { intended = { case[1] } } }, { case[2], case[3], false })
  end)
end
