-- Watches a silent primary until it is clear whether it has failed.
local list, ops = require "ops.list", require "ops"
local decision, evidence = require "mysql_ha.lib.decision", require "mysql_ha.lib.evidence"
local settings = require("mysql_ha.library").settings

local observation = {}

local REQUEST = { procedure = "failover" }
-- The second number allows for one change, such as the last transactions that reach a replica.
local EQUAL, MOST = 3, 4

--- What must not change. A primary that still commits changes what its replicas have received, or its own log.
---@param members mysql_ha.Member[]
---@return table<string, string>
local function signs_of(members)
  local signs = {}
  for _, member in ipairs(members) do
    -- A survey alone cannot distinguish a frozen server from a host that is off.
    local is_silent = member.state == "down" or member.state == "hanging"
    signs["the state of " .. member.name] = is_silent and "silent" or member.state
    signs["what " .. member.name .. " has received"] = member.received
    signs["the binary log of " .. member.name] = member.log and member.log.gtids
  end
  return signs
end

---@param earlier table<string, string>
---@param later table<string, string>
---@return string?  the first sign that both have, and that differs
local function difference(earlier, later)
  local changed = {}
  for sign, value in pairs(later) do
    if (earlier[sign] or value) ~= value then table.insert(changed, sign) end
  end
  table.sort(changed)
  return changed[1]
end

---@class mysql_ha.Observed
---@field facts mysql_ha.Facts  of the last observation
---@field result mysql_ha.Decision  about a failover without flags
---@field is_back boolean?  true: the primary answers again, or there is another one
---@field change string?  what has kept the observations from being equal

--- The observations begin `times.query` apart. That also gives a supervisor the time to restart a crashed server.
---@param group mysql_ha.Group
---@param survey table  the first observation
---@param began number  its ops.now()
---@return mysql_ha.Observed
function observation.confirm(group, survey, began)
  local signs, equal, observed = signs_of(list.map(survey.members, evidence.member)), 1, {}
  for _ = 2, MOST do
    ops.sleep(math.max(began + settings.times.query - ops.now(), 0))
    began, observed.facts = ops.now(), evidence.read(group, REQUEST)
    observed.result = decision.decide(observed.facts, settings, REQUEST)
    local later = signs_of(observed.facts.members)
    local change = difference(signs, later)
    signs, equal, observed.change = later, change and 1 or equal + 1, change or observed.change
    local is_back = observed.result.primary ~= nil or later["the state of " .. (survey.root or "")] == "up"
    if equal == EQUAL or is_back then return { facts = observed.facts, result = observed.result, is_back = is_back } end
  end
  return observed
end

return observation
