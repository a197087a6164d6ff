-- Decides whether a failover may begin, and what it could lose.
local candidates, events = require "mysql_ha.lib.candidates", require "mysql_ha.lib.events"
local findings, list, semi_sync = require "mysql_ha.lib.findings", require "ops.list", require "mysql_ha.lib.semi_sync"
local settings = require("mysql_ha.library").settings

--- Why a failover could lose acknowledged writes; empty: it cannot. A dead primary does not show its semi-sync, so that
--- takes the site's declaration, and replicas whose own settings agree with it.
---@param survey table
---@param old string
---@return string[]
local function risks_of(survey, old)
  if not settings.lossless then return { "the site does not declare lossless semi-sync in its settings" } end
  local risks, missing, required, witnesses = {}, {}, math.huge, 0
  for _, member in ipairs(survey.members) do
    local state = member.semi_sync or {}
    local weakness = member.reachable and semi_sync.weakness(member.semi_sync)
    if weakness then risks[#risks + 1] = ("on %s, %s"):format(member.name, weakness) end
    required = math.min(required, state.required or required)
    if member.name == old then
      if member.writable and not state.primary_active then risks[#risks + 1] = old .. " does not wait for replicas" end
    elseif not member.received then
      missing[#missing + 1] = member.name .. " does not answer"
    elseif member.source == old and not member.status.primary_server_id then
      missing[#missing + 1] = member.name .. " has restarted, which can discard its relay log"
    elseif member.source == old and state.replica_enabled then
      witnesses = witnesses + 1
    end
  end
  if #missing >= required then
    risks[#risks + 1] = ("a write needs %d acknowledgement%s, and %s"):format(required, required == 1 and "" or "s",
      table.concat(missing, ", and "))
  elseif witnesses == 0 then
    risks[#risks + 1] = "no replica has acknowledged the writes of " .. old
  end
  return risks
end

--- Finds the failed primary and the survivors, or refuses.
---@param ctx any
---@param group mysql_ha.Group
---@param p table
---@return table
return function(ctx, group, p)
  local survey = group:survey()
  local down = list.filter(survey.members, findings.is_down)
  local old = p.old and group:get(p.old).name or survey.root or #down == 1 and down[1].name
  ---@param text string
  ---@param words string  of the command that continues
  local function refuse(text, words) ctx:refuse(("%s `%s`"):format(text, group:command(words))) end
  ---@param flag string
  ---@return string
  local function again_with(flag)
    return "failover" .. (p.old and " --old " .. p.old or "") .. (p.to and " --to " .. p.to or "")
      .. (p.events[1] and " --events " .. table.concat(p.events, ",") or "")
      .. (p.accept_loss and " --accept-loss" or "") .. (p.allow_async and " --allow-async" or "") .. " " .. flag
  end

  if not old then refuse("the replicas do not show which server was the primary. Name it:", "failover --old NAME") end
  local listener, writer = findings.listeners(survey, old)[1], list.filter(survey.writable, function(name)
    return name ~= old
  end)[1]
  if writer then refuse(writer .. " is writable, so there is a primary. See", "status") end
  if listener then
    refuse(("%s still hears the primary %s. A replica notices a frozen primary only after its slave_net_timeout. "
      .. "If the primary works, use"):format(listener, old), "switchover")
  end
  if not p.old and not findings.is_down(survey.by_name[old]) then
    refuse(("the primary %s answers. To replace it anyway, add --old %s. Otherwise use"):format(old, old), "repair")
  end
  local survivors = list.filter(survey.members, function(one) return one.name ~= old and one.received ~= nil end)
  if not survivors[1] then refuse("no replica can be queried. See", "status") end
  local risks = risks_of(survey, old)
  local likely, lacking = candidates.for_failover(survivors, p)
  if not likely then
    refuse(("no replica can be promoted: %s. To give up transactions, choose one with"):format(lacking),
      "failover --accept-loss --to NAME")
  end
  ---@cast likely table
  if lacking ~= "" then risks[#risks + 1] = ("%s lacks %s of other replicas"):format(likely.name, lacking) end
  if risks[1] and not p.accept_loss then
    refuse(("acknowledged writes after %s may be lost: %s. Start the servers that are down, or accept that with")
      :format(likely.received, table.concat(risks, "; ")), again_with "--accept-loss")
  end
  local state = likely.semi_sync or {}
  local acknowledging = list.filter(survivors, function(member)
    return member ~= likely and member.semi_sync ~= nil and (settings.lossless or member.semi_sync.replica_enabled)
  end)
  local has_semi_sync = (settings.lossless or state.replica_enabled) and #acknowledging >= (state.required or math.huge)
  if settings.lossless and not has_semi_sync and not p.allow_async then
    refuse("too few replicas are left to acknowledge writes. To run without semi-sync until a rejoin, use",
      again_with "--allow-async")
  end
  for _, name in ipairs(p.events) do
    local server = group:get(likely.name)
    if not list.contains(events.replicated(server), name) and not list.contains(events.enabled(server), name) then
      refuse(("there is no event %s. Name events as DATABASE.EVENT, or leave them out:"):format(name), "failover")
    end
  end
  return { old = old, risks = risks, received = likely.received, has_semi_sync = has_semi_sync or false,
    survivors = list.map(survivors, function(member) return member.name end) }
end
