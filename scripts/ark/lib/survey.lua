-- Reads the state of an Ark site through Swarm's API, which sees the containers of all hosts. Changes nothing.
local addresses = require "ark.lib.addresses"
local answers = require "ark.lib.answers"
local container_class = require "ark.lib.container_class"
local container_command = require "ark.lib.containers.command"
local lists = require "ark.lib.lists"
local ops = require "ops"
local server_text = require "shared.lib.server.text"
local site = require "ark.site"

local M = {}

-- Errors that mean that a container has ended or its host is down. All others are raised: they concern opshost or the
-- whole cluster.
local GONE = { "docker.not_found", "docker.not_running", "docker.exit", "docker.timeout", "docker.server",
  "docker.connection_lost" }

--- The result of a command in a container; nil and the problem if it failed to run.
function M.ask(engine, container, command)
  local result, failure = ops.try(function()
    return container_command.read(engine:container(container.id), command, "20s")
  end, GONE)
  if failure then return nil, failure.message end
  return result
end

-- Swarm puts the host in front of the name: "host1/task_...".
local function place(summary, only_host)
  local host, name = summary.name:match("^([^/]+)/(.+)$")
  if host then return host, name end
  return only_host, summary.name
end

local function by_host_and_name(a, b)
  if a.host ~= b.host then return a.host < b.host end
  return a.name < b.name
end

--- All containers of the site, running or not: a list of {id, host, name, image, command, labels, addresses, status,
--- running}, with the fields of ark.lib.container_class (class, why, component, product, number, pair). For a host that
--- Swarm does not reach, it lists the last known states: these containers have `is_host_down`, and cannot be inspected.
function M.containers(engine)
  local only_host
  local list = {}
  for _, summary in ipairs(engine:containers({ all = true })) do
    if not summary.name:find("/", 1, true) then only_host = only_host or engine:info().Name end
    local host, name = place(summary, only_host)
    local container = {
      id = summary.id, host = host, name = name, image = summary.image, command = summary.command,
      labels = summary.labels, addresses = summary.addresses, status = summary.status,
      running = summary.status == "running",
    }
    if summary.description == "Host Down" then
      container.is_host_down, container.status, container.running = true, "host down", false
      container.last_address = summary.all_addresses[1]
    end
    for key, value in pairs(container_class.of(container)) do container[key] = value end
    list[#list + 1] = container
  end
  table.sort(list, by_host_and_name)
  return list
end

--- The containers whose fields have these values: select(list, { class = "broker", host = "h1" }).
function M.select(containers, wanted)
  local found = {}
  for _, container in ipairs(containers) do
    local fits = true
    for field, value in pairs(wanted) do
      if container[field] ~= value then fits = false end
    end
    if fits then found[#found + 1] = container end
  end
  return found
end

--- The command that runs a SQL statement in a database's container.
function M.client(statement) return lists.with(site.commands.database_client, "-e", statement) end

--- The same for a query whose rows `answers.rows` parses.
function M.batch_client(statement) return lists.with(site.commands.database_client, "--batch", "-e", statement) end

-- Behind the output of each command.
local NEXT = "--- and then ---"

--- A command as a line for the shell.
function M.quoted(command)
  local words = {}
  for index, word in ipairs(command) do words[index] = "'" .. word:gsub("'", "'\\''") .. "'" end
  return table.concat(words, " ")
end

--- Runs commands in a container, each only if the one before it succeeded. Returns the results of those that were run,
--- or nil and the problem. One program for all, because an engine takes far longer to start one than these take to run.
function M.ask_in_turn(engine, container, commands)
  local lines, results = {}, {}
  for index, command in ipairs(commands) do lines[index] = M.quoted(command) end
  local result, problem = M.ask(engine, container, { "sh", "-c",
    table.concat(lines, (" || exit; echo '%s'; "):format(NEXT)) })
  -- A table of findings has no room for the shell line, and would cut off the cause after it.
  if not result then return nil, (problem:gsub("^sh %-c .- in container %S+ ", "the status check ")) end
  local from = 1
  while true do
    local begins, ends = result.stdout:find(NEXT .. "\n", from, true)
    if not begins then break end
    results[#results + 1] = { exit_code = 0, stdout = result.stdout:sub(from, begins - 1), stderr = "" }
    from = ends + 1
  end
  results[#results + 1] = { exit_code = result.exit_code, stdout = result.stdout:sub(from), stderr = result.stderr }
  return results
end

local function role_in(text)
  return answers.role(text, table.concat(site.commands.database_client, " "):match("%d+"))
end

local STATUS = "SHOW SLAVE STATUS\\G"

-- Whether a tool has failed because no server runs. `dbs` may also fail beside a server, or succeed without one.
local function is_down(engine, container, failed)
  if failed.stderr:find("ERROR 200[23]") then return true end
  local processes = M.ask(engine, container, site.commands.database_processes)
  return processes ~= nil and processes.exit_code == 1
end

-- Why the client's output says nothing about replication; nil: it does. A server without replication prints nothing,
-- and so does a client that ignores -e.
local function status_problem(engine, container, status)
  if status.exit_code ~= 0 then
    return "its replication could not be queried: " .. server_text.message((status.stderr:gsub("%s+$", "")))
  end
  local replication, is_unknown = answers.replication(status.stdout)
  if replication then return nil end
  if is_unknown then return answers.unexpected(M.client(STATUS), status) end
  local command = M.client("SELECT 6 * 7")
  local result, problem = M.ask(engine, container, command)
  return problem or not result.stdout:find("42", 1, true) and answers.unexpected(command, result) or nil
end

--- The state of one side of a control database: role, whether its server runs, replication. A server that does not
--- answer is no error; the reason is in `error`. `is_unknown`: the output of its tools was not recognised. `hangs`:
--- that output says that the server took the connection, and gave no answer. `more`: another command for its container;
--- `said` has the result, if it was run.
function M.database_side(engine, container, more)
  local side = {
    container = container.name, host = container.host, id = container.id, container_runs = container.running,
    server_runs = false, error = container.is_host_down and "Swarm does not reach its host" or nil,
  }
  if not container.running then return side end
  local results, problem = M.ask_in_turn(engine, container, { site.commands.database_role, M.client(STATUS), more })
  local roles, status = unpack(results or {})
  if not roles then
    side.error = problem
    -- Replication may block (during STOP SLAVE), but the role is still needed to judge the pair: ask for it alone.
    roles = M.ask(engine, container, site.commands.database_role)
    side.role = roles and roles.exit_code == 0 and role_in(roles.stdout) or nil
    side.server_runs = side.role ~= nil
    return side
  end
  local last = status or roles
  if last.exit_code ~= 0 and is_down(engine, container, last) then return side end
  side.server_runs, side.role = status ~= nil, status and role_in(roles.stdout)
  side.error = not side.role and "its role is unknown: " .. answers.unexpected(site.commands.database_role, roles)
    or status_problem(engine, container, status)
  side.is_unknown = side.error and true
  side.hangs = not status and roles.stderr:find("ERROR 2013", 1, true) and true or nil
  if status then side.replication, side.said = answers.replication(status.stdout), results[3] end
  return side
end

--- The server in a container ({id, name, host}), for ark.lib.pair_evidence.
function M.pair_server(engine, container)
  return {
    look = function() return M.database_side(engine, container) end,
    query = function(sql)
      local result, problem = M.ask(engine, container, M.batch_client(sql))
      if result and result.exit_code == 0 then return answers.rows(result.stdout) end
      return nil, problem or answers.unexpected(M.batch_client(sql), result)
    end,
  }
end

-- Where its partner reaches a database: its own addresses, or its host's.
local function addresses_of(engine, container)
  local list = {}
  for _, address in pairs(container.addresses) do list[#list + 1] = address ~= "" and address or nil end
  table.sort(list)
  if list[1] or not container.running then return list end
  return { (ops.try(function() return addresses.of(engine, container) end, GONE)) }
end

local function judge_pair(engine, name, containers, more)
  local sides, servers = {}, {}
  ops.each(containers, {}, function(container, index)
    sides[index], servers[index] = M.database_side(engine, container, more), M.pair_server(engine, container)
    sides[index].addresses = addresses_of(engine, container)
  end)
  -- Loaded here, because the recoveries of other components use this module too.
  if #sides == 2 then require("ark.lib.pair_evidence").complete(sides, servers) end
  return require("ark.lib.pairs").judge(name, sides)
end

--- All control database pairs in the order of ark.site, judged by ark.lib.pairs. `more`: for M.database_side, by pair.
function M.databases(engine, containers, more)
  local pairs_found = {}
  ops.each(site.databases, {}, function(pair, index)
    pairs_found[index] = judge_pair(engine, pair.name, M.select(containers, { class = "database", pair = pair.name }),
      more and more[pair.name])
  end)
  return pairs_found
end

--- Asks all running name servers for their brokers. Returns {brokers, asked, problems}. A broker counts if any server
--- lists it, because a name server that lost its brokers still answers. If not all list it, `everywhere` is false,
--- which is also a problem. `said`: what servers have answered already, by the id of their container. `is_unknown`: a
--- running name server gave no list.
function M.brokers(engine, containers, said)
  local servers = M.select(containers, { component = site.components.name_server, running = true })
  local report = { brokers = {}, asked = {}, problems = {} }
  local listed_by = {}
  local results = ops.each(servers, {}, function(server)
    local result, problem = said and said[server.id], nil
    if not result then result, problem = M.ask(engine, server, site.commands.brokers) end
    if not result then return { problem = problem } end
    local brokers, is_unknown = answers.brokers(result.stdout)
    if result.exit_code ~= 0 or is_unknown then
      return { problem = answers.unexpected(site.commands.brokers, result) }
    end
    return { brokers = brokers }
  end)
  for index, server in ipairs(servers) do
    local answer = results[index].value
    if answer.problem then
      report.problems[#report.problems + 1] = server.name .. ": " .. answer.problem
      report.is_unknown = true
    else
      report.asked[#report.asked + 1] = server.name
      for _, broker in ipairs(answer.brokers) do
        if not listed_by[broker.address] then
          listed_by[broker.address] = 0
          report.brokers[#report.brokers + 1] = broker
        end
        listed_by[broker.address] = listed_by[broker.address] + 1
      end
    end
  end
  for _, broker in ipairs(report.brokers) do
    broker.everywhere = listed_by[broker.address] == #report.asked
    if not broker.everywhere then
      report.problems[#report.problems + 1] = broker.address .. " is not listed by every name server"
    end
  end
  if #report.asked == 0 then report.problems[#report.problems + 1] = "no name server could be queried" end
  return report
end

local function is_manager(container)
  if container.class ~= "base" then return false end
  return container.is_manager or container.name:find(site.swarm_manager.name, 1, true) ~= nil
    or (container.command or ""):find("swarm " .. site.swarm_manager.command, 1, true) ~= nil
end

--- Whether one of the containers is a Swarm manager.
function M.have_manager(containers) return lists.find(containers, is_manager) ~= nil end

--- The Swarm managers: a list of {container, host, running, servers, path}. `servers` are the ZooKeeper servers in its
--- arguments.
function M.managers(engine, containers)
  local managers = {}
  for _, container in ipairs(containers) do
    if is_manager(container) then
      local document = container.is_host_down and {} or engine:container(container.id):inspect()
      local servers, path = answers.discovery(document.Args or {})
      managers[#managers + 1] = {
        container = container.name, host = container.host, running = container.running, servers = servers, path = path,
      }
    end
  end
  return managers
end

--- The nodes of Swarm: a list of {name, address, healthy}.
function M.hosts(engine) return answers.swarm_nodes(engine:info()) end

--- The whole site: {hosts, containers, databases, brokers, managers}. For ZooKeeper see ark.lib.ensembles.
--- `containers`: from M.containers, if the caller has them.
function M.read(engine, containers)
  containers = containers or M.containers(engine)
  local survey = { containers = containers }
  ops.group(function(group)
    group:spawn(function() survey.hosts = M.hosts(engine) end)
    group:spawn(function() survey.databases = M.databases(engine, containers) end)
    group:spawn(function() survey.brokers = M.brokers(engine, containers) end)
    group:spawn(function() survey.managers = M.managers(engine, containers) end)
  end)
  return survey
end

return M
