-- The definition of a healthy database pair, for ark.facts, ark.recover and the guards: both servers answer, exactly
-- one is writable, and each replicates from the other and is in sync. ark.lib.pair_evidence reads what a status lacks.
local ops = require "ops"
local site = require "ark.site"
local sync = require "shared.lib.sync"

local M = {}

local function name_of(side) return side.container .. " on " .. side.host end

local function policy() return { intended = site.replication_filters } end

--- The problem of a side that does not get all changes of its partner, although it is in sync; nil: none. It has the
--- filters of its own replication, and in `source_filters` those of its primary's binary log.
function M.filter_problem(side) return sync.filter_problem(side, policy()) end

local function is_source(replication, partner)
  if replication.source_uuid and replication.source_uuid == partner.uuid then return true end
  local host, port = replication.from:match("^(.*):(%d+)$")
  if port and partner.port and tonumber(port) ~= partner.port then return false end
  for _, name in ipairs { partner.container, unpack(partner.addresses) } do
    if name == (host or replication.from) then return true end
  end
  return false
end

--- The problem of a side that replicates from another server than its partner; nil: it does not, or the partner's
--- address is unknown, as that of a stopped container. `partner`: {container, host, addresses, port, uuid}, or nil.
function M.source_problem(side, partner)
  local replication, address = side.replication, partner and partner.addresses and partner.addresses[1]
  if not (replication and replication.from and address) or is_source(replication, partner) then return nil end
  return ("replicates from %s, not from its partner %s (%s%s)"):format(replication.from, name_of(partner),
    address, partner.port and ":" .. partner.port or "")
end

--- The problem of one side; nil: none. A side is {container, host, addresses, container_runs, server_runs, role,
--- replication, backlog, error}. `partner`: see M.source_problem.
function M.side_problem(side, partner)
  if not side.container_runs then return side.error or "its container does not run" end
  if side.error then return side.error end
  if not side.server_runs then return "its server does not run" end
  return M.source_problem(side, partner) or sync.problem(side, policy())
end

local function with_role(sides, role)
  return ops.list.filter(sides, function(side) return side.role == role end)
end

-- "No side is writable" is only certain if both roles are known.
local function role_problem(writable, read_only)
  if #writable > 1 then return "both servers are writable" end
  if #read_only > 1 then return "no server is writable" end
  return nil
end

-- Problems of the layout, which do not change when servers are stopped or started.
local function layout_problem(sides)
  if #sides ~= 2 then return ("it has %d server%s instead of 2"):format(#sides, #sides == 1 and "" or "s") end
  if sides[1].host == sides[2].host then return "both servers are on " .. sides[1].host end
  return nil
end

--- Returns {name, sides, writable, read_only, healthy, problems, layout}. `writable` and `read_only` are the side with
--- that role; nil if none or both have it. `healthy`: two sides on two hosts, exactly one writable, both replicating
--- from each other and up to date. `layout` is the problem about the hosts of the sides; nil: none.
function M.judge(name, sides)
  local problems = {}
  local function add(problem)
    if problem then problems[#problems + 1] = problem end
  end
  local layout = layout_problem(sides)
  add(layout)
  local writable, read_only = with_role(sides, "RW"), with_role(sides, "RO")
  add(role_problem(writable, read_only))
  for index, side in ipairs(sides) do
    local problem = M.side_problem(side, #sides == 2 and sides[3 - index] or nil)
    add(problem and name_of(side) .. ": " .. problem)
  end
  return {
    name = name,
    sides = sides,
    writable = #writable == 1 and writable[1] or nil,
    read_only = #read_only == 1 and read_only[1] or nil,
    healthy = #problems == 0,
    problems = problems,
    layout = layout,
  }
end

return M
