-- What an installation works with, read before its first change: ark.properties, the task, the packages of images, and
-- the hosts as they are. Refuses what does not fit together.
local base_scripts = require "ark.lib.deployment.base_scripts"
local customer_database = require "ark.lib.deployment.customer_database"
local connection_vars = require "shared.lib.connection_vars"
local docker = require "docker"
local earlier_places = require "ark.lib.deployment.earlier_places"
local existing = require "ark.lib.deployment.existing"
local host_labels = require "ark.lib.deployment.host_labels"
local image_packages = require "ark.lib.deployment.image_packages"
local inventory = require "ops.inventory"
local ipv4 = require "ark.lib.deployment.ipv4"
local machine = require "ark.lib.machine"
local properties_check = require "ark.lib.deployment.properties_check"
local readiness = require "ark.lib.deployment.readiness"
local settings = require "ark.deployment.site"
local site = require "ark.site"
local site_access = require "ark.lib.site_access"
local ssh = require "ssh"
local survey = require "ark.lib.deployment.survey"
local task = require "ark.lib.deployment.task"
local virtual_mode = require "ark.lib.deployment.virtual_mode"

local M = {}

-- An address or a name in ark.properties.
local function text_of(value) return type(value) == "number" and ipv4.text(value) or value end

-- The hosts of the inventory that ark.properties lists, too. For virtual machines it lists none.
local function check_hosts(ctx, hosts, client, values)
  local problems, known = {}, {}
  for _, host in ipairs(values.hosts and hosts or {}) do known[host.address] = host.name end
  for _, number in ipairs(values.hosts or {}) do
    local address = ipv4.text(number)
    if not known[address] then problems[#problems + 1] = address .. " is not in the inventory" end
    known[address] = nil
  end
  for address, name in pairs(known) do
    problems[#problems + 1] = ("%s (%s) is not in ark.properties"):format(name, address)
  end
  if ipv4.text(values.client) ~= client.address then
    problems[#problems + 1] = ("the client is %s there, and not %s"):format(ipv4.text(values.client), client.name)
  end
  table.sort(problems)
  if #problems > 0 then
    ctx:refuse("inventory and ark.properties have different hosts", table.concat(problems, "; "))
  end
end

local function read_properties(ctx, client, folder)
  local place = properties_check.place_on(client.ssh)
  local found = properties_check.read(place, folder, "physical", client.name)
  local mode = virtual_mode.is_meant(found.values.mode) and "virtual" or "physical"
  if mode == "virtual" then found = properties_check.read(place, folder, mode, client.name) end
  for _, warning in ipairs(found.warnings) do ctx:log(warning) end
  if #found.problems > 0 then ctx:refuse(properties_check.problem_text(found)) end
  return found.values, mode
end

-- The hosts that get Swarm managers, the client host first.
local function managers(hosts, client)
  local list = { client }
  for _, host in ipairs(hosts) do
    if host.name ~= client.name and #list < site.swarm_manager.count then list[#list + 1] = host end
  end
  -- Two of them have no majority when one is down.
  return #list < site.swarm_manager.count and { client } or list
end

local function connect(world)
  world.of = {}
  for _, host in ipairs(world.hosts) do
    local opened = machine.open(host)
    if not connection_vars(host).docker_endpoint then
      -- A login has its groups from its beginning, and the account gets Docker's group on the way. So this is a
      -- connection of its own, which begins with its first use.
      opened.engine = docker.connect("unix:///var/run/docker.sock",
        { via = ssh.connect { host = host, as_user = false, keepalive = "10s" }, timeout = site.times.start })
    end
    world.of[host.name] = opened
  end
  world.client = world.of[world.client_name]
end

local function read_network(values)
  local subnet = values.subnet
  return {
    name = base_scripts.filled(settings.network_name, { VLAN = tostring(values["VLAN id"]) }), vlan = values["VLAN id"],
    gateway = ipv4.text(values.gateway), subnet = ("%s/%d"):format(ipv4.text(subnet.first), subnet.bits),
    pool = ipv4.pool(subnet, values["first address"], values["last address"]),
  }
end

-- Puts each container of the task on a host.
local function place(ctx, world)
  local hosts = {}
  for i, host in ipairs(world.hosts) do hosts[i] = { name = host.name, labels = host_labels.read(ctx, host) } end
  local places = ctx:fact("places of the containers", function()
    local places, problems = task.places(world.scripts, hosts, earlier_places.read(ctx, world))
    if #problems > 0 then ctx:refuse("the task cannot be placed:\n  " .. table.concat(problems, "\n  ")) end
    return places
  end)
  local strangers = task.assign(world.scripts, places)
  if #strangers > 0 then
    ctx:refuse("the containers in the task's archive have changed since this run began; restore the old archive, or "
      .. "abandon the run and start a new one", table.concat(strangers, ", "))
  end
end

-- Without outside access the client host takes the place of the registries that the run scripts name.
local function read_registries(ctx, world, is_online)
  local names = image_packages.registries(world.scripts)
  if #names == 0 then ctx:refuse("no image of the task has a registry in its name; download the task again") end
  world.is_online, world.registry, world.registries = is_online, names[1], is_online and {} or names
  world.packages = ctx:fact("packages", function()
    return is_online and {} or image_packages.find(world.client, world.registry_folder)
  end)
end

local function read_base(ctx, world, client)
  local images = ctx:fact("images of the packages", function()
    return world.is_online and {} or image_packages.images(world.client, world.registry_folder, world.packages)
  end)
  local problems
  world.base, problems = base_scripts.read { hosts = world.hosts, client = client.name, images = images,
    managers = managers(world.hosts, client), registry = world.registry, folder = world.registry_folder,
    is_online = world.is_online, mode = world.mode }
  if #problems > 0 then
    ctx:refuse("the base has no images; see base_containers in ark.deployment.site:\n  "
      .. table.concat(problems, "\n  "))
  end
end

local function open(ctx, p)
  local all = ctx:fact("hosts", inventory.hosts)
  local sorted, client = survey.sort(all), site_access.host(ctx, all, p.target)
  local world = { hosts = sorted.hosts, sorted = sorted, client_name = client.name }
  connect(world)
  local values, mode = read_properties(ctx, world.client, p.folder)
  check_hosts(ctx, world.hosts, client, values)
  world.release, world.user, world.ntp = values.version, values.user, text_of(values["NTP server"])
  world.docker_folder, world.registry_folder = values["Docker folder"], values["image registry"]
  world.mode, world.network = mode, mode == "physical" and read_network(values) or nil
  world.database = customer_database.open(world.client, values, text_of(values["metadata address"]))
  local name, archive = task.find(ctx, world.client, p.folder, p.task)
  world.scripts_folder = ("%s/%s/%s"):format(p.folder, settings.tasks, name)
  world.scripts = task.read(ctx, world.client, archive, world.hosts)
  local problems = world.network and task.problems(world.scripts, world.network)
    or virtual_mode.bind(world.scripts, world.hosts)
  if #problems > 0 then
    ctx:refuse(("%s does not match ark.properties; correct one of them in Panama:\n  %s"):format(archive,
      table.concat(problems, "\n  ")))
  end
  read_registries(ctx, world, values["outside access"].yes)
  place(ctx, world)
  if mode == "virtual" then virtual_mode.give_addresses(ctx, world) end
  read_base(ctx, world, client)
  world.used = existing.check(ctx, world)
  return world, { mode = mode, version = tostring(values.version), ntp = world.ntp, packages = true,
    gateway = world.network and world.network.gateway, subnet = values.subnet }
end

-- The platform's tools use this account, and reach its files on all hosts.
local function check_login(ctx, world)
  for _, host in ipairs(world.found.hosts) do
    if not host.seen then ctx:refuse(("%s does not answer: %s"):format(host.name, host.problem)) end
    if host.seen.user ~= world.user then
      ctx:refuse(("the login of %s is %s, and ark.properties has the account %s: log in with that "
        .. "account"):format(host.name, host.seen.user, world.user))
    end
  end
end

-- Entries for /etc/hosts: all hosts by their own names, and the registry on the client host.
local function names_of(world, found)
  local entries = {}
  for i, host in ipairs(world.hosts) do
    entries[#entries + 1] = { address = host.address, name = found.hosts[i].seen.host_name }
    if host.name ~= found.hosts[i].seen.host_name then
      entries[#entries + 1] = { address = host.address, name = host.name }
    end
  end
  for _, name in ipairs(world.registries) do
    entries[#entries + 1] = { address = world.client.address, name = name:match("^[^:]+") }
  end
  return entries
end

--- Reads all that. `p`: the parameters of ark.deployment.install. Returns what the steps call `world`:
---   hosts, of, client   the hosts of the inventory; each as `ark.lib.machine` has it, by its name; the client host so
---   scripts, base       the run scripts of the task and of the base, each with its `host`; kept in `scripts_folder`
---   sorted, found       as `ark.lib.deployment.survey` and `ark.lib.deployment.readiness` return them
---   accepted            {number = true}: requirements that may fail
---   mode                "physical" or "virtual" machines
---   network             {name, vlan, gateway, subnet, pool} of the containers; nil on virtual machines
---   used                {address = true} of the containers that were there
---   interfaces          network cards by host
---   database, schemas   as `ark.lib.deployment.customer_database` has them
---   names               entries for /etc/hosts
--- and values of ark.properties: release, user, ntp, docker_folder, registry_folder.
function M.read(ctx, p)
  local accepted = readiness.accepted(ctx, p.accept)
  local world, about = open(ctx, p)
  world.accepted, world.schemas = accepted, p.schemas
  local database = world.database and customer_database.check(ctx, world.database, accepted)
  world.found = readiness.require_hosts(ctx, world.sorted, about, accepted, database)
  check_login(ctx, world)
  world.names, world.interfaces = names_of(world, world.found), {}
  for _, host in ipairs(world.found.hosts) do world.interfaces[host.name] = host.seen.interface end
  return world
end

return M
