-- What is known of a compute node that is switched off: on this machine, with packages that are made here.
local machine = require "local"
local ops = require "ops"
local package_file = require "hotdb.lib.package_file"
local program = require "hotdb.lib.program"
local site = require "hotdb.site"
local switched_off = require "hotdb.lib.switched_off"
local t = require "testing"
local test = t.test

local ME = machine.read({ "id", "-un" }).stdout:match("%S+")

-- A node below a folder of its own, with the packages 2.5.3 and 2.5.4 beside each other. `port`: one that answers.
local function site_with(port)
  local folder = machine.temp()
  machine.run(ops.shell [[
    for version in 2.5.3-20190821 2.5.4-20200320; do
      mkdir -p hotdb-server/lib hotdb-server/conf
      echo "$version" >hotdb-server/lib/hotdb.jar
      echo default >hotdb-server/conf/server.xml
      tar -czf "hotdb-server-$version.tar.gz" hotdb-server
    done
    rm -r hotdb-server]], { cwd = folder })
  site.root, site.owner = folder, { user = ME, group = ME }
  local node = program.open({
    name = "db3",
    read = function(_, command, options) return machine.read(command, options) end,
    java_programs = function() return {} end,
    port_answers = function(_, number) return number == port end,
  }, "node")
  return node, assert(package_file.open(folder .. "/hotdb-server-2.5.4-20200320.tar.gz"))
end

-- Installs a package; the site has changed its configuration.
local function install(node, version)
  machine.run(ops.shell(("tar -xf hotdb-server-%s-*.tar.gz && echo own >hotdb-server/conf/server.xml"):format(version)),
    { cwd = site.root })
  return { name = node.name, running = false, ports = { service = 3323, manager = 3325 } }
end

test("its files tell the version", function()
  local node, package = site_with()
  local state = install(node, "2.5.3")
  t.equal({ switched_off.read(node, state, package) }, { true, "it has version 2.5.3-20190821" })
  t.equal({ state.version, state.has_files }, { "2.5.3-20190821" })
  state = install(node, "2.5.4")
  t.equal({ switched_off.read(node, state, package) }, { true, "it has version 2.5.4-20200320" })
  t.equal({ state.version, state.has_files }, { "2.5.4-20200320", true })
end)

test("a person names the version of files that no package has", function()
  local node, package = site_with()
  local state = install(node, "2.5.3")
  machine.write_file(site.root .. "/hotdb-server/lib/hotdb.jar", "repaired")
  t.equal({ switched_off.read(node, state, package) },
    { false, "cannot determine the version of the compute node on db3: "
    .. "no package beside hotdb-server-2.5.4-20200320.tar.gz has its files. Put its package there, or name it with "
    .. "--from VERSION" })
  t.equal(state.version, nil)
  t.equal({ switched_off.read(node, state, package, "2.5.3-20190821") }, { true, "it has version 2.5.3-20190821" })
  t.equal({ state.version, state.has_files }, { "2.5.3-20190821" })
end)

test("a port that answers belongs to another program", function()
  local node, package = site_with(3325)
  t.equal({ switched_off.read(node, install(node, "2.5.3"), package) },
    { false, "no process of it is left, but its manager port 3325 answers: another program has it" })
end)

test("an upgrade that was cut off before its last step has left files of another owner", function()
  local node, package = site_with()
  local state = install(node, "2.5.4")
  site.owner = { user = "hotdb", group = "hotdb" }
  t.equal({ switched_off.read(node, state, package) }, { false, ("%s has the new version and belongs to %s, so hotdb "
    .. "cannot start it; run there: chown -R hotdb:hotdb %s"):format(node.folder, ME, node.folder) })
end)

test("the names of those that are switched off", function()
  local nodes, states = { { name = "a" }, { name = "b" }, { name = "c" } }, {}
  for _, node in ipairs(nodes) do states[node.name] = { running = node.name == "b" } end
  t.equal(switched_off.names(nodes, states), "a, c")
  t.equal(switched_off.names({ nodes[2] }, states), nil)
end)
