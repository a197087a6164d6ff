-- What a package's name and content tell, and which upgrades a pair of versions allows.
local packages = require "hotdb.lib.package"
local version = require "ops.version"
local t = require "testing"
local test = t.test

test("the names of packages", function()
  for name, expected in pairs {
    ["hotdb-server-2.5.4-ga-20190805.tar.gz"] = { "node", "2.5.4-ga-20190805", "20190805" },
    ["/tmp/new/hotdb-management-2.4.9-ga-20190520.tgz"] = { "platform", "2.4.9-ga-20190520", "20190520" },
    ["hotdb-backup-2.1-20190315.tar"] = { "backup_program", "2.1-20190315", "20190315" },
    ["hotdb-listener-0.0.2-linux.tar.gz"] = { "listener", "0.0.2-linux" },
    ["hotdb-server-2.5.6.1.tar.gz"] = { "node", "2.5.6.1" },
  } do
    local package = packages.parse_name(name)
    t.equal({ package.program, package.version, package.build_date }, expected)
  end
end)

test("names that tell no version are refused", function()
  local no_version = " does not contain the version; give the file the name that the vendor gave it, such as "
    .. "hotdb-server-2.5.4-ga-20190805.tar.gz"
  for name, problem in pairs {
    ["hotdb-server-2.5.4.zip"] = " is not a package: its name does not end with .tar.gz, .tgz or .tar",
    ["mysql-8.0.36.tar.gz"] = " is not a HotDB package; the name of a compute node's package begins with hotdb-server-",
    ["hotdb-server.tar.gz"] = no_version,
    ["hotdb-server-latest.tar.gz"] = no_version,
    ["hotdb-server2.5.4.tar.gz"] = no_version,
    ["hotdb-server-2.5.4-ga-20190805 (1).tar.gz"] = no_version,
    ["hotdb-server-2.5.4-ga-20191345.tar.gz"] = no_version,
    ["hotdb-server-2..4.tar.gz"] = no_version,
  } do
    t.equal({ packages.parse_name(name) }, { nil, name .. problem })
  end
end)

local NAME = "hotdb-server-2.5.4-ga-20190805.tar.gz"

test("the content of a package is its program's folder", function()
  local expected = { program = "node", version = "2.5.4-ga-20190805", build_date = "20190805", folder = "hotdb-server" }
  t.equal(packages.read(NAME, { "hotdb-server/", "hotdb-server/bin/", "hotdb-server/bin/hotdb_server" }), expected)
  t.equal(packages.read("/tmp/" .. NAME, { "./", "./hotdb-server/conf/server.xml" }), expected)
  for _, folder in ipairs { "hotdb-server-2.5.4", "hotdb-server-2.5.4-ga-20190805", "hotdb-server_2.5.4" } do
    expected.folder = folder
    t.equal(packages.read(NAME, { folder .. "/", folder .. "/conf/" }), expected)
  end
end)

test("other content is refused", function()
  for problem, entries in pairs {
    ["it is empty"] = {},
    ["it has only the file hotdb-server in it"] = { "hotdb-server" },
    ["it has install.sh beside hotdb-server at its top"] = { "hotdb-server/bin/", "install.sh" },
    ["its top folder is hotdb-management instead of hotdb-server"] = { "hotdb-management/bin/" },
    ["its top folder is other instead of hotdb-server"] = { "other/bin/" },
    ["its top folder is hotdb-server-2.5.3, which is not version 2.5.4-ga-20190805"] = { "hotdb-server-2.5.3/bin/" },
    ["its top folder is hotdb-server-2.5.4-20190101, which is not version 2.5.4-ga-20190805"] =
      { "hotdb-server-2.5.4-20190101/bin/" },
    ['its entry "/etc/passwd" leads out of the folder that it is unpacked in'] = { "hotdb-server/", "/etc/passwd" },
    ['its entry "hotdb-server/../../x" leads out of the folder that it is unpacked in'] = { "hotdb-server/../../x" },
  } do
    t.equal({ packages.read(NAME, entries) }, { nil, NAME .. ": " .. problem .. "; get the package again" })
  end
end)

test("versions are compared by numbers, then by build date", function()
  local order = { "2.4.9-ga-20190805", "2.5.1-ga-20190701", "2.5.1-ga-20190821", "2.5.3", "2.5.10-ga-20180101" }
  for i = 2, #order do t.equal(version.compare(order[i - 1], order[i]), -1) end
end)

test("properties begin with a version, whatever its build", function()
  for property, versions in pairs {
    java_8 = { "2.5.5-ga-20201231", "2.5.6-ga-20200101" },
    own_licence = { "2.5.5", "2.5.6-rc1" },
    ndb_sql = { "2.5.2", "2.5.3" },
    platform_migration = { "2.4.9", "2.5.10" },
  } do
    t.equal({ packages.has(property, versions[1]), packages.has(property, versions[2]) }, { false, true })
  end
end)

-- Whether a cluster can be upgraded without downtime, and the text about it.
local function cluster(from) return { packages.allows("cluster without downtime", from, "2.5.6-20200601") } end

test("a cluster without downtime needs a version and a build", function()
  local needs = "cluster without downtime: it needs "
  t.equal(cluster "2.5.0-20200101",
    { false, needs .. "a version >= 2.5.1, and 2.5.0-20200101 runs" })
  t.equal(cluster "2.5.1-ga-20190820",
    { false, needs .. "a build of 2.5.1 from 20190821 on, and 2.5.1-ga-20190820 runs" })
  t.equal(cluster "2.5.3",
    { false, needs .. "a build of 2.5.3 from 20190821 on, and 2.5.3 without a known build date runs; put its package "
      .. "beside the new one, or use --from 2.5.3-YYYYMMDD" })
  t.equal(cluster "2.5.3.1-20190101",
    { false, needs .. "a build of 2.5.3 from 20190821 on, and 2.5.3.1-20190101 runs" })
  for _, from in ipairs { "2.5.1-ga-20190821", "2.5.3-20191001", "2.5.2", "2.5.4-20190101" } do
    t.equal(cluster(from), { true, "from " .. from .. " to 2.5.6-20200601" })
  end
end)

test("every form goes to a later version only", function()
  for form in pairs(packages.forms) do
    t.equal({ packages.allows(form, "2.5.4-20190901", "2.5.4-20190805") },
      { false, "2.5.4-20190805 is older than 2.5.4-20190901, which runs" })
    t.equal({ packages.allows(form, "2.5.4-20190901", "2.5.4-ga-20190901") },
      { false, "2.5.4-ga-20190901 is the version that runs" })
    t.equal({ packages.allows(form, "2.5.4", "2.5.4-ga-20190901") },
      { false, "the build date of 2.5.4 is not known; give the version with it, as in 2.5.4-20190805" })
    t.equal({ packages.allows(form, "2.5.4-20190805", "2.5.4-20190901") },
      { true, "from 2.5.4-20190805 to 2.5.4-20190901" })
  end
end)

test("all forms for a pair of versions", function()
  local allowed = {}
  for form in pairs(packages.forms) do allowed[form] = packages.allows(form, "2.4.9", "2.5.4") end
  t.equal(allowed, {
    ["single node"] = true, ["pair with downtime"] = true, ["pair without downtime"] = true,
    ["cluster with downtime"] = true, ["cluster without downtime"] = false,
  })
end)

test("a misspelt form or property is named", function()
  t.equal({ pcall(packages.allows, "cluster", "2.5.1", "2.5.4") },
    { false, 'hotdb.package.forms has no "cluster"' })
  t.equal({ pcall(packages.has, "java8", "2.5.1") }, { false, 'hotdb.package.since has no "java8"' })
end)

test("the package names of the vendor's manuals", function()
  t.equal(packages.read("hotdb_backup-2.0-20190109.tar.gz", { "hotdb_backup/bin/hotdb_backup" }),
    { program = "backup_program", version = "2.0-20190109", build_date = "20190109", folder = "hotdb_backup" })
  t.equal((packages.is_later("0.0.1-alpha-20200420-linux", "0.0.1-linux")), true)
  t.equal((packages.is_later("0.0.1-linux", "0.0.1-alpha-20200420-linux")), false)
  t.equal(packages.is_order_unknown("0.0.1-20200420-linux", "0.0.1-linux"), true)
end)
