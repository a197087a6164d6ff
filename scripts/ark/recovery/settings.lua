-- Settings of recoveries; those of the site itself are in ark.site.
-- Change them under `settings.ark.recovery` in /etc/opshost/scripts/site.lua (`opshost help overrides`).
local site = require "ark.site"

local settings = {}

-- What recovers which containers, in their order inside a phase of ark.recover: those that others need come first. An
-- entry names an `ark.recovery` procedure and its containers, by class or by components, in their order too; the last
-- one is for all others. Control databases come in the order of their start, which ark.site has. To add an entry, copy
-- the whole list.
-- @type recoveries.#.procedure procedure in ark.recovery
settings.recoveries = {
  { procedure = "zookeeper", components = { "zk" } },
  { procedure = "control_database", class = "database" },
  { procedure = "adha", components = { "adha-console" } },
  { procedure = "dncs", components = { "middleware-dncs" } },
  { procedure = "container", components = { "registrator", "middleware-mq-deploy-namesrv" } },
  { procedure = "broker", class = "broker" },
  { procedure = "txc", components = { "txc-server" } },
  { procedure = "csb", components = { "csb-broker" } },
  { procedure = "arms", components = { "tlog-hbase", "jstorm", "tlogst", "tlog-console", "arms-console-process" } },
  { procedure = "business_database", class = "business_database" },
  { procedure = "container", components = { "drds-manager" } },
  { procedure = "drds_server", class = "drds_server" },
  { procedure = "container" },
}

-- Procedures of containers that are needed to switch business databases over: they are recovered before a switch.
-- @type for_switches.* boolean
settings.for_switches = { zookeeper = true, adha = true }

-- Components of which a procedure needs the containers.
settings.components = { adha = "adha-console", dncs = "middleware-dncs", registrator = "registrator" }
-- Components whose containers keep data that their other nodes have, too. One is recreated without a question
-- only while those are healthy.
-- @type replicated.* boolean
settings.replicated = { zk = true, ["tlog-hbase"] = true }

-- Further labels of containers: the port of a web console, and its domain in DNCS.
settings.labels = { port = "alimw.port", domain = "alimw.domain" }

-- Web consoles that run beside other programs of their container, by component: the name in the path of their Tomcat.
-- @type consoles.* string
settings.consoles = { ["arms-console-process"] = "arms-console", ["tlog-console"] = "tlog-console" }

-- The control database in which the platform lists the business databases, and the schema with its tables. The
-- inventory has the account for the business databases themselves: `dbnode_user`, and `dbnode_password` as a reference.
settings.platform_database = { pair = "dbpaas-metadb_dbpaas", schema = "dbpaas" }
-- Folder that each database has in its data: of a control database in its container, of a business database on its
-- host. PORT is replaced.
settings.database_data = "/u01/my3306/data/mysql"
settings.instance_data = "/u01/myPORT/data/mysql"

-- systemd unit of Swarm's ZooKeeper on the hosts.
settings.swarm_zookeeper = "zookeeper"

-- Where the brokers' failover keeps their groups and roles, in the middleware's ZooKeeper; and the folder with a
-- broker's messages in its container.
settings.broker_names = "/mq/brokerNames/cluster"
settings.broker_states = "/MQFailover/StateMachine"
settings.broker_store = "/home/admin/store"
-- Folder for copies of a broker's messages on the hosts. Only root may write above it.
settings.work_folder = "/var/lib/ark-recovery"

-- From these metrics on a host of ARMS is overloaded: percent, and bytes a second in one direction. A gigabit card has
-- 125 MB/s.
settings.overload = { cpu = 30, disk = 30, traffic = 100e6 }

-- How often an applier that stops again and again is repaired, until a person has to look.
settings.replication_repairs = 5
-- Guide 4.1.3: the value for SET GLOBAL while a replica applies events that its parallel workers have refused.
settings.slave_parallel_workers = 0
-- Before the repair of a duplicate key, the tables of its transaction are copied to this schema, on that server alone.
-- If they have more than `most`, database support has to repair it.
settings.saved_tables = { schema = "opshost_saved", most = "2GiB" }
-- How often a run, and each resume of it, recovers the same thing that fails or breaks again.
settings.attempts = 3
-- Further columns whose values are not shown, besides those that opshost knows as possible secrets: Lua patterns for
-- their names in lower case.
-- @type secret_columns.# string
settings.secret_columns = {}

-- Commands. Those for business databases run on their host, the others in a container. PORT is replaced. The start
-- and stop of containers and control databases are in `commands` of ark.site.
settings.commands = {
  -- Guide 2.4, on the host: fetches the image of a container that is recreated.
  pull_image = { "docker", "pull", "IMAGE" },
  -- Guide 3.8. Prints {"count": N, "doms": [...]}.
  domains = { "curl", "-sS", "--max-time", "5", "http://127.0.0.1/vipserver/api/allDomNames" },
  -- Guide 4.3.1. Prints ZooKeeper's answer to "srvr". The last word is replaced by the port of its ensemble.
  zookeeper_state = { "timeout", "5", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/$0 && printf srvr >&3 && cat <&3",
    tostring(site.zookeeper_port) },
  -- Guide 4.3.2. Exit code 0: the monitor of ADHA runs.
  adha_monitor = { "pgrep", "-f", "zkmcon -c" },
  -- Guide 1.4. The name of a console is appended.
  console_process = { "sh", "-c", "pgrep -f \"taobao-tomcat-7.*[.]$0\"" },
  -- Guide 1.4, likewise.
  console_stop = { "sh", "-c", "pkill -TERM -f \"taobao-tomcat-7.*[.]$0\"" },
  -- Guide 1.4, likewise.
  console_start = { "sh", "-c", "exec bash /home/admin/taobao-tomcat-7.*.$0/bin/startup.sh" },
  -- Guide 3.4. The number of days is appended.
  metrics = { "tsar", "-n" },
  -- Guide 4.1.3.
  instance_start = { "myadm", "-P", "PORT", "-d", "startup" },
  -- Exit code 1 without output means that no server runs. The brackets keep it from finding itself.
  instance_process = { "pgrep", "-f", "[/]u01/myPORT/" },
  -- Guide 4.1.3.
  instance_log = { "tail", "-n", "20", "/u01/myPORT/log/alert.log" },
}

-- Timeouts.
settings.times = {
  -- Until a host that may be down counts as down.
  connect = "5s",
  -- Until a host that was switched on answers.
  boot = "15m",
  -- Until every name server lists a broker that runs.
  listed = "30s",
  -- Until a restarted node of DNCS has copied the domains of the others.
  domains = "15s",
  -- Until ADHA has switched a business database over: by the guide it takes less than a minute.
  switch = "90s",
  -- Until a database that was down has applied what it missed.
  catch_up = "10m",
  -- One comparison of a table.
  compare = "30s",
  -- Until a database is rebuilt from its partner, by people.
  rebuild = "24h",
  -- Until an image is there that a host lacks; one copy of a broker's messages.
  image = "30m",
  store = "4h",
}

return settings
