-- Checks the assumptions of a procedure before its first change. The checks run inside a fact, because most of them do
-- not hold in the middle of an upgrade: a resume repeats them only after a refusal.
local assumptions = require "hotdb.lib.assumptions"
local inventory = require "ops.inventory"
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

local GROUPS = { node = "nodes", platform = "platform", backup_program = "storage", listener = "storage" }

--- Refuses at the first assumption that is not confirmed; later ones would repeat its cause. Call it in a fact.
---@param ctx any
---@param programs any[] `hotdb.lib.program`
---@param ids string[]
function M.check(ctx, programs, ids)
  local unrecorded = { require = function(_, name, holds) precondition.check(ctx, name, holds()) end }
  for _, id in ipairs(ids) do assumptions:require(unrecorded, programs, { id }) end
end

--- Checks assumptions about some programs, and records the hosts of the inventory.
---@param ctx any
---@param names table<string, string[]> the hosts to check, by the name of their program in `site.programs`
---@param ids string[]
---@return any[] hosts
function M.hosts(ctx, names, ids)
  return ctx:fact("hosts", function()
    local hosts = inventory.hosts()
    for kind, list in pairs(names) do
      local records = {}
      for i, name in ipairs(list) do records[i] = site_access.host(hosts, GROUPS[kind], name) end
      M.check(ctx, site_access.programs(records, kind), ids)
    end
    return hosts
  end)
end

return M
