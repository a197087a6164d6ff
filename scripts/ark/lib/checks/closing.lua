-- The closing health check of maintenance and recovery: the diagnosis of ark.recover, and what it has not checked.
local agendas = require "ark.lib.recovery.agenda"

local M = {}

local MOST_NAMED = 10

--- Set by a procedure that calls others and ends with a check of its own.
M.is_deferred = false

---@param seen table
---@param target table?
---@return string?
local function unprobed_text(seen, target)
  local names = {}
  for _, one in ipairs(seen.unprobed) do
    if not target or one.host == target.host and not target.port
      and (target.container or one.container) == one.container then
      names[#names + 1] = one.container
    end
  end
  table.sort(names)
  local more = #names > MOST_NAMED and (" and %d more, which ark.probe lists"):format(#names - MOST_NAMED) or ""
  return names[1] and ("the servers in containers without a usable probe (%s%s)"):format(
    table.concat(names, ", ", 1, math.min(#names, MOST_NAMED)), more)
end

--- "left out: ...", for what a diagnosis does not cover; nil: nothing.
---@param seen table  from ark.lib.recovery.diagnosis
---@param target table?  as in ark.lib.recovery.targets; nil: the whole site
---@param more string[]?  further parts that were not checked
---@return string?
function M.left_out(seen, target, more)
  local texts = { unpack(more or {}) }
  for _, one in ipairs(seen.skipped) do
    local concerns = not target or not target.container
      and (not one.host or one.host == target.host and not target.port)
    if concerns then texts[#texts + 1] = one.seen end
  end
  texts[#texts + 1] = unprobed_text(seen, target)
  return texts[1] and "left out: " .. table.concat(texts, "; ")
end

---@class ark.Closing
---@field recreated string[]?  the lost containers that it has recreated
---@field owns fun(fault: table): boolean  whether the procedure answers for a finding, or a fault without a repair
---@field container string?  the only one that the procedure is for
---@field port integer?  the same for a business database
---@field lacks_mysql boolean?  true: ask the business databases with the client on their hosts
---@field recover_business fun()?  steps for the host's business databases, if one is broken; another check follows

--- The faults of the host, as texts: those that the procedure owns, and the others.
---@param world any
---@param options ark.Closing
---@return { own: string[], others: string[], coverage: string, has_business: boolean? }
local function find_faults(world, options)
  -- Loaded here, because these need most of the library.
  local targets, site = require "ark.lib.recovery.targets", require("ark.lib.recovery.world").of_hosts(world.hosts)
  site.lacks_mysql = options.lacks_mysql
  local seen, host = require("ark.lib.recovery.diagnosis").read(site), world.machine.name
  local own, others, has_business = {}, {}, nil
  for _, one in ipairs(targets.select(seen.findings, { host = host })) do
    table.insert(options.owns(one) and own or others, ("%s: %s"):format(agendas.name(one), one.seen))
    has_business = has_business or one.port and true
  end
  for _, one in ipairs(seen.unseen) do
    if one.is_fault and one.host == host then table.insert(options.owns(one) and own or others, one.seen) end
  end
  local unseen = targets.unseen(seen.unseen, { host = host })
  local left_out = M.left_out(seen, { host = host, container = options.container, port = options.port }, unseen)
  return { own = own, others = others, has_business = has_business,
    coverage = ("%d containers were checked%s"):format(seen.count, left_out and "; " .. left_out or "") }
end

--- Checks the site after a procedure for `world.machine`. A fault that the procedure owns gives exit code 2. The run
--- still ends, because an unfinished run would keep ark.recover off the host. Other faults of the host are logged.
---@param ctx any
---@param world any
---@param options ark.Closing
---@return "healthy"|"broken"|"skipped" state
---@return string? coverage  what was checked and what was not
function M.check(ctx, world, options)
  if ctx.planning and options.recover_business and not M.is_deferred then
    ctx:log("If a business database of the host is broken then, ark.recovery.business_database runs here. This plan "
      .. "does not list its changes")
  end
  if ctx.planning or M.is_deferred then return "skipped" end
  -- Recorded, because a caller may go on to stop something: its resume or rollback must not judge the site again.
  local found = ctx:fact("closing health check", function() return find_faults(world, options) end)
  if found.has_business and options.recover_business then
    options.recover_business()
    found = ctx:fact("closing health check, 2", function() return find_faults(world, options) end)
  end
  local host = world.machine.name
  local function listed(list)
    return ("; run ark.recover --target %s:\n  %s"):format(host, table.concat(list, "\n  "))
  end
  if found.others[1] then ctx:log(("other parts of %s are not healthy%s"):format(host, listed(found.others))) end
  if not found.own[1] then return "healthy", found.coverage end
  ctx:found(("these parts of %s are not healthy%s\n%s"):format(host, listed(found.own), found.coverage))
  return "broken", found.coverage
end

--- The same as the last lines of a recovery.
---@param ctx any
---@param world any
---@param what string  what it has recovered, such as "the business databases"
---@param options ark.Closing
function M.end_recovery(ctx, world, what, options)
  local state, coverage = M.check(ctx, world, options)
  if state ~= "healthy" then return end
  local recreated = options.recreated and options.recreated[1]
    and "recreated " .. table.concat(options.recreated, ", ") .. "; " or ""
  ctx:log(("%snow healthy: %s on %s; %s"):format(recreated, what, world.machine.name, coverage))
end

return M
