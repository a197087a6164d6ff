-- The run scripts of a task: how its archive is read, and where its containers go.
local base_scripts = require "ark.lib.deployment.base_scripts"
local driver = require "products.driver"
local fake = require "products.ark.fake_site"
local ipv4 = require "ark.lib.deployment.ipv4"
local middleware_steps = require "ark.steps.deployment.middleware"
local t = require "testing"
local task = require "ark.lib.deployment.task"
local version = require "ops.version"
local test = t.test

test("files of an archive have their exact text", function()
  t.equal(task.files("4 a/b.sh\nx\n2 0 empty\n3 c\n9 d"), {
    { path = "a/b.sh", text = "x\n2 " }, { path = "empty", text = "" }, { path = "c", text = "9 d" },
  })
end)

test("no container of an archive is left out in silence", function(site)
  local function read(texts, fails)
    local files = {}
    for i, text in ipairs(texts) do files[i] = ("%d %d.sh\n%s"):format(#text, i, text) end
    local client = fake.machine { name = "h1", answers = { any = function() return table.concat(files) end } }
    return driver.run(site, { "ark.lib.deployment.task.read", client, "task_7.tgz", {} }, { fails = fails })
  end
  t.equal(#read({ "#!/bin/sh\ndocker pull i\nexec docker run -d --name=a i run\n", "notes\n" }).value, 1)
  local failure = read({ "docker run --name=a i\ndocker run --name=b i", "docker -H :4000 run --name=c i",
    "docker run i", "docker run --name=../d i", "docker run --name=e i" }, "procedure.refused")
  t.equal(failure.message, [[
run scripts of task_7.tgz are not understood:
  1.sh: it makes 2 containers; give each a script of its own
  2.sh: its container is not created by a plain `docker run`
  3.sh: its container has no valid --name
  4.sh: its container has no valid --name]])
end)

local function script(component, number, fields)
  local one = { name = ("%s_%d"):format(component, number), component = component, product = "p", labels = {} }
  for name, value in pairs(fields or {}) do one[name] = value end
  return one
end

test("containers of a kind go to different hosts, and those that exist stay", function()
  local scripts = { script("db", 1), script("db", 2), script("zk", 1), script("zk", 2), script("zk", 3) }
  local hosts = { { name = "h1" }, { name = "h2" }, { name = "h3" } }
  local places, problems = task.places(scripts, hosts, { db_1 = "h2", zk_2 = "h1" })
  t.equal(#problems, 0)
  t.equal(places.db_1, "h2")
  t.equal(places.zk_2, "h1")
  t.truthy(places.db_2 ~= "h2", "the sides of a pair are apart")
  t.truthy(places.zk_1 ~= "h1" and places.zk_3 ~= "h1" and places.zk_1 ~= places.zk_3, "the members are apart")
end)

test("a folder named after a host decides, and so do labels", function()
  local drds = { ["com.docker.swarm.constraints"] = '["nodetype==drds"]' }
  local scripts = { script("a", 1, { host = "h2" }), script("drds-server", 1, { labels = drds }) }
  local places = task.places(scripts, { { name = "h1" }, { name = "h2", labels = { nodetype = "drds" } } }, {})
  t.equal(places, { a_1 = "h2", ["drds-server_1"] = "h2" })
  local _, problems = task.places(scripts, { { name = "h1" }, { name = "h2" } }, {})
  t.equal(problems, { "drds-server_p: no host has the label nodetype=drds" })
end)

test("each container has its own constraints, and all of them count", function()
  local function wants(number, rules)
    return script("a", number, { labels = { ["com.docker.swarm.constraints"] = rules } })
  end
  local hosts = { { name = "h1", labels = { room = "x" } }, { name = "h2", labels = { room = "y" } },
    { name = "h3", labels = { room = "x", disk = "ssd" } } }
  t.equal(task.places({ wants(1, '["room==y"]'), wants(2, '["disk==ssd","room==x"]'), script("a", 3) }, hosts, {}),
    { a_1 = "h2", a_2 = "h3", a_3 = "h1" })
  t.equal(#select(2, task.places({ wants(1, '["room==x","room==y"]') }, hosts, {})), 1)
end)

test("a constraint that is not understood is not ignored", function()
  local labels, hosts = { ["com.docker.swarm.constraints"] = '["nodetype!=drds"]' }, { { name = "h1" } }
  t.equal((select(2, task.places({ script("a", 1, { labels = labels }) }, hosts, {}))), {
    "a_1: its constraint nodetype!=drds is not understood; put its script in a folder with the name of its host" })
  t.equal((select(2, task.places({ script("a", 1, { labels = labels, host = "h1" }) }, hosts, {}))), {})
end)

test("a resume notices containers that the archive has gained or lost", function()
  local scripts = { script("a", 1), script("b", 1) }
  t.equal(task.assign(scripts, { a_1 = "h1", b_1 = "h2" }), {})
  t.equal({ scripts[1].host, scripts[2].host }, { "h1", "h2" })
  t.equal(task.assign(scripts, { a_1 = "h1", c_1 = "h2" }), { "b_1", "c_1" })
end)

test("a task that does not fit the network is told all of it", function()
  local network = { name = "vlan7", pool = assert(ipv4.pool(ipv4.subnet "10.0.1.0/24", 10, 20)) }
  local function at(number, address, name)
    return script("a", number, { address = address, spec = { network = name or "vlan7" } })
  end
  t.equal(task.problems({ at(1, "10.0.1.10"), at(2, "10.0.1.20"), at(3, nil, "host") }, network), {})
  t.equal(task.problems({ at(1, "10.0.1.10"), at(1, "10.0.1.11"), at(2, "10.0.1.10"), at(3, "10.0.1.21"),
    at(4, "10.0.1.12", "vlan8") }, network), {
    "a_1: two run scripts create it",
    "a_2: a_1 has the address 10.0.1.10, too",
    "a_3: its address 10.0.1.21 is not among 10.0.1.10 to 10.0.1.20",
    "a_4: its network is vlan8, and not vlan7",
  })
end)

local function names(parts)
  local list = {}
  for i, part in ipairs(parts) do
    local scripts = {}
    for j, one in ipairs(part.scripts) do scripts[j] = one.component end
    list[i] = part.name .. ": " .. table.concat(scripts, " ")
  end
  return list
end

test("databases come first, then what finds names in this version", function()
  local scripts = { script("haproxy", 1), script("middleware-dncs", 1), script("tlog", 1), script("zk", 1),
    script("ark-metadb", 1, { class = "database" }) }
  t.equal(names(middleware_steps.parts(scripts, version.parse "3.0.9")), { "metadata databases: ark-metadb",
    "HAProxy: haproxy", "coordination: zk", "middleware: middleware-dncs tlog" })
  t.equal(names(middleware_steps.parts(scripts, version.parse "3.1.0")), { "metadata databases: ark-metadb",
    "DNCS and DNS: middleware-dncs", "coordination: zk", "middleware: haproxy tlog" })
end)

test("the base is made from the settings, with managers on three hosts", function()
  local hosts = {}
  for i = 1, 4 do hosts[i] = { name = "h" .. i, address = "10.0.0." .. i } end
  local images = { "base/openvswitch:2", "base/networkplugin:1", "base/swarm:1", "alios/zookeeper:3" }
  local about = { hosts = hosts, client = "h1", managers = { hosts[1], hosts[2], hosts[3] }, images = images,
    registry = "registry.site", folder = "/images" }
  local scripts, problems = base_scripts.read(about)
  t.equal(#problems, 0)
  local counts = {}
  for _, one in ipairs(scripts) do
    t.equal(one.class, "base")
    counts[one.name] = (counts[one.name] or 0) + 1
  end
  t.equal(counts, { registry = 1, ovs = 4, vlan = 4, ["swarm-zookeeper"] = 3, ["swarm-agent"] = 4,
    ["swarm-manager"] = 3 })
  t.equal(scripts[2].spec.image, "registry.site/base/openvswitch:2")
  t.equal(scripts[#scripts].text:match("zk://%S+"), "zk://10.0.0.1:2181,10.0.0.2:2181,10.0.0.3:2181/swarm")

  about.images = { images[2], images[3], images[4], "other/zookeeper:4" }
  t.equal((select(2, base_scripts.read(about))), { "ovs: no package has an image whose name contains openvswitch",
    "swarm-zookeeper: several images have zookeeper in their names: alios/zookeeper:3, other/zookeeper:4" })
end)
