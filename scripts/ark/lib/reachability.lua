-- Checks that containers answer at their real addresses. A probe runs inside its container, so it also passes without a
-- network. This machine and the hosts may have no route to the containers, so containers on other hosts do the check.
local answers = require "ark.lib.answers"
local ensembles = require "ark.lib.ensembles"
local lists = require "ark.lib.lists"
local ops = require "ops"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local survey = require "ark.lib.survey"

local M = {}

---@class ark.Endpoint
---@field container table  from ark.lib.survey
---@field target string  "ADDRESS:PORT", or "ADDRESS" for a ping
---@field from string[]  the containers that did not reach it
---@field problem string?  why a container could not check it

-- Prints the targets that do not answer, each with an exit code.
local SCRIPT = [[
for target; do
  (
    case $target in *:*) %s "${target%%:*}" "${target#*:}" ;; *) %s "$target" ;; esac >/dev/null 2>&1 ||
      echo "$target $?"
  ) &
done
wait]]

-- A target counts as unreachable only if this many containers fail: their own network may be the broken one.
local MOST_CLIENTS = 3

-- From these exit codes on, the command itself did not run.
local CONNECT_FAILED, PING_FAILED = 125, 3

---@param container table
---@return string?
local function address_of(container)
  for network, address in pairs(container.running and container.addresses or {}) do
    if network:find(site.vlan) and address ~= "" then return address end
  end
  return nil
end

---@param container table
---@param zookeeper_ports table<string, integer>  by container id
---@return (string|integer)[]
local function ports_of(container, zookeeper_ports)
  return site.service_ports[container.component] or container.class == "drds_server" and site.drds_ports
    or container.class == "database" and { table.concat(site.commands.database_client, " "):match("%f[%w]%d+%f[%W]") }
    or { zookeeper_ports[container.id] or tonumber(container.labels[settings.labels.port]) }
end

--- The containers that can check a host's containers: other hosts in turn, and on each the DRDS-Manager or a server
--- with a probe first. The host's own containers are used only if there are no others.
---@param containers table[]
---@param host string
---@return table[]
local function clients_for(containers, host)
  local function rank(one)
    return one.component == site.components.drds_manager and 0 or one.labels[site.labels.probe] and 1 or 2
  end
  local others, own, order, counts = {}, {}, {}, {}
  for wanted = 0, 2 do
    for index, one in ipairs(containers) do
      if rank(one) == wanted and one.class ~= "unknown" and address_of(one) then
        counts[one.host] = (counts[one.host] or 0) + 1
        order[one] = (counts[one.host] * 3 + wanted) * #containers + index
        table.insert(one.host == host and own or others, one)
      end
    end
  end
  local list = others[1] and others or own
  table.sort(list, function(a, b) return order[a] < order[b] end)
  return { unpack(list, 1, math.min(#list, MOST_CLIENTS)) }
end

--- Returns the endpoints that this client does not reach, or cannot check.
---@param engine any
---@param client table
---@param endpoints ark.Endpoint[]
---@return ark.Endpoint[]
local function check_from(engine, client, endpoints)
  local command = { "sh", "-c", SCRIPT:format(survey.quoted(site.commands.connect), survey.quoted(site.commands.ping)),
    "sh" }
  for _, endpoint in ipairs(endpoints) do command[#command + 1] = endpoint.target end
  local result, problem = survey.ask(engine, client, command)
  if result and (result.exit_code ~= 0 or result.stdout:gsub("%S+ %d+\n", "") ~= "") then
    problem = answers.unexpected({ "sh" }, result)
  end
  local codes, left = {}, {}
  for target, code in (result and result.stdout or ""):gmatch("(%S+) (%d+)\n") do codes[target] = tonumber(code) end
  for _, endpoint in ipairs(endpoints) do
    local code, has_port = codes[endpoint.target], endpoint.target:find(":", 1, true)
    if problem or code and code >= (has_port and CONNECT_FAILED or PING_FAILED) then
      endpoint.problem = ("%s: %s"):format(client.name, problem and problem:gsub("^sh %-c .- in container %S+ ",
        "the check ") or ("`commands.%s` of ark.site exited with %d"):format(has_port and "connect" or "ping", code))
    elseif code then
      table.insert(endpoint.from, client.name)
    end
    if problem or code then left[#left + 1] = endpoint end
  end
  return left
end

---@param engine any
---@param containers table[]
---@param is_left_out? fun(container: table): boolean
---@return ark.Endpoint[][]  by host
local function endpoints_of(engine, containers, is_left_out)
  local zookeeper_ports, endpoints = {}, {}
  for _, ensemble in ipairs(ensembles.in_containers(engine, containers)) do
    for _, member in ipairs(ensemble.members) do zookeeper_ports[member.id] = ensemble.port end
  end
  for _, container in ipairs(containers) do
    local address = container.class ~= "unknown" and address_of(container)
    if address and not (is_left_out and is_left_out(container)) then
      local ports = ports_of(container, zookeeper_ports)
      for index = 1, math.max(#ports, 1) do
        table.insert(endpoints,
          { container = container, target = ports[index] and address .. ":" .. ports[index] or address, from = {} })
      end
    end
  end
  return lists.groups(endpoints, function(endpoint) return endpoint.container.host end)
end

--- The running containers that are not proven to answer at their addresses.
---@param engine any
---@param containers table[]  from ark.lib.survey
---@param is_left_out? fun(container: table): boolean  true: it is neither checked nor used as a client
---@return {container: table, seen: string, is_unknown: boolean}[] failures
---@return table<string, boolean> is_reached  by host: whether any of its containers has answered
function M.check(engine, containers, is_left_out)
  local failures, is_reached = {}, {}
  local clients = ops.list.filter(containers, function(one) return not (is_left_out and is_left_out(one)) end)
  for _, result in ipairs(ops.each(endpoints_of(engine, containers, is_left_out), {}, function(endpoints)
    local host, count = endpoints[1].container.host, #endpoints
    for _, client in ipairs(clients_for(clients, host)) do
      if endpoints[1] then endpoints = check_from(engine, client, endpoints) end
    end
    is_reached[host] = #endpoints < count
    return endpoints
  end)) do
    for _, endpoint in ipairs(result.value) do
      local is_unknown = endpoint.from[1] == nil
      failures[#failures + 1] = { container = endpoint.container, is_unknown = is_unknown,
        seen = is_unknown and ("%s could not be checked from %s"):format(endpoint.target, endpoint.problem)
          or ("%s does not answer %s from %s"):format(endpoint.target,
            endpoint.target:find(":", 1, true) and "connections" or "pings", table.concat(endpoint.from, ", ")) }
    end
  end
  return failures, is_reached
end

return M
