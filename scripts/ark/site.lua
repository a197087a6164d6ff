-- Settings of an Ark site: names, classes, orders and commands.
-- Change them under `settings.ark` in /etc/opshost/scripts/site.lua (`opshost help overrides`).
local site = {}

-- Labels of the platform's containers. They take precedence over names.
site.labels = {
  component = "ark.component",
  product = "ark.product",
  probe = "aliyun.probe.cmd",
  probe_url = "aliyun.probe.url",
  probe_delay = "aliyun.probe.initial_delay_seconds",
  probe_timeout = "aliyun.probe.timeout_seconds",
}

-- Lua pattern for task_<task>_g<group>_<component>_<product>[_<number>]. The third capture is everything after the
-- group.
site.container_name = "^task_(%d+)_g(%d+)_(.+)$"

-- Containers of the platform itself. `words`: text in the name, the image's name or the command; `names`: complete
-- names.
site.base = {
  words = { "openvswitch", "networkplugin", "swarm" },
  names = { "ovs", "vlan", "registry" },
}
-- Classes of containers that have neither a label nor a known name: name -> "base", "database", "broker",
-- "drds_server", "middleware"; or name -> { component = "ark-metadb", product = "ark" }. An entry overrides labels,
-- names and images.
-- @type classes.* "base"|"database"|"broker"|"drds_server"|"middleware"|table
site.classes = {}
-- Your own container types, by component. The platform's labels or names give a container's component; for other
-- containers, set `name`, in which * is any text. `probe` is a command that replaces the probe of the labels, or false
-- for no probe; it is the only field for a built-in component. `start` and `stop` are commands for a server that does
-- not start and stop with its container; both must be safe to repeat. `grace` is the timeout of `stop`, and then that
-- of Docker's stop. `recover_before` is a component in `recoveries` of ark.recovery; by default the type comes last.
-- @type container_types.*.name string?
-- @type container_types.*.probe string|boolean?
-- @type container_types.*.start string?
-- @type container_types.*.stop string?
-- @type container_types.*.grace duration?
-- @type container_types.*.recover_before string?
site.container_types = {}

-- Order of the parts of ark.maintenance.stop. "middleware" includes the DRDS-Manager and the name servers, unless the
-- list has the parts "DRDS-Manager" and "name servers". An order that cannot work is refused.
site.stop_order = { "DRDS", "brokers", "middleware", "databases", "base", "Docker" }
-- Order of the parts of ark.maintenance.start.
site.start_order = { "Docker", "base", "middleware", "brokers", "DRDS", "databases" }
-- Stop order of the base. Containers that provide the network stop last and start first.
site.base_stop_order = { "swarm", "networkplugin", "vlan", "openvswitch", "ovs" }

-- Control databases. Each is a pair of containers that replicate from each other. `product` is only needed to
-- distinguish pairs with the same component.
site.databases = {
  { name = "hitsdb-mysql_minidbpaas", component = "hitsdb-mysql", product = "minidbpaas" },
  { name = "hitsdb-mysql_dbpaas", component = "hitsdb-mysql", product = "dbpaas" },
  { name = "ark-metadb", component = "ark-metadb" },
  { name = "dbpaas-metadb_minidbpaas", component = "dbpaas-metadb", product = "minidbpaas" },
  { name = "dbpaas-metadb_dbpaas", component = "dbpaas-metadb", product = "dbpaas" },
}
-- @type database_stop_order order of databases
site.database_stop_order = {
  "hitsdb-mysql_minidbpaas", "hitsdb-mysql_dbpaas", "ark-metadb", "dbpaas-metadb_minidbpaas", "dbpaas-metadb_dbpaas",
}
-- As printed in the maintenance guide; not the reverse of the stop order.
-- @type database_start_order order of databases
site.database_start_order = {
  "dbpaas-metadb_minidbpaas", "ark-metadb", "dbpaas-metadb_dbpaas", "hitsdb-mysql_dbpaas", "hitsdb-mysql_minidbpaas",
}

-- Replication filters that are intended, as ark.recover prints them: "Replicate_Ignore_DB = logs". A replica with any
-- other filter is not healthy, unless it only ignores MySQL's own schemas.
-- @type replication_filters.# string
site.replication_filters = {}

-- Components with steps of their own. All other middleware is just stopped and started.
site.components = {
  broker = "middleware-mq-deploy-broker",
  name_server = "middleware-mq-deploy-namesrv",
  drds_server = "drds-server",
  drds_manager = "drds-manager",
  zookeeper = "zk",
}
-- Middleware that starts before the rest, in this order.
site.middleware_first = { "zk", "middleware-mq-deploy-namesrv" }
-- Swarm managers are base containers with this name or command. `count`: their number in a site.
site.swarm_manager = { name = "swarm-manager", command = "manage", count = 3 }
-- Port of the Swarm managers, unless the inventory's variable `swarm` ("HOST:PORT") sets it.
site.swarm_port = 4000
-- For a Swarm with TLS: a folder on this machine with ca.pem, cert.pem and key.pem. Also a variable of the inventory.
-- @type swarm_cert_path string|boolean
site.swarm_cert_path = false

-- Ports that are open while a DRDS node serves.
site.drds_ports = { 3306, 3406 }

-- Ports that have to answer at the address of each container of a component, such as `["csb-broker"] = { 8086 }`.
-- Those of databases, DRDS nodes, ZooKeeper and web consoles are known. A container without a known port is pinged.
-- @type service_ports.* number[]
site.service_ports = {}

-- systemd units of Docker, and the user that may stop and start them.
-- @type docker.as_user string?
site.docker = { service = "docker", socket = "docker.socket", as_user = "root" }
-- Services that use Docker's socket, and so may start Docker again.
site.docker_users = { "kubelet" }
-- Kernel module of Open vSwitch. If it was loaded before the stop, it is loaded again before the base starts.
site.network_module = "openvswitch"

-- Files that exist only on a client node, which is more than a machine with containers. * is any text.
site.client_node = {
  "/home/*/ark*/conf/ark.properties", "/home/*/ark*/bin/ark.properties", "/root/ark*/*/ark.properties",
  "/home/admin/registry",
}

-- Classes of containers that must not start with Docker after maintenance. Their restart policy is "no" meanwhile.
-- @type held_back.* boolean
site.held_back = { database = true, broker = true, drds_server = true }

-- Port of the middleware's ZooKeeper in each of its containers. Swarm's port is in the arguments of its managers.
site.zookeeper_port = 2188
-- The ZooKeeper containers of each product are one ensemble. This is the product of the middleware's.
site.zookeeper_product = "middleWare"
-- Ports of other ensembles, such as ADHA's, by the name that ark.facts shows. Default: the container's variable
-- zookeeper.port, or 2181.
-- @type zookeeper_ports.* number
site.zookeeper_ports = {}

-- Lua pattern for the names of networks whose containers have addresses of their own.
site.vlan = "^vlan%d+$"

-- Commands of maintenance, which recovery and deployment use too. They run in a container, unless noted.
-- @type commands.container_start.# string
-- @type commands.container_stop.# string
-- @type commands.after_start.* string[]
site.commands = {
  -- On the host, such as { "docker", "stop", "-t", "GRACE", "CONTAINER" }, with GRACE in seconds. Empty: Docker's API.
  -- The `docker restart` of recovery guide 1.12 is this stop, and then `container_start`. Both must be repeatable.
  container_stop = {},
  -- On the host, such as { "docker", "start", "CONTAINER" }. Empty: Docker's API, which an installation always uses.
  container_start = {},
  -- Deployment guide 7.2, on the host. MODULE is `network_module`.
  load_module = { "modprobe", "MODULE" },
  -- Recovery guide 4.2.
  database_role = { "dbs" },
  -- Maintenance guide 3.4.
  database_client = { "my", "3306" },
  -- Maintenance guide 3.4. It must be repeatable.
  database_start = { "myadm", "start" },
  -- Maintenance guide 2.3.2. It must be repeatable.
  database_stop = { "myadm", "stop" },
  -- Exit code 1 without output means that no server runs.
  database_processes = { "pgrep", "-x", "mysqld|mariadbd" },
  -- Maintenance guide 3.4, recovery guide 4.1.3.
  replicate = "START SLAVE",
  -- Recovery guide 4.1.3. These three statements are for control databases.
  stop_replication = "STOP SLAVE",
  -- Maintenance guide 3.4, recovery guide 4.2.
  open_for_writing = "SET GLOBAL read_only = 0",
  -- Command that starts the server, if a container of this component runs but its probe fails. Containers of other
  -- components are restarted. Recovery guide 4.3.2.
  after_start = {
    ["adha-console"] = { "bash", "/u01/TMHA2-SRV/script/check_con_alive.sh" },
  },
  -- Deployment guide 7.2. The gateway's address is appended.
  ping = { "ping", "-c", "1", "-W", "2" },
  routes = { "cat", "/proc/net/route" },
  -- Recovery guide 1.2.
  brokers = { "sh", "/home/admin/rmq/bin/mqadmin", "clusterList" },
  -- An address and a port are appended. Exit code 0: the port is open; 125 and more: the check failed.
  connect = { "timeout", "3", "bash", "-c", "exec 3<>/dev/tcp/$0/$1" },
}

-- Probes that always succeed, and so say nothing about the server.
site.empty_probes = { "/bin/ls", "true", "/bin/true" }

-- Number of middleware containers to stop or start at once.
site.parallel = 4

-- Timeouts and grace times.
site.times = {
  broker_grace = "60s",
  grace = "30s",
  database_start = "300s",
  database_stop = "120s",
  database_level = "60s",
  -- Until a replica that is behind counts as not healthy.
  in_sync = "10s",
  docker = "120s",
  -- Until a ZooKeeper ensemble has a new leader, after its old one was stopped.
  election = "60s",
  start = "300s",
  -- Until a server with a failing probe is restarted, if the recovery finds its container running. Counted from the
  -- container's start.
  found_starting = "300s",
  probe = "300s",
  -- Until a web console or a Swarm manager without a reply counts as hung.
  request = "20s",
}

return site
