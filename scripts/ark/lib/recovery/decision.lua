-- Gives each finding its phase of ark.recover, and says what it needs. Pure functions of the survey and the settings.
local kinds = require "ark.lib.recovery.kinds"
local settings = require "ark.recovery.settings"
local survey = require "ark.lib.survey"

local M = {}

---@param finding ark.Finding
---@return boolean
local function is_lost(finding) return finding.fault == "hardware" and not finding.has_data end

--- The rules, in their order.
---@param finding ark.Finding
---@param pair table?  its control database, from ark.lib.survey
---@return string phase
local function phase_of(finding, pair)
  -- A host that is down may have the only copy of some data.
  if finding.procedure == "host" then return "hosts" end

  -- Support needs hours to rebuild a database. No outage may wait for that.
  if (finding.pair or finding.port) and is_lost(finding) then return "redundancy" end

  -- A replica may need minutes to catch up, or a person. No outage may wait for that either.
  if finding.port then return finding.is_decided_once and "roles" or "redundancy" end
  if finding.pair then return pair and pair.writable and "redundancy" or "roles" end

  -- A broker or ZooKeeper server that is recreated beside a stopped peer would start empty.
  return is_lost(finding) and "recreate" or "start"
end

--- The replica of a lost primary has no fault of its own, but clients need it before the rebuild.
---@param findings ark.Finding[]
---@param lost ark.Finding
---@param pair table?
---@param containers table[]
local function add_survivor(findings, lost, pair, containers)
  local side = pair and not pair.writable and pair.read_only
  if not side or side.container == lost.container then return end
  if survey.select(findings, { container = side.container, host = side.host })[1] then return end
  for _, container in ipairs(survey.select(containers, { id = side.id })) do
    local procedure, place = kinds.of(container)
    findings[#findings + 1] = { host = side.host, container = side.container, pair = lost.pair, partner = lost.host,
      procedure = procedure, place = place, fault = "software",
      seen = lost.pair .. ": no server is writable, and the other one has lost its data" }
  end
end

--- A container cannot pass its probe while a server that it needs is lost or read-only. It may need all that come
--- before it in `recoveries`.
---@param findings ark.Finding[]
local function delay_dependents(findings)
  local first = math.huge
  for _, finding in ipairs(findings) do
    if finding.container and (finding.phase == "roles" or finding.phase == "recreate") then
      first = math.min(first, finding.place)
    end
  end
  for _, finding in ipairs(findings) do
    if finding.phase == "start" and finding.place > first then
      finding.phase = settings.for_switches[finding.procedure] and "roles" or "recreate"
    end
  end
end

--- The order inside a phase. The host's name only makes it repeatable: no role and no data depends on it.
---@param one ark.Finding
---@param other ark.Finding
---@return boolean
local function comes_first(one, other)
  local function keys(finding)
    local function last_if(condition) return condition and 1 or 0 end
    return { last_if(finding.phase == "redundancy" and is_lost(finding)), finding.place, last_if(is_lost(finding)),
      last_if(not finding.has_data), last_if(not finding.is_down), finding.host or "",
      finding.container or tostring(finding.port) }
  end
  local others = keys(other)
  for index, key in ipairs(keys(one)) do
    if key ~= others[index] then return key < others[index] end
  end
  return false
end

--- Sets the `phase` of each finding, adds those for surviving replicas, and sorts them.
---@param findings ark.Finding[]
---@param databases table[]  the control databases, from ark.lib.survey
---@param containers table[]
function M.decide(findings, databases, containers)
  local by_name = {}
  for _, pair in ipairs(databases) do by_name[pair.name] = pair end
  for _, finding in ipairs(findings) do
    local pair = by_name[finding.pair or ""]
    if is_lost(finding) then add_survivor(findings, finding, pair, containers) end
    finding.phase = phase_of(finding, pair)
    if pair and finding.phase == "roles" then finding.is_decided_once, finding.is_alone = true, #pair.sides < 2 end
  end
  delay_dependents(findings)
  table.sort(findings, comes_first)
end

--- Whether the recovery of `one` needs that of `other`, also if the alarm does not name it.
---@param one ark.Finding
---@param other ark.Finding
---@return boolean
function M.needs(one, other)
  -- The primary of a database may only need its host.
  if other.procedure == "host" then
    return other.host == one.host
      or one.phase == "roles" and (other.host == one.partner or one.is_alone == true and other.fault == "crash")
  end

  -- A switch needs ADHA, and the console's own database.
  if one.port then
    return one.phase == "roles" and not is_lost(other) and other.container ~= nil
      and (settings.for_switches[other.procedure] or other.pair == settings.platform_database.pair
      and other.phase == "roles") == true
  end

  -- The peers of a lost node have its data.
  return is_lost(one) and one.peers ~= nil and other.peers == one.peers and not is_lost(other)
end

return M
