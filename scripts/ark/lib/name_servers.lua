-- What the name servers know about a message broker.
local addresses = require "ark.lib.addresses"
local guards = require "ark.lib.guards"
local lists = require "ark.lib.lists"
local survey = require "ark.lib.survey"

local M = {}

local function ask_name_servers(world) return survey.brokers(world.swarm, survey.containers(world.swarm)) end

--- The entry of a broker in the lists of the name servers; nil: none lists it. The second result is false if no name
--- server can be asked, which says nothing about the broker.
function M.entry_of(world, container)
  local answer = ask_name_servers(world)
  local own = lists.find(answer.brokers, function(one) return one.address:match("^(.*):%d+$") == container.address end)
  return own, #answer.asked > 0
end

--- A text about a listed address that no running broker is known to have; nil: there is none. A broker on its host's
--- network may have registered another address of that host.
function M.unclaimed_entry(world)
  local brokers = survey.select(survey.containers(world.swarm), { class = "broker", running = true })
  for _, entry in ipairs(ask_name_servers(world).brokers) do
    local address = entry.address:match("^(.*):%d+$")
    if not lists.find(brokers, function(broker) return addresses.is_at(world.swarm, broker, address) end) then
      return ("it may be listed as %s; if so, give its host this address in the inventory"):format(entry.address)
    end
  end
  return nil
end

--- Whether another broker of its group runs.
function M.other_is_listed(world, container)
  if container.running == false and not world.machine:runs(container.name) then return true, "it does not run" end
  local now = ask_name_servers(world)
  if #now.asked == 0 then return false, table.concat(now.problems, "; ") end
  return guards.other_broker(world.before.brokers, now.brokers, container.address)
end

--- Whether every name server lists a broker. It registers with each in turn, and a restart would not speed that up.
function M.is_registered(world, container)
  local entry, is_known = M.entry_of(world, container)
  if not entry then
    return false, is_known and "no name server lists " .. container.address or "no name server can be queried"
  end
  return entry.everywhere, (entry.everywhere and "each" or "not each") .. " name server lists " .. container.address
end

return M
