-- The build of a compute node that reports only its version: on this machine, with packages that are made here.
local build = require "hotdb.lib.build"
local machine = require "local"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local package_file = require "hotdb.lib.package_file"
local t = require "testing"
local test = t.test

local folder = machine.temp()
machine.run(ops.shell [[
  mkdir hotdb-server
  for version in 2.5.3-20190601 2.5.3-20190821 2.5.3-20191001 2.5.4-20200320; do
    printf %s "$version" >hotdb-server/hotdb.jar
    tar -czf "hotdb-server-$version.tar.gz" hotdb-server
  done]], { cwd = folder })

local function package_of(version) return package_file.open(("%s/hotdb-server-%s.tar.gz"):format(folder, version)) end

-- The outcome of the checks for a cluster without downtime. `answer`: to the question about the build.
local function outcome(installed, to, from, answer)
  machine.write_file(folder .. "/hotdb-server/hotdb.jar", installed)
  local node = { name = "db1", kind = "node", folder = folder .. "/hotdb-server",
    machine = { read = function(_, command, options) return machine.read(command, options) end } }
  local ctx = { refuse = function(_, _, seen) error(seen, 0) end, choose = function() return assert(answer) end }
  local state, package = { name = "db1", version = "2.5.3" }, package_of(to)
  local ok, problem = pcall(node_upgrade.check, ctx, { node }, { db1 = state },
    answer and "single node" or "cluster without downtime", package, { from = from, licence = {} })
  if not ok then return problem end
  return build.is_upgraded(ctx, state, package) and "unchanged" or "from " .. build.of(state)
end

test("the date comes from the files, else from --from", function()
  t.equal(outcome("2.5.3-20190821", "2.5.4-20200320"), "from 2.5.3-20190821")
  t.equal(outcome("patched", "2.5.4-20200320", "2.5.3-20190901"), "from 2.5.3-20190901")
  t.truthy(outcome("patched", "2.5.4-20200320"):find("without a known build date"))
  t.truthy(outcome("2.5.3-20190601", "2.5.4-20200320", "2.5.3-20190901"):find("20190601 runs"))
end)

test("another build of the same version", function()
  t.equal(outcome("2.5.3-20190821", "2.5.3-20191001"), "from 2.5.3-20190821")
  t.equal(outcome("2.5.3-20191001", "2.5.3-20191001"), "unchanged")
  t.equal(outcome("2.5.3-20191001", "2.5.3-20190821"), "2.5.3-20190821 is older than 2.5.3-20191001, which runs")
  t.equal(outcome("patched", "2.5.3-20191001", nil, "other"), "from 2.5.3")
  t.equal(outcome("patched", "2.5.3-20191001", nil, "same"), "unchanged")
end)

test("the old defaults are not guessed among several builds", function()
  t.equal(package_file.find_old(package_of "2.5.4-20200320", "2.5.3"), nil)
  t.equal(package_file.find_old(package_of "2.5.4-20200320", "2.5.3-20190821").build_date, "20190821")
end)
