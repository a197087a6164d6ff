-- opshost run hotdb.install_java --inventory FILE --hosts HOST,... --package FILE: unpacks JDK 8 beside the Java in
-- use. Nothing restarts; an upgrade to 2.5.6 or later writes the new path into the start scripts.
local inventory = require "ops.inventory"
local java = require "hotdb.lib.java"
local package_file = require "hotdb.lib.package_file"
local precondition = require "hotdb.lib.precondition"
local preflight = require "hotdb.lib.checks.preflight"
local procedure = require "ops.procedure"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local this_machine = require "local"
---@diagnostic disable-next-line: undefined-field (the stubs have only the functions of a module)
local param = procedure.param

-- Arguments: the JDK's folder, the archive. The folder appears only when it is complete.
local UNPACK = [[
[ ! -e "$1" ] || exit 0
umask 022
rm -rf "$1.new"
mkdir -p "$1.new"
tar --no-same-owner -xf "$2" -C "$1.new"
mv -T "$1.new/${1##*/}" "$1"
rm -rf "$1.new" "$2"]]

---@param ctx any
---@param path string
---@param home string
---@return {path: string, sha256: string}
local function open_archive(ctx, path, home)
  return ctx:fact("package", function()
    local wanted = home:match("[^/]*$") .. "/bin/java"
    local entries = ("\n" .. this_machine.read({ "tar", "-tf", path }, { timeout = "5m" }).stdout):gsub("\n%./", "\n")
    precondition.check(ctx, "the package has the JDK of java_8 in hotdb.site",
      entries:find("\n" .. wanted .. "\n", 1, true) ~= nil, ("%s has no %s"):format(path, wanted))
    return { path = path, sha256 = this_machine.checksum(path) }
  end)
end

---@param ctx any
---@param names string[]
---@param home string
---@return any[] hosts the records of those that lack Java 8
local function find_pending(ctx, names, home)
  local by_name, pending = {}, {}
  for _, host in ipairs(inventory.hosts()) do by_name[host.name] = host end
  for _, name in ipairs(names) do
    local host = by_name[name] or ctx:refuse(("the inventory has no host %s; add it there"):format(name))
    local programs = site_access.programs({ host }, "node")
    preflight.check(ctx, programs, preflight.ACCESS)
    local has_8, seen = java.has_8(programs[1].machine)
    precondition.check(ctx, "no folder is in the way on " .. name, has_8 or not programs[1].machine:exists(home),
      ("%s; rename or delete %s"):format(seen, home))
    if not has_8 then pending[#pending + 1] = host end
  end
  return pending
end

---@param ctx any
---@param machine any
---@param archive {path: string, sha256: string}
---@param home string
local function install(ctx, machine, archive, home)
  local copy = package_file.copy_of(archive)
  ctx:step("install Java 8", {
    host = machine.name, trust_done = true,
    done = function() return java.has_8(machine) end,
    run = function()
      package_file.upload(archive, machine, copy)
      machine:run({ "sh", "-euc", UNPACK, "sh", home, copy }, { timeout = "10m" })
    end,
    undo_title = "delete " .. home,
    undo = function()
      for _, process in ipairs(machine:java_programs()) do
        if process.command:find(home .. "/", 1, true) then
          ctx:refuse(("process %d on %s uses %s; stop it, then resume"):format(process.pid, machine.name, home))
        end
      end
      machine:run({ "rm", "-rf", home, home .. ".new", copy })
    end,
    repeatable = true,
  })
end

---@param ctx any
---@param p {hosts: string[], package: string}
local function run(ctx, p)
  local home = site.java_8.JAVA_BIN:match("^(/.+)/bin/java$")
    or ctx:refuse("java_8.JAVA_BIN in hotdb.site must have the form /FOLDER/bin/java", site.java_8.JAVA_BIN)
  local archive = open_archive(ctx, p.package, home)
  local pending = ctx:fact("hosts without Java 8", function() return find_pending(ctx, p.hosts, home) end)
  ctx:section("1.4.1", function()
    ctx:each(site_access.programs(pending, "node"), {}, function(one) install(ctx, one.machine, archive, home) end)
  end)
  ctx:log(("Java 8 is in %s on %s"):format(home, table.concat(p.hosts, ", ")))
end

return procedure.define {
  summary = "Install JDK 8, which HotDB needs from version 2.5.6 on",
  source = "HotDB Server upgrade handbook, JDK upgrade",
  command_timeout = "60s",
  params = {
    hosts = param.hosts { doc = "the hosts of the compute nodes and of the management platform" },
    package = param.string { doc = "the archive of the JDK, on this machine" },
  },
  uses = { ssh = "change", ["local"] = "observe" },
  run = run,
}
