-- Tests the first four examples of docs/guides/customising.md on the recordings of the libraries.
-- guide_slow_test.sh runs it.
local t = require "ops.test"

local STOP = { "ark.maintenance.stop", target = "ark1", writable_side = "outage" }

local function options(edit, fails) return { inventory = "ark/site.yml", scripts = edit, fails = fails } end

local function texts(changes)
  local list = {}
  for index, change in ipairs(changes) do list[index] = change.text end
  return list
end

--- Checks that changes with these patterns exist, in this order.
local function in_order(changes, patterns)
  local all, from = table.concat(texts(changes), "\n"), 1
  for _, pattern in ipairs(patterns) do
    from = select(2, all:find(pattern, from))
    t.truthy(from, pattern .. " at its position in:\n" .. all)
  end
end

-- The recording has the answers of the default order. These reads do not depend on the order.
local function in_any_order(site)
  for _, call in ipairs { "alive", "container", "containers", "find_container", "read", "status", "inspect", "info" } do
    site:unchanged(t.any, call)
  end
end

--- A container that starts and stops on request. `on_stop`: optional.
local function live_container(site, name, status, on_stop)
  local container = site:at("container " .. name)
  container:on("status", function() return { status = status, started_at = "2020-01-01T00:00:00Z", exit_code = 0 } end)
  container:allow("start", function() status = "running" end)
  container:allow("stop", function(...)
    status = "exited"
    if on_stop then on_stop(...) end
  end)
  return container
end

local READY = { "test", "-e", "/run/orders.ready" }

t.test("a check that fails leads to a restart", function(site)
  site:replay "ark/recover.rec"
  local is_ready = false
  local broker = live_container(site, "task_1207_g0_csb-broker_csb_1", "exited", function() is_ready = true end)
  broker:on("read", READY, function() return { exit_code = is_ready and 0 or 1 } end)
  site:at("container task_1207_g0_csb-broker_csb_2"):on("read", READY, {})
  in_order(site:run("ark.recover", options "check_and_probe").changes, { ": start", ": stop", ": start" })
end)

t.test("the rollback of a failed recovery stops no container", function(site)
  site:replay "ark/recover.rec"
  in_any_order(site)
  live_container(site, "task_1207_g0_csb-broker_csb_1", "exited"):on("read", READY, { exit_code = 1 })
  site:at("container task_1207_g0_csb-broker_csb_2"):on("read", READY, {})
  site:run("ark.recover", options("check", "procedure.failed"))
  t.equal(site:rollback().changes, {})
end)

t.test("a check replaces a probe that always fails", function(site)
  site:replay "ark/recover.rec"
  local probes = 0
  for number = 1, 2 do
    local broker = site:at("container task_1207_g0_csb-broker_csb_" .. number)
    broker:allow("read", { "/home/admin/bin/check_service.sh" }, function()
      probes = probes + 1
      return { exit_code = 1 }
    end)
    broker:on("read", READY, {})
  end
  site:run("ark.recover", options "check")
  t.equal({ site:differences(), probes }, { {}, 0 })
end)

local NAME_SERVER, MANAGER = "task_1207_g0_middleware-mq-deploy-namesrv_mq_1", "task_1207_g0_txc-server_txc_1"

local function replay_stop(site)
  site:replay "ark/stop.rec"
  in_any_order(site)
  for _, name in ipairs { NAME_SERVER, MANAGER } do live_container(site, name, "running") end
end

t.test("the stop order of the vendor's guide", function(site)
  replay_stop(site)
  in_order(site:run(STOP, options "order").changes, { "zk_middleWare_1: stop", "myadm", "namesrv_mq_1: stop",
    "scale%-down", "txc_1: stop", "ovs: stop" })
end)

t.test("a resume keeps the order with which its run began", function(site)
  replay_stop(site)
  site:at("container task_1207_g0_ark-metadb_ark_2"):once("run", { "myadm", "stop" }, { exit_code = 1 })
  site:run(STOP, options("edited", "docker.exit"))
  t.equal(site:rollback({ fails = "procedure.no_return" }).changes, {})
  local resumed = site:resume { env = { DEFAULT_ORDER = "yes" } }
  in_order(resumed.changes, { "ark_2: stop", "namesrv_mq_1: stop", "scale%-down", "txc_1: stop", "ovs: stop" })
  t.truthy(resumed.output:find("stop_order has changed, but this run keeps the order", 1, true), resumed.output)
end)

t.test("an order that cannot work changes nothing", function(site)
  site:replay "ark/stop.rec"
  t.equal(site:run(STOP, options("manager_first", "script.site")).changes, {})
end)

t.test("another start order", function(site)
  site:replay "ark/stop.rec"
  site:run(STOP, options "early_databases")
  site:replay "ark/start.rec"
  in_any_order(site)
  -- The first container that starts tests the network.
  local first = site:at "container task_1207_g0_dbpaas-metadb_minidbpaas_1"
  first:on("read", { "cat", "/proc/net/route" },
    { stdout = "Iface\tDestination\tGateway\tFlags\neth0\t00000000\t0100000A\t0003\n" })
  first:on("read", t.like "^ping ", {})
  in_order(site:run({ "ark.maintenance.start", target = "ark1" }, options "early_databases").changes,
    { "systemctl", "myadm", "scale%-up" })
end)

local GATEWAY = "task_1207_g0_order-gateway_csb_1"

t.test("a new type is started, and restarted although its stop command fails", function(site)
  site:replay "ark/gateway_recover.rec"
  local grace
  local gateway = live_container(site, GATEWAY, "exited", function(how) grace = how.grace end)
  gateway:on("read", t.like "/opt/orders/bin/status", function() return { exit_code = grace and 0 or 1 } end)
  gateway:on("run", { "/opt/orders/bin/start" }, {})
  gateway:on("run", { "/opt/orders/bin/stop" }, { exit_code = 1 })
  site:at("container task_1207_g0_order-gateway_csb_2"):on("read", t.like "/opt/orders/bin/status", {})
  -- The new type has no known port, so the test of the network has other targets than the recorded one.
  site:at("container task_1207_g0_drds-manager_drds"):on("read", t.like "for target; do", {})
  in_order(site:run("ark.recover", options "type").changes,
    { ": start", "bin/start", "bin/stop", "csb_1: stop", ": start", "bin/start" })
  t.equal(grace, "2m")
end)

t.test("a maintenance stops the server of a new type, and not its container if that fails", function(site)
  site:replay "ark/gateway_stop.rec"
  in_any_order(site)
  local gateway, exit_code = site:at("container " .. GATEWAY), 1
  gateway:on("run", { "/opt/orders/bin/stop" }, function() return { exit_code = exit_code } end)
  site:equivalent("container " .. GATEWAY, "stop")
  local failed = site:run(STOP, options("type", "group.failed"))
  t.equal(table.concat(texts(failed.changes), "\n"):find("gateway_csb_1: stop"), nil)
  t.equal(site:rollback({ fails = "procedure.no_return" }).changes, {})
  -- The end of the container's main process kills the command.
  exit_code = 137
  in_order(site:resume().changes, { "bin/stop", "gateway_csb_1: stop", "ovs: stop" })
end)

t.test("an upgrade of HotDB copies the files to keep, and names the others", function(site)
  site:replay "hotdb/pair.rec"
  local copied = {}
  for _, name in ipairs { "hotdb1", "hotdb2" } do
    local host = site:at("host " .. name)
    host:on("read", t.like "%-ignore_readdir_race",
      { stdout = "f 9 conf/site.jks\0\0f 9 lib/site-audit.jar\0\0f 9 lib/other.jar\0\0end\n" })
    host:on("read", t.like "xargs %-0 %-r sha256sum", {})
    host:on("run", t.like "cp %-a %-%-parents", function(_, how) copied[name] = how.stdin end)
  end
  site:at("local"):on("read", t.like "%-%-quoting%-style=literal", { stdout = require "package_listing" })
  site:at("local"):on("read", t.like "2%.5%.4.* %-%-to%-command=printf",
    { stdout = "0a  hotdb-server/bin/check_hotdb_process.sh\n" })
  site:unchanged(t.any, "read")
  local result = site:run({ "hotdb.upgrade.pair", nodes = { "hotdb1", "hotdb2" }, sql = "hotdb_config_2.5.4.sql",
    package = "hotdb-server-2.5.4-20200320-linux.tar.gz" }, { inventory = "hotdb/site.yml", scripts = "keep" })
  local kept = "conf/site.jks\0lib/site-audit.jar\0"
  t.equal(copied, { hotdb1 = kept, hotdb2 = kept })
  t.truthy(result.output:find("will lack the site's lib/other.jar\n", 1, true), result.output)
end)
