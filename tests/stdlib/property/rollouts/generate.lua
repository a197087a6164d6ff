-- Random rollouts, as data. Each host has subjects in release 1 and a service that has loaded them. A procedure brings
-- release 2, one host fails, and the operator and others act before the run ends.
--
--   hosts      their names
--   body       the kinds of subjects (subjects.lua) that a handler restarts the service for
--   after      the kinds that follow the handler
--   source     where the procedure reads the wanted release: "script", "module", "data file" or "environment"
--   fan_out    "rolling" or "each"; with "collect" or "try" the script catches the failure and goes on
--   fault      { host =, at = "restart", "check", "kill" or a kind of subject, point = where the run is killed }
--   actions    { { kind =, host = }, ... }
--   ending     "resume" or "rollback"
--   repeats    the operator has finished steps applied again if their targets have changed
local seeded = require("stdlib.property.generate").random
local shrink = require "stdlib.property.shrink"
local subjects = require "stdlib.property.rollouts.subjects"

local generate = {}

generate.ACTIONS = { "edit the setting", "revert by hand", "revert one subject", "return with old files", "later run",
  "resume", "rollback", "skip host" }
generate.SOURCES = { "script", "module", "data file", "environment" }
generate.FAN_OUTS = { "rolling", "each", "collect", "try" }

local function take(random, list) return table.remove(list, random(#list)) end

--- `site` has the `hosts` and the `kinds` of subjects to choose from, and whether a run `may_be_killed` there.
function generate.case(seed, site)
  local random, kinds = seeded(seed), { unpack(site.kinds) }
  local case = { hosts = { unpack(site.hosts, 1, math.min(#site.hosts, random { 2, 2, 3 })) }, body = {}, after = {},
    actions = {}, source = random(generate.SOURCES), ending = random { "resume", "resume", "rollback" },
    fan_out = random { "rolling", "each", random(generate.FAN_OUTS) } }
  local places = { "restart", "restart", "check", site.may_be_killed and "kill" or nil }
  local has_service = random(4) > 1
  for i = 1, random(3) do
    local kind = take(random, kinds)
    local is_loaded = has_service and not subjects[kind].is_a_service and (i == 1 or random(3) > 1)
    table.insert(is_loaded and case.body or case.after, kind)
    for _ = 1, subjects[kind].fails_midway and 3 or 0 do places[#places + 1] = kind end
  end
  case.fault = { host = random(case.hosts), at = random(places), point = 10 + random(30 * #case.hosts) }
  if not case.body[1] and case.fault.at == "restart" then case.fault.at = "check" end
  for i = 1, random(3) do
    case.actions[i] = { kind = random(generate.ACTIONS), host = random { case.fault.host, random(case.hosts) } }
  end
  -- Only here can no later command explain a difference, and chance alone would rarely lead here.
  if not has_service and random(2) == 1 then
    case.fault.host, case.actions[1] = case.hosts[#case.hosts], { kind = "revert by hand", host = case.hosts[1] }
  end
  case.repeats = random(2) == 1
  return case
end

--- Every case that is smaller by one thing.
function generate.smaller(case)
  local list = {}
  for _, field in ipairs { "actions", "after", "body" } do
    for i = #case[field], 1, -1 do
      list[#list + 1] = shrink.copy(case)
      table.remove(list[#list][field], i)
    end
  end
  return list
end

return generate
