-- What the library assumes about an Ark site. The checks take a world of ark.lib.recovery.world or ark.lib.site_access.
-- If it has a `machine`, only that host is checked.
local doctor = require "ops.doctor"
local settings = require "ark.lib.checks.settings"

-- Loads a module when one of its functions is called: these checks need most of the library, and few procedures do.
---@param name string
---@return table
local function on_demand(name)
  return setmetatable({}, { __index = function(_, field)
    return function(...) return require(name)[field](...) end
  end })
end
local containers, hosts = on_demand "ark.lib.checks.containers", on_demand "ark.lib.checks.hosts"

---@param class string
---@return function
local function running(class)
  return function(world) return containers.running(class)(world) end
end

return doctor.declare("ark", {
  { id = "settings", check = settings.check,
    text = "Both database orders name each control database once, and each class in `classes` exists.",
    source = "maintenance guide 2.3.2, 3.4", setting = "ark.site" },
  { id = "recoveries", check = settings.recoveries,
    text = "Each recovery names a procedure that exists.",
    source = "fault recovery guide 1 to 4", setting = "recoveries in ark.recovery.settings" },
  { id = "sudo", subjects = hosts.all, check = hosts.sudo, is_prerequisite = true,
    text = "The login may run any command as root with sudo.",
    source = "deployment guide 3.2", setting = "ssh_as_user_password in the inventory" },
  { id = "host tools", subjects = hosts.all, check = hosts.tools,
    text = "Each host has systemd and the usual tools, and `ps -eo pid,args` lists its processes.",
    source = "deployment guide 3.2: CentOS or RHEL 7.2", setting = "the host's packages" },
  { id = "Docker", subjects = hosts.all, check = hosts.docker,
    text = "Docker is a systemd service with API 1.23 or newer, and the login reaches it, with sudo if necessary.",
    source = "maintenance guide 2.5; deployment guide 3.1.1",
    setting = "docker_endpoint in the inventory; docker in ark.site" },
  { id = "Swarm", check = hosts.swarm,
    text = "A Swarm manager answers, and reports each host whose Docker runs as healthy.",
    source = "maintenance guide 2.1.1; the source of Swarm 1.2.6",
    setting = "swarm, swarm_cert_path in the inventory" },
  { id = "Swarm managers", check = containers.managers,
    text = "The site has three managers, and their arguments name their ZooKeeper servers.",
    source = "maintenance guide 2.1", setting = "swarm_manager in ark.site" },
  { id = "client node", check = hosts.client_node,
    text = "At least one host has ark.properties or the image registry, and so is a client node.",
    source = "deployment guide 6; fault recovery guide 5.2", setting = "client_node in ark.site" },
  { id = "classes", check = containers.classes,
    text = "Each container is recognised by its labels, its name or its image.",
    source = "maintenance guide 2.3, 2.4; fault recovery guide 2.4", setting = "classes in ark.site" },
  { id = "ZooKeeper", check = containers.ensembles,
    text = "The ZooKeeper containers of one product are one ensemble. This machine reaches all servers.",
    source = "fault recovery guide 2.4, 4.3.1; ADHA's port is a guess",
    setting = "zookeeper_port, zookeeper_ports in ark.site" },
  { id = "database pairs", check = containers.database_pairs,
    text = "Each control database is two containers.",
    source = "maintenance guide 2.3.2", setting = "databases in ark.site" },
  { id = "database tools", subjects = running "database", check = containers.database_tools,
    text = "`dbs`, `my`, `myadm` and `pgrep` are programs in each control database's container.",
    source = "maintenance guide 2.3.2, 3.4", setting = "commands in ark.site" },
  { id = "database output", subjects = running "database", check = containers.database_output,
    text = "`dbs` prints [RW] or [RO] as read_only says, `my 3306` takes -e and --batch, and pgrep finds the server.",
    source = "fault recovery guide 4.2 has the marks; the rest is a guess", setting = "commands in ark.site" },
  { id = "database data", subjects = running "database", check = containers.database_data,
    text = "A control database has its data below /u01/my3306/data.",
    source = "a guess", setting = "database_data in ark.recovery.settings" },
  { id = "database restart", needs_change = "it needs a restart of a database",
    text = "`myadm stop` and `myadm start` can be repeated, and a server starts read-only.",
    source = "maintenance guide 2.3.2, 3.4", setting = "commands in ark.site" },
  { id = "business databases", check = containers.business_databases,
    text = "The platform lists the business databases, and the inventory has their hosts and an account.",
    source = "fault recovery guide 4.1", setting = "dbnode_user, dbnode_password in the inventory" },
  { id = "broker list", subjects = running "broker", check = containers.broker_list,
    text = "`mqadmin clusterList` in a name server lists each broker under the address of its container or host.",
    source = "fault recovery guide 3.2; the source of RocketMQ 3.x", setting = "commands.brokers in ark.site" },
  { id = "broker role", subjects = running "broker", check = containers.broker_role,
    text = "ZooKeeper has each broker's group, and a JSON object that maps its address to a brokerId.",
    source = "fault recovery guide 3.2; the shape of the JSON is a guess",
    setting = "broker_names, broker_states in ark.recovery.settings" },
  { id = "broker stop", needs_change = "it needs a stop of a broker",
    text = "A broker writes its messages to disk within 60 s of SIGTERM.",
    source = "maintenance guide 2.3.3", setting = "times.broker_grace in ark.site" },
  { id = "DRDS ports", subjects = running "drds_server", check = containers.drds_ports,
    text = "A middleware container on another host can test the ports of a DRDS node.",
    source = "fault recovery guide 1.3", setting = "drds_ports, commands.connect in ark.site" },
  { id = "domains", check = containers.domains,
    text = "Each DNCS node lists its domains as JSON, and the site has registrators.",
    source = "fault recovery guide 3.8", setting = "commands.domains, components in ark.recovery.settings" },
  { id = "gateway", subjects = hosts.all, check = containers.gateway,
    text = "A container with its own address can read its routes and ping its gateway.",
    source = "deployment guide 7.2", setting = "vlan, commands.ping in ark.site" },
  { id = "consoles", check = containers.consoles,
    text = "The consoles of ARMS and the monitor of ADHA are found by their processes.",
    source = "fault recovery guide 1.4, 4.3.2", setting = "commands in ark.recovery.settings" },
  { id = "run scripts", check = hosts.run_scripts,
    text = "The control host has the containers' `docker run` commands, without shell variables.",
    source = "fault recovery guide 2.4", setting = "control_host, run_scripts in the inventory" },
})
