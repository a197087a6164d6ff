-- Runs the examples of tools/declarations/usage that need servers. Each stub must be called, and the calls are
-- checked against the declarations.
-- guides_slow_test.sh has joined the Lua blocks of each page to NAME_guide.lua.
local t = require "ops.test"

local function guide(name, output, prepare)
  t.test(name, function(site)
    prepare(site)
    t.equal(site:run({ name .. "_guide.lua" }).output:sub(1, #output), output)
  end)
end

guide("ssh", "up\nweb1\tup\nweb2\tssh.unreachable\nworkers = 8\nindexed\n", function(site)
  local host, job = site:host "web1", site:at "job reindex"
  site:host("local").files["shop.tar.gz"] = "release"
  host.files = { ["/etc/shop.conf"] = "workers = 2", ["/var/log/shop.log"] = "log" }
  host:on("read", { "uptime" }, { stdout = "up" })
  site:at("host web2"):on("read", { "uptime" }, t.error "ssh.unreachable")
  host:on("run", { "nginx", "-s", "reload" }, {})
  host:on("start_job", "reindex", job)
  job:on("wait_exited", { stdout = "indexed" })
  job:on("delete", nil)
end)

guide("http", "2.1\n404\norders 7\n", function(site)
  local http = site:at "http"
  http:on("get_json", t.like "/version$", { version = "2.1" })
  http:on("get", t.like "/health$", { status = 200 })
  http:on("query", t.like "/_count$", { status = 200, body = '{"count":3}' })
  http:on("post", t.like "/login$", { status = 200, cookies = { session = "4f1c" } })
  http:on("post", t.like "/drain$", { status = 200 })
  http:on("get", t.like "/orders$", { status = 200 })
  http:on("get", t.like "/maintenance$", { status = 404 })
  http:on("get", t.like "/metrics$", { status = 200, body = "orders 7" })
end)

guide("docker", "web\tshop:2.0\n137\ttrue\nbye\nshop@sha256:0a\ttrue\n", function(site)
  local engine, web = site:at "engine unix:///var/run/docker.sock", site:at "container web"
  engine:on("container", "web", web)
  engine:on("containers", { { name = "web", image = "shop:2.0" } })
  engine:on("volumes", { { name = "cache" } })
  engine:on("delete_volume", "cache", nil)
  engine:on("load_image", { "shop:2.1" })
  engine:on("pull", { pinned = "shop@sha256:0a", changed = true })
  web:on("status", { exit_code = 137, oom_killed = true })
  web:on("logs", { { text = "bye" } })
  web:on("restart", nil)
  web:on("wait_running", {})
  web:on("read", {})
  web:on("run", {})
  web:on("recreate", web)
end)

guide("k8s", "web-1\tcrash loop\n80%\n", function(site)
  local cluster, web = site:at "cluster prod", site:at "deployment shop/web"
  local pod, node = site:at "pod shop/db-0", site:at "node n1"
  cluster:on("workload", "deployment/web", web)
  cluster:on("pods", { { name = "web-1", problem = "crash loop" } })
  cluster:on("apply", {})
  cluster:on("object", "job", "migrate", site:at "job shop/migrate")
  site:at("job shop/migrate"):on("wait_completed", {})
  cluster:on("pod", "db-0", pod)
  cluster:on("node", "n1", node)
  web:on("set_image", nil)
  web:on("wait_rolled_out", {})
  pod:on("read", { stdout = "80%" })
  node:on("drain", {})
  node:on("uncordon", nil)
end)

guide("mysql", "7\n1\n1\n11\trow\t2\ttrue\nrunning\trunning\t3\n512\n", function(site)
  local db, replica = site:at "mysql db1", site:at "mysql db2"
  db:on("query", t.like "^SELECT", { { id = 7 } })
  db:on("execute", t.like "^UPDATE", { affected = 1 })
  db:on("execute", t.like "^SET SESSION", {})
  db:on("execute", t.like "^ALTER TABLE", {})
  db:on("blockers", { { id = 11, lock = "row", blocks = 2, certain = true } })
  db:on("set_read_only", true, nil)
  replica:on("replica_status", { io = "running", applier = "running", lag = 3 })
  replica:on("wait_caught_up", {})
  replica:on("apply_relay_log", {})
  replica:on("reset_replica", nil)
  replica:on("set_read_only", false, nil)
  replica:on("replicate_from", nil)
  site:at("mysql"):on("dump", { size = 512, path = "seed.sql.zst" })
  site:at("mysql"):on("restore", {})
end)

guide("zk", "zk1:2181\t3\nconnected\nmode\topen\n", function(site)
  local z = site:at "ensemble zk1:2181,zk2:2181,zk3:2181"
  site:at("zk"):on("ensemble", { leader = "zk1:2181", serving = 3 })
  site:at("ensemble zk1:2182,zk2:2182,zk3:2182"):on("session", { state = "connected" })
  z:on("children", "/shop", { "mode" })
  z:on("get", "/shop/mode", { data = "open", stat = { version = 4 } })
  z:on("create", "/shop/limits/orders", "/shop/limits/orders")
  z:on("set", "/shop/mode", "maintenance", { version = 4 }, {})
  z:on("set", "/shop/mode", "open", {})
  z:on("subtrees", "/", { { path = "/shop", nodes = 3, unread = 0 } })
  z:on("clients", { { address = "192.0.2.7:4100", received = 9, watches = 2 } })
  z:on("lock_queue", "/locks/shop", { { holds = true, address = "192.0.2.7:4100", owner = "0x1" } })
end)

guide("keepalived", "db1\nfalse\nequal priorities\nvrrp_instance VI_1 {\n  priority 90\n}\n", function(site)
  local pair = site:at "keepalived of db1, db2"
  pair:on("find_holder", "db1")
  pair:on("status", { split = false, problems = { { text = "equal priorities" } } })
  pair:on("switch", "db2", {})
  site:at("keepalived of host db1"):on("reload", {})
end)

t.test("the examples of the ready steps in the reference", function(site)
  local host = site:host "web1"
  site:host("local").files = { ["files/backup.sh"] = "true\n", ["shop.conf.j2"] = "port {{ port }}\n",
    ["shop-1.1.tar.gz"] = t.archive { shop = "new" } }
  host.files = { ["/etc/default/shop"] = "RELEASE=0.9\n", ["/etc/hosts"] = "", ["/etc/my.cnf"] = "[mysqld]\n",
    ["/opt/shop/0.9/shop"] = "old", ["/run/reboot-required"] = "" }
  host.services.nginx, host.sysctl["vm.swappiness"] = "stopped", "60"
  site:at("http"):on("chunks", "https://shop.example/agent", { "test" })
  site:run { "ready_steps.lua" }
  t.equal({ host.files["/etc/shop.conf"], host.files["/etc/default/shop"], host.services.nginx, host.reboots },
    { "port 8080\n", "RELEASE=1.1\n", "running", 1 })
end)
