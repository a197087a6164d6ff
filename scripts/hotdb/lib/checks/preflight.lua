-- Checks the assumptions of a procedure before its first change. The checks run inside a fact, because most of them do
-- not hold in the middle of an upgrade: a resume repeats them only after a refusal.
local assumptions = require "hotdb.lib.assumptions"
local inventory = require "ops.inventory"
local ops = require "ops"
local precondition = require "hotdb.lib.precondition"
local site_access = require "hotdb.lib.site_access"

local M = {}

-- Ids in `hotdb.lib.assumptions`. The procedures have their own preconditions for the others that they depend on,
-- because those apply only to some versions or to the primary.
M.ACCESS = { "timeouts", "root", "tools" }
M.HOSTS = { "timeouts", "root", "tools", "owner", "folders" }
M.NODES = { "timeouts", "root", "tools", "owner", "folders", "processes", "manager port" }
M.PLATFORM = { "timeouts", "root", "tools", "owner", "folders", "logs", "config account" }
M.CONFIG_DB = { "timeouts", "root", "tools", "folders", "processes", "manager port", "config account" }

--- Refuses at the first assumption that is not confirmed; later ones would repeat its cause. Call it in a fact.
---@param ctx any
---@param programs any[] `hotdb.lib.program`
---@param ids string[]
function M.check(ctx, programs, ids)
  local unrecorded = { require = function(_, name, holds) precondition.check(ctx, name, holds()) end }
  for _, id in ipairs(ids) do assumptions:require(unrecorded, programs, { id }) end
end

--- Checks assumptions about programs of one kind, records the hosts of the inventory, and opens the programs.
---@param ctx any
---@param kind string a name in `site.programs`
---@param names string[] of their hosts
---@param ids string[]
---@return any[] programs
---@return any[] hosts all of the inventory
function M.programs(ctx, kind, names, ids)
  local function open(hosts)
    local function record(name) return site_access.host(hosts, site_access.GROUPS[kind], name) end
    return site_access.programs(ops.list.map(names, record), kind)
  end
  local hosts = ctx:fact("hosts", function()
    local hosts = inventory.hosts()
    M.check(ctx, open(hosts), ids)
    return hosts
  end)
  return open(hosts), hosts
end

return M
