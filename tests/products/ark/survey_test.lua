-- A survey of a site that is made up: what no real site shows on demand.
-- opshost: not portable
local fake = require "bindings.docker.fake_engine"
local machine = require "local"
local survey = require "ark.lib.survey"
local t = require "testing"
local test = t.test

local DATABASE = { ["ark.component"] = "hitsdb-mysql", ["ark.product"] = "dbpaas" }
local NAME_SERVER = { ["ark.component"] = "middleware-mq-deploy-namesrv", ["ark.product"] = "mq" }

-- A running container; `answers` has a result by the first word of a command.
local function container(host, name, labels, answers)
  return { host = host, name = name, labels = labels, answers = answers or {} }
end

local function summary_of(one, id, swarm)
  return {
    id = id, name = (swarm and one.host .. "/" or "") .. one.name, image = one.image or "ark/service:1",
    command = one.command or "run", labels = one.labels, addresses = {}, status = one.status or "running",
  }
end

local function engine_of(list, swarm)
  local engine = {}
  function engine.containers(_, options)
    t.equal(options.all, true)
    local summaries = {}
    for id, one in ipairs(list) do summaries[#summaries + 1] = summary_of(one, tostring(id), swarm) end
    return summaries
  end
  function engine.info() return { Name = "only" } end
  function engine.container(_, id)
    local one = list[tonumber(id)]
    return {
      read = function(_, command) return one.answers[command[1]] end,
      inspect = function() return { Args = one.arguments } end,
    }
  end
  return engine
end

local function said(text) return { exit_code = 0, stdout = text, stderr = "" } end
local function failed(text) return { exit_code = 1, stdout = "", stderr = text } end

local REPLICATES = [[my() {
  [ "$*" = '3306 -e SHOW SLAVE STATUS\G' ] && cat <<'END'
                   Master_Host: 10.0.1.9
                   Master_Port: 3306
              Slave_IO_Running: Yes
             Slave_SQL_Running: Yes
         Seconds_Behind_Master: 0
END
}
]]

test("names without a host belong to the one engine there is", function()
  local list = survey.containers(engine_of({ container("h1", "ovs", {}) }, false))
  t.equal({ list[1].host, list[1].name, list[1].class }, { "only", "ovs", "base" })
end)

test("by host and name, whatever order the engine lists them in; a host's name says nothing of a container", function()
  local list = survey.containers(engine_of({
    container("swarm-1", "b", {}), container("h2", "z", {}), container("swarm-1", "a", {}),
  }, true))
  local shown = {}
  for _, one in ipairs(list) do shown[#shown + 1] = one.host .. "/" .. one.name .. " " .. one.class end
  t.equal(shown, { "h2/z unknown", "swarm-1/a unknown", "swarm-1/b unknown" })
end)

-- A database's container, where a shell runs what is asked: `dbs` and `my` as functions of that shell.
local function database_with(script, status)
  local database = container("h1", "task_1_g0_hitsdb-mysql_dbpaas_1", DATABASE)
  local engine = engine_of({ database }, true)
  function engine.container()
    return {
      read = function(_, command)
        local line = command[1] == "sh" and command[3] or '"$@"'
        return machine.read({ "sh", "-c", "pgrep() { echo 7; }\n" .. (script or "") .. "\n" .. line, "sh",
          unpack(command) }, { accept = "any" })
      end,
    }
  end
  local one = survey.containers(engine)[1]
  one.running = status ~= "exited"
  return survey.database_side(engine, one)
end

test("a side that is well", function()
  local side = database_with("dbs() { echo 'mysql 3306 [RO]'; }\n" .. REPLICATES)
  t.equal({ side.container_runs, side.server_runs, side.role, side.replication.from, side.error },
    { true, true, "RO", "10.0.1.9:3306" })
end)

test("a side whose replication does not answer, as while it is being stopped, still has its role", function()
  local silent = { ["GET /v1.41/info"] = { status = 500, json = { message = "no answer" } } }
  fake.with_engine(fake.modern(silent), function(docker)
    local database = container("h1", "task_1_g0_hitsdb-mysql_dbpaas_1", DATABASE)
    local engine = engine_of({ database }, true)
    function engine.container()
      return { read = function(_, command)
        if command[1] == "sh" then docker:info() end
        return said "mysql 3306 [RW]\n"
      end }
    end
    local side = survey.database_side(engine, survey.containers(engine)[1])
    t.equal({ side.server_runs, side.role, side.replication }, { true, "RW", nil })
    t.truthy(side.error:find("no answer", 1, true), side.error)
  end)
end)

test("a side whose server is dead, and one whose container is", function()
  local side = database_with("dbs() { echo no server >&2; return 1; }; pgrep() { return 1; }\n" .. REPLICATES)
  t.equal({ side.container_runs, side.server_runs, side.role, side.error }, { true, false })
  side = database_with(nil, "exited")
  t.equal({ side.container_runs, side.server_runs }, { false, false })
end)

test("a side that answers, but not what it replicates from", function()
  local side = database_with("dbs() { echo 'mysql 3306 [RW]'; }\nmy() { echo 'ERROR 1227: denied' >&2; return 1; }")
  t.equal(side.error, "its replication could not be queried: ERROR 1227: denied")
end)

test("each plausible output of dbs gives the role, and none hides a dead server", function()
  for _, output in ipairs { "[RW]", "\27[32m[RW]\27[0m", "port: 3306\nstate: [RW]", "3307 [RO]\n[RW] my3306" } do
    local dbs = ("dbs() { echo '%s'; }\n"):format(output)
    t.equal(database_with(dbs .. REPLICATES).role, "RW")
    for _, dead in ipairs { "my() { echo 'ERROR 2002 (HY000)' >&2; return 1; }",
      "my() { echo 'not started'; return 1; }; pgrep() { return 1; }" } do
      local side = database_with(dbs .. dead)
      t.equal({ side.server_runs, side.role, side.is_unknown }, { false })
    end
  end
end)

test("empty, failed, truncated and foreign output of dbs or my is unknown, and blocks the guard", function()
  local dbs = "dbs() { echo '[RW]'; }\n"
  for _, script in ipairs { REPLICATES, "dbs() { :; }\n" .. REPLICATES, "dbs() { echo '3306 [R'; }\n" .. REPLICATES,
    "dbs() { echo '[RW] [RO]'; }\n" .. REPLICATES, dbs, dbs .. "my() { :; }", dbs .. "my() { echo Usage; }",
    "dbs() { return 1; }", "dbs() { echo 3306 down; echo '3307 [RW]'; }\n" .. REPLICATES,
    "dbs() { echo 'peer:3306 [RO]'; echo '3306 [RW]'; }\n" .. REPLICATES,
    dbs .. "my() { echo 'Slave_IO_Running: Yes'; }" } do
    local side = database_with(script)
    t.equal({ script, side.is_unknown, (require("ark.lib.guards").survivor(side, false)) }, { script, true, false })
  end
  t.equal(database_with(dbs .. 'my() { [ "$3" != "SELECT 6 * 7" ] || echo 42; }').is_unknown, nil)
end)

test("containers of a host that Swarm does not reach do not run, and are not inspected", function()
  local summary = summary_of(container("h1", "swarm-manager", {}), "1", true)
  summary.description, summary.all_addresses = "Host Down", {}
  local engine = { containers = function() return { summary } end }
  local list = survey.containers(engine)
  t.equal({ list[1].status, survey.managers(engine, list)[1].running }, { "host down", false })
  t.equal(require("ark.lib.health").check(engine, list[1]).state, "unknown")
end)

local LISTED = said [[
#Cluster Name     #Broker Name           #BID  #Addr                  #Version
c                 broker-a               0     10.0.1.33:10911        V3
c                 broker-a               1     10.0.1.34:10911        V3
]]
local LISTED_HALF = said "#Cluster Name\nc                 broker-a               1     10.0.1.34:10911        V3\n"

local function brokers(...)
  local list = {}
  for index, answer in ipairs { ... } do
    local name = "task_1_g0_middleware-mq-deploy-namesrv_mq_" .. index
    list[index] = container("h" .. index, name, NAME_SERVER, { sh = answer })
  end
  local engine = engine_of(list, true)
  return survey.brokers(engine, survey.containers(engine))
end

test("brokers that every name server lists", function()
  local found = brokers(LISTED, LISTED)
  t.equal({ #found.brokers, #found.asked, found.problems }, { 2, 2, {} })
  t.equal({ found.brokers[1].everywhere, found.brokers[2].everywhere }, { true, true })
end)

test("a broker that one name server does not list", function()
  local found = brokers(LISTED, LISTED_HALF)
  t.equal(found.problems, { "10.0.1.33:10911 is not listed by every name server" })
  t.equal({ found.brokers[1].everywhere, found.brokers[2].everywhere }, { false, true })
end)

test("a name server that does not answer, and none at all", function()
  local found = brokers(LISTED, failed "connect failed\n")
  t.equal({ #found.brokers, found.problems },
    { 2, { "task_1_g0_middleware-mq-deploy-namesrv_mq_2: `sh /home/admin/rmq/bin/mqadmin clusterList` exited with 1 "
      .. 'and printed "connect failed"' } })
  t.equal(brokers().problems, { "no name server could be queried" })
end)

test("mqadmin exits with 0 after a failure: only a complete list counts", function()
  for _, text in ipairs { "", "RemotingConnectException\n\tat a.B.c(B.java:1)\n", LISTED.stdout:sub(1, -15),
    "#Cluster Name\nException in thread main\n", "<html>\n" } do
    local found = brokers(said(text))
    t.equal({ text, found.asked, found.is_unknown }, { text, {}, true })
  end
  t.equal(#brokers(said("log4j:WARN No appenders\r\n" .. LISTED.stdout:gsub("\n", "\r\n\r\n"))).brokers, 2)
  t.equal(#brokers(said "#Cluster Name  #Broker Name\n").asked, 1)
end)

test("swarm managers, with the ZooKeeper in their arguments", function()
  local manager = container("h1", "swarm-manager", {})
  manager.arguments = { "manage", "zk://10.0.0.1:2181,10.0.0.2:2181/swarm" }
  local other = container("h1", "task_1_g0_swarm-manager-console_butler", {})
  local engine = engine_of({ manager, other }, true)
  t.equal(survey.managers(engine, survey.containers(engine)), { {
    container = "swarm-manager", host = "h1", running = true, path = "/swarm",
    servers = { "10.0.0.1:2181", "10.0.0.2:2181" },
  } })
end)
