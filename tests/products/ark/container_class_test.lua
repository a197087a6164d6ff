-- What a container of an Ark site is taken for.
local container_class = require "ark.lib.container_class"
local t = require "testing"
local test = t.test

local function container(fields)
  return {
    name = fields.name or "some",
    image = fields.image or "registry.example/ark/service:1.0.0",
    command = fields.command or "run",
    labels = fields.labels or {},
  }
end

local function class(fields)
  local found = container_class.of(container(fields))
  return found.class, found
end

local function labels(component, product)
  return { ["ark.component"] = component, ["ark.product"] = product }
end

test("a name's parts", function()
  t.equal(container_class.parse_name("task_12_g0_dbpaas-metadb_minidbpaas_2"),
    { task = "12", group = "0", component = "dbpaas-metadb", product = "minidbpaas", number = 2 })
  t.equal(container_class.parse_name("task_12_g3_arms-console-process_arms"),
    { task = "12", group = "3", component = "arms-console-process", product = "arms" })
  for _, name in ipairs { "ovs", "task_x_g0_a_b", "task_1_g0_a", "my_task_1_g0_a_b", "task_1_g0_a_b_c_1" } do
    t.equal(container_class.parse_name(name), nil)
  end
end)

test("the base: by image, command and name, and by the two names that say nothing of it", function()
  t.equal(class { image = "registry.example/base/openvswitch:2.3.2" }, "base")
  t.equal(class { image = "base/networkplugin:1.1.3" }, "base")
  t.equal(class { command = "/swarm join" }, "base")
  t.equal(class { name = "swarm-agent" }, "base")
  t.equal(class { name = "ovs" }, "base")
  t.equal(class { name = "vlan" }, "base")
end)

test("not the base: a registry's or a container's name that only begins like it", function()
  for _, image in ipairs {
    "swarm.example/ark/service:1", "swarm.example:5000/ark/service@sha256:00ff", "localhost/ark/service:swarm",
  } do
    t.equal(class { image = image }, "unknown")
  end
  t.equal(class { name = "vlan2" }, "unknown")
end)

test("a label decides before anything of the base does", function()
  local is, found = class {
    name = "task_1_g0_swarm-console_butler_1", image = "base/swarm:1", labels = labels("swarm-console", "butler"),
  }
  t.equal({ is, found.why }, { "middleware", "its label says swarm-console" })
end)

test("every control database, and what only looks like one", function()
  local expected = {
    { "hitsdb-mysql", "minidbpaas", "hitsdb-mysql_minidbpaas" },
    { "hitsdb-mysql", "dbpaas", "hitsdb-mysql_dbpaas" },
    { "ark-metadb", "ark", "ark-metadb" },
    { "dbpaas-metadb", "minidbpaas", "dbpaas-metadb_minidbpaas" },
    { "dbpaas-metadb", "dbpaas", "dbpaas-metadb_dbpaas" },
  }
  for _, row in ipairs(expected) do
    local name = ("task_9_g0_%s_%s_1"):format(row[1], row[2])
    local is, found = class { name = name, labels = labels(row[1], row[2]) }
    t.equal({ is, found.pair, found.number }, { "database", row[3], 1 })
    is, found = class { name = name }
    t.equal({ is, found.pair }, { "database", row[3] })
  end
  t.equal(class { name = "task_9_g0_dbpaas-metadb-backup_dbpaas_1" }, "unknown")
  t.equal(class { name = "task_9_g0_dbpaas-metadb_otherdbpaas_1" }, "unknown")
end)

test("as in the guides, the name or the image alone tells what a container is", function()
  for _, row in ipairs {
    { "task_1_g0_mq-broker_mq_1", "r.example/x/middleware-mq-deploy-broker:1", "broker" },
    { "task_1_g0_metadb_ark_1", "r.example/centos-ark-metadb@sha256:0a", "database", "ark-metadb" },
    { "dbpaas-metadb_minidbpaas_2", "mysql:5.6", "database", "dbpaas-metadb_minidbpaas" },
    { "task_1_g0_metadb_other_1", "x/dbpaas-metadb:1", "unknown" },
    { "task_1_g0_tools_mq_1", "x/middleware-mq-deploy-broker-tools:1", "unknown" },
    { "task_1_g0_middleware-mq-deploy-namesrv_mq_1", "x/middleware-mq-deploy-broker:1", "middleware" },
    { "eager_turing", "gliderlabs/registrator:v7", "middleware", "registrator" },
    { "task_1_g0_adha-zk_dbpaas_1", "x/base:1", "middleware", "zk" },
    { "task_1_g0_coordinator_dbpaas_1", "x/centos-zookeeper:1", "middleware", "zk" },
    { "task_1_g0_zookeeper-exporter_butler_1", "x/base:1", "middleware", "zookeeper-exporter" },
    { "happy_bell", "x/ark-metadb:1", "unknown" },
    { "task_1_g0_adha-console_adha", "x/adha-zk:1", "middleware", "adha-console" },
    { "swarm-zookeeper", "x/zookeeper:1", "base" },
  } do
    local is, found = class { name = row[1], image = row[2] }
    t.equal({ row[1], is, row[4] and (found.pair or found.component) }, { row[1], row[3], row[4] })
  end
end)

test("the settings can give a container its component", function()
  local classes = require("ark.site").classes
  classes.one, classes.two = { component = "dbpaas-metadb", product = "dbpaas" }, "database"
  local one, two = select(2, class { name = "one" }), class { name = "two" }
  classes.one, classes.two = nil, nil
  t.equal({ one.class, one.pair, two }, { "database", "dbpaas-metadb_dbpaas", "unknown" })
end)

test("broker and DRDS server have classes of their own, their neighbours have not", function()
  t.equal(class { labels = labels("middleware-mq-deploy-broker", "mq") }, "broker")
  t.equal(class { labels = labels("middleware-mq-deploy-namesrv", "mq") }, "middleware")
  t.equal(class { labels = labels("drds-server", "drds") }, "drds_server")
  t.equal(class { labels = labels("drds-manager", "drds") }, "middleware")
end)

test("label and name that contradict each other are for a person", function()
  local is, found = class { name = "task_1_g0_drds-server_drds_1", labels = labels("txc-server", "txc") }
  t.equal({ is, found.why }, { "unknown", "its label says the component is txc-server, its name says drds-server" })
  is, found = class { name = "task_1_g0_dbpaas-metadb_minidbpaas_1", labels = labels("dbpaas-metadb", "dbpaas") }
  t.equal({ is, found.why }, { "unknown", "its label says the product is dbpaas, its name says minidbpaas" })
end)

test("what nothing is known of", function()
  local is, found = class { name = "debug" }
  t.equal({ is, found.why },
    { "unknown", "its labels, name and image match no rule" })
end)

test("one that stands beside its new one, or is not finished, is not taken for it", function()
  for name, kept in pairs {
    ["task_1_g0_zk_middleWare_1.old-0123456789ab"] = true, ["task_1_g0_zk_middleWare_1.new"] = true,
    ["task_1_g0_zk_middleWare_1"] = false,
  } do
    local is, found = class { name = name, labels = labels("zk", "middleWare") }
    t.equal({ name, is, found.is_kept == true }, { name, "middleware", kept })
  end
end)
