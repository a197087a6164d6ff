-- What is wrong with a group, and which procedure helps.
local list, semi_sync = require "ops.list", require "mysql_ha.lib.semi_sync"
local settings = require("mysql_ha.library").settings

local findings = {}

local LOG_IS_GONE = { [1236] = true, [13114] = true }

--- A refused login is an answer, so it does not show that a server is down.
---@param member table
---@return boolean
function findings.is_down(member)
  local code = not member.reachable and member.error.code
  return code == "mysql.unreachable" or code == "mysql.timeout" or code == "mysql.lost"
end

--- The replicas that are connected to a server.
---@param survey table
---@param name string
---@return string[]
function findings.listeners(survey, name)
  local names = {}
  for _, member in ipairs(survey.members) do
    if member.source == name and member.status.io == "running" then names[#names + 1] = member.name end
  end
  return names
end

---@alias mysql_ha.Add fun(server: string?, text: string, words: string?)

---@param survey table
---@param add mysql_ha.Add
local function of_the_writer(survey, add)
  local root = survey.by_name[survey.root or ""]
  if #survey.writable > 1 then
    for _, name in ipairs(survey.writable) do
      if name ~= survey.root then
        add(name, ("%s are writable"):format(table.concat(survey.writable, " and ")),
          root and root.writable and "rejoin --target " .. name or nil)
      end
    end
  elseif survey.primary then
    local state = survey.by_name[survey.primary].semi_sync or {}
    local weakness = settings.lossless and semi_sync.weakness(state)
    if weakness then add(survey.primary, ("%s is not lossless: %s"):format(survey.primary, weakness)) end
  elseif not root then
    local down = list.filter(survey.members, findings.is_down)
    add(nil, "no writable server was found, and no replica shows which one was the primary",
      #down == 1 and "failover" or nil)
  elseif root.reachable then
    add(root.name, ("no server is writable; the primary %s is read-only"):format(root.name), "repair")
  elseif findings.listeners(survey, root.name)[1] or not findings.is_down(root) then
    add(root.name, ("the primary %s cannot be queried, but may be alive: %s"):format(root.name, root.error.message))
  else
    add(root.name, ("the primary %s is down: %s"):format(root.name, root.error.message), "failover")
  end
end

---@param survey table
---@param member table
---@param add mysql_ha.Add
local function of_a_replica(survey, member, add)
  local name, status = member.name, member.status
  local rejoin = survey.primary and "rejoin --target " .. name
  local source = survey.by_name[member.source or ""]
  if not member.reachable or member.error then
    add(name, ("%s cannot be queried: %s"):format(name, member.error.message),
      findings.is_down(member) and rejoin or nil)
  elseif not status then
    add(name, name .. " replicates from no server", rejoin)
  elseif survey.primary and member.source ~= survey.primary and not (source and source.status) then
    add(name, ("%s replicates from %s, not from %s"):format(name, member.source, survey.primary), rejoin)
  elseif source and not source.reachable then
    return
  elseif (member.errant or "") ~= "" then
    add(name, ("%s has errant transactions: %s"):format(name, member.errant), rejoin)
  elseif status.applier ~= "running" or status.io ~= "running" then
    local thread = status.applier ~= "running" and "applier" or "io"
    local failure = status[thread .. "_error"]
    add(name, ("the %s of %s is %s%s"):format(thread == "io" and "I/O thread" or thread, name, status[thread],
      failure and ": " .. failure.message or ""),
      failure and LOG_IS_GONE[failure.errno] and "rebuild --target " .. name or "repair")
  elseif member.semi_sync and member.semi_sync.primary_active and member.semi_sync.replicas == 0 then
    add(name, ("the applier of %s waits for semi-sync replicas of its own"):format(name), rejoin)
  elseif (status.lag or 0) > settings.max_lag + status.delay then
    add(name, ("%s is %d s behind"):format(name, status.lag))
  end
end

--- The most urgent one comes first.
---@param group mysql_ha.Group
---@param survey table
---@return { server: string?, text: string, command: string? }[]
function findings.of(group, survey)
  local found = {}
  ---@type mysql_ha.Add
  local function add(server, text, words)
    found[#found + 1] = { server = server, text = text, command = words and group:command(words) or nil }
  end
  of_the_writer(survey, add)
  -- Replicas come before the servers without a source, because they may still point to one of those.
  for _, are_replicas in ipairs { true, false } do
    for _, member in ipairs(survey.members) do
      local is_primary = member.writable or member.name == (survey.primary or survey.root)
      if not is_primary and (member.status ~= nil) == are_replicas then of_a_replica(survey, member, add) end
    end
  end
  local primary = survey.by_name[survey.primary or ""]
  if not primary then return found end
  local state = primary.semi_sync or {}
  if primary.status then
    add(primary.name, ("the primary %s replicates from %s"):format(primary.name, primary.source))
  end
  if settings.lossless and not state.primary_enabled then
    local other = group:others(primary.name)[1]
    add(primary.name, "semi-sync is off on " .. primary.name, other and "rejoin --target " .. other.name)
  elseif state.primary_enabled and not state.primary_active then
    add(primary.name, ("semi-sync on %s has fallen back to asynchronous"):format(primary.name))
  elseif state.primary_enabled and state.replicas < state.required then
    add(primary.name, ("commits on %s wait: %d of %d acknowledging replicas are connected"):format(primary.name,
      state.replicas, state.required))
  elseif (primary.waiting or 0) > settings.max_lag then
    add(primary.name, ("a commit on %s has waited %d s, although a replica is connected. If that lasts, MariaDB has "
      .. "missed an acknowledgement: kill the server with SIGKILL, then fail over")
      :format(primary.name, primary.waiting))
  end
  return found
end

---@param finding { text: string, command: string? }
---@return string
function findings.sentence(finding)
  return finding.text .. (finding.command and "; run `" .. finding.command .. "`" or "")
end

return findings
