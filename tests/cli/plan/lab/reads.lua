-- opshost plan reads.lua FOLDER: calls every function that is declared as reading, and prints its name.
local call = require "support.call_reads"
local docker, http, machine, mysql = require "docker", require "http", require "local", require "mysql"
local ssh, zk = require "ssh", require "zk"

local folder = ...
local login = { host = "127.9.0.1", port = tonumber(os.getenv "LAB_SSH_PORT"), config = "none",
  key = os.getenv "LAB_SSH_KEY", known_hosts = os.getenv "LAB_SSH_KNOWN_HOSTS", user = "root" }
local socket, ensemble = "unix://" .. os.getenv "LAB_DOCKER_SOCKET", os.getenv "LAB_ZK_CONNECT"
local url, direct = "http://127.0.0.1:" .. os.getenv "WEB_PORT" .. "/file", { proxy = "none" }

local function file_reads(directory, ...)
  local file = directory .. "/file"
  return { { "read", { "cat", file } }, { "read_file", file }, { "stat", file }, { "exists", file },
    { "list", directory }, { "checksum", file }, ... }
end

call("local", machine, file_reads(".", { "temp" }, { "port_answers", "127.0.0.1", 9 }, { "read_stdin" },
  { "stdin_lines" }, { "lines", "file" }))
local of_http = call("http", http, { { "get", url, direct }, { "head", url, direct }, { "get_json", url, direct },
  { "chunks", url, direct }, { "answers", url, direct }, { "query", url, { proxy = "none", json = { a = 1 } } } })
call("http", http, { { "retry_after", of_http.get } })

local host = call("ssh", ssh, { { "connect", login }, { "hosts", { login } }, { "default_user", ssh.connect(login) },
  { "host_keys", { host = login.host, port = login.port, known_hosts = "no_known_hosts" } },
  { "folded", ssh.hosts({ login }):read { "true" } } }).connect
local of_host = call("Host", host, file_reads(folder, { "alive" }, { "job", "reads" },
  { "forward", { port = login.port } }))
call("Job", of_host.job, { { "status" }, { "wait_exited" }, { "follow" } })
call("Forward", of_host.forward, { { "port" } })

local of_docker = call("docker", docker, { { "connect", socket }, { "cluster", { one = docker.connect(socket) } } })
local of_engine = call("Engine", of_docker.connect, { { "alive" }, { "ping" }, { "version" }, { "info" },
  { "containers" }, { "container", "reads" }, { "find_container", "reads" }, { "find_exec", "0" }, { "images" },
  { "image", "lab/busybox:1" }, { "find_image", "lab/busybox:1" }, { "networks" }, { "network", "none" },
  { "find_network", "none" }, { "volumes" }, { "events", { since = "10m" } } })
-- The lab has no registry.
assert(not pcall(of_docker.connect.registry_digest, of_docker.connect, "127.0.0.1:9/shop:1"))
print("Engine:registry_digest")
call("Container", of_engine.container, file_reads("/data", { "id" }, { "name" }, { "inspect" }, { "status" },
  { "wait_running" }, { "wait_healthy" }, { "logs" }, { "stats" }))
call("Container", of_docker.connect:container("reads-ended"), { { "wait_exited" } })
call("Image", of_engine.image, { { "id" }, { "name" }, { "inspect" } })
call("Network", of_engine.network, { { "id" }, { "name" }, { "inspect" } })
call("Cluster", of_docker.cluster, { { "listing" }, { "containers" }, { "container", "reads" }, { "engine", "one" } })

local replica = mysql.connect { socket = os.getenv "LAB_MYSQL_REPLICA_SOCKET", user = "root" }
local db = call("mysql", mysql, { { "connect", { socket = os.getenv "LAB_MYSQL_PRIMARY_SOCKET", user = "root" } },
  { "dump_rules" },
  { "parse", "DO 1" }, { "parse_changes", "DROP TABLE a" }, { "to_epoch", "2020-01-01 00:00:00" }, { "from_epoch", 1 },
  { "to_seconds", "01:00:00" }, { "gtid_compare", "0-1-5", "0-1-7" }, { "gtid_subtract", "0-1-5", "0-1-7" },
  { "gtid_union", "0-1-5", "0-1-7" }, { "topology", { replica = replica } } }).connect
local SELECT = "SELECT * FROM reads_db.t"
local QUERIES = { { "query", SELECT }, { "one", SELECT }, { "rows", SELECT, {} } }
call("Rows", call("Database", db, { { "alive" }, { "variables", "port" },
  { "session", function(session) call("Session", session, QUERIES).rows:close() end }, unpack(QUERIES) }).rows,
  { { "close" } })
call("Database", replica, { { "replica_status" }, { "replica_channels" }, { "replica_settings" },
  { "wait_caught_up", db },
  { "gtids" }, { "wait_relay_log" }, { "blockers" } })

local keeper = call("zk", zk, { { "connect", { hosts = ensemble } }, { "ask", ensemble:match("[^,]*"), "srvr" },
  { "ensemble", ensemble }, { "ensemble_text", zk.ensemble(ensemble) } }).connect
call("Client", keeper, { { "alive" }, { "session" }, { "get", "/" }, { "find_node", "/" }, { "exists", "/" },
  { "children", "/" }, { "acl", "/" }, { "watch", "/", is_endless = true }, { "contenders", "/reads" }, { "sync", "/" },
  { "subtrees", "/" }, { "clients" }, { "lock_queue", "/" },
  { "walk", "/" }, { "wait_node", "/", function() return true end }, { "lock", "/reads/lock", {}, function() end } })

call("Host", host, { { "get", folder .. "/file", "file" }, { "get", folder .. "/file", "new" } })
-- Last, because its commit is a planned change.
db:transaction(function(transaction)
  call("Transaction", transaction, QUERIES).rows:close()
  call("Transaction", transaction, { { "execute", "DELETE FROM reads_db.t" } })
end)
