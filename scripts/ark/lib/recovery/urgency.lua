-- Puts first what gives clients a database again that they can write to. Data that is lost is rebuilt later: that takes
-- hours, and the other side can serve meanwhile.
local findings = require "ark.lib.recovery.findings"
local settings = require "ark.recovery.settings"
local survey = require "ark.lib.survey"

local M = {}

-- The finding of a side whose data is lost.
local function lost_side(found, pair)
  for _, finding in ipairs(found.findings) do
    if finding.pair == pair.name and finding.place == findings.LAST then return finding end
  end
  return nil
end

-- The side that a person may make writable in the place of a lost one; nil: a side writes, or none answers.
local function survivor(pair, lost)
  local found
  for _, side in ipairs(pair.sides) do
    if side.role == "RW" then return nil end
    if side.role == "RO" and side.container ~= lost.container then found = side end
  end
  return found
end

local function add_survivors(found, databases, containers)
  for _, pair in ipairs(databases) do
    local lost = lost_side(found, pair)
    local side = lost and survivor(pair, lost)
    if side then
      found:add_container(survey.select(containers, { id = side.id })[1],
        pair.name .. ": no server is writable, and the other one has lost its data",
        { takes_over = { host = lost.host } })
    end
  end
end

-- The replica of a pair that has a primary may need minutes to catch up, or a person. No outage waits for that.
local function put_off_redundancy(found, databases)
  for _, pair in ipairs(databases) do
    for _, finding in ipairs(pair.writable and found.findings or {}) do
      local is_primary = finding.container == pair.writable.container and finding.host == pair.writable.host
      if finding.pair == pair.name and finding.place < findings.LAST and not (is_primary and finding.is_down) then
        finding.place = findings.REDUNDANCY + finding.place / 1000
      end
    end
  end
end

-- ADHA switches business databases by itself. The console for a forced switch needs the platform's database, which also
-- lists them.
local function is_for_switches(finding)
  if finding.place <= findings.HOST or finding.place >= findings.REDUNDANCY then return false end
  return finding.pair == settings.platform_database.pair
    or finding.container ~= nil and finding.fault ~= "hardware" and settings.for_switches[finding.procedure] == true
end

local function has_switch(found)
  for _, finding in ipairs(found.findings) do
    if finding.place == findings.FIRST then return true end
  end
  return false
end

--- Completes what all looks have found. `databases`: from ark.recovery.database_faults; nil: nobody could look at them.
function M.set(found, databases, containers)
  if databases then
    add_survivors(found, databases.pairs, containers)
    put_off_redundancy(found, databases.pairs)
  end
  if not has_switch(found) and not (databases and databases.lacks_platform) then return end
  local hosts = {}
  for _, finding in ipairs(found.findings) do
    if finding.host and is_for_switches(finding) then hosts[finding.host] = true end
  end
  for _, finding in ipairs(found.findings) do
    -- Their order stays as it is: no container comes back on a host that lacks its network.
    if is_for_switches(finding) or finding.place == findings.HOST and hosts[finding.host] then
      finding.place, finding.is_for_switches = findings.FIRST - 1 + finding.place / 1000, true
    end
  end
end

return M
