-- Reads the evidence for ark.lib.pairs that the replication status of one server lacks: who its source is, and whether
-- it has all that the primary has written.
local ops = require "ops"
local pairs_of_databases = require "ark.lib.pairs"
local site = require "ark.site"
local sync = require "shared.lib.sync"

local M = {}

---@class ark.PairServer
---@field look fun(): table  its present state, as ark.lib.survey has it
---@field query fun(sql: string): table[]?, string?  rows; or nil and the problem. It may also raise

---@param server ark.PairServer
---@param sql string
---@return any rows  a list; `is_unknown` for output that is not a table
---@return string? problem
local function query(server, sql)
  local answer, failure = ops.try(function() return { server.query(sql) } end, { "docker.*", "mysql.*", "ssh.*" })
  if failure then return nil, failure.message end
  return answer[1], answer[2]
end

--- Adds `uuid` to the partner if `side` names its source by another address, such as a DNS name or a second interface.
---@param side table
---@param partner table
---@param partner_server ark.PairServer
function M.identify(side, partner, partner_server)
  if not pairs_of_databases.source_problem(side, partner) or not side.replication.source_uuid then return end
  local rows = query(partner_server, "SELECT @@global.server_uuid AS uuid")
  partner.uuid = rows and rows[1] and rows[1].uuid
end

--- Polls a side until it is in sync, at most for `site.times.in_sync`. Updates its `replication`, and sets `backlog` if
--- it lacks changes although it reports no lag.
---@param side table
---@param server ark.PairServer
---@param primary ark.PairServer?  nil: only the lag counts
function M.await_sync(side, server, primary)
  sync.await(side, {
    replication = function() return server.look().replication end,
    written = primary and function() return query(primary, "SHOW MASTER STATUS") end,
  }, site.times.in_sync)
end

--- Completes both sides of a pair for `ark.lib.pairs`.
---@param sides table[]
---@param servers ark.PairServer[]  in the same order
function M.complete(sides, servers)
  for index, side in ipairs(sides) do
    local partner = sides[3 - index]
    if partner.server_runs then
      M.identify(side, partner, servers[3 - index])
      if not pairs_of_databases.source_problem(side, partner) then
        M.await_sync(side, servers[index], side.role == "RO" and partner.role == "RW" and servers[3 - index] or nil)
      end
    end
  end
end

return M
