-- opshost run hotdb.licence_request --inventory FILE --package FILE --folder FOLDER: collects the machine fingerprints
-- for which the vendor issues licences of version 2.5.6 and later. The installed nodes are not touched.
local java = require "hotdb.lib.java"
local library = require "hotdb.library"
local node_upgrade = require "hotdb.lib.node_upgrade"
local package_file = require "hotdb.lib.package_file"
local preflight = require "hotdb.lib.checks.preflight"
local procedure = require "ops.procedure"
local site = require "hotdb.site"
local this_machine = require "local"
---@diagnostic disable-next-line: undefined-field (the stubs have only the functions of a module)
local param = procedure.param

local TOOL = "utils/hotdb_license.jar"

-- Arguments: the package, its top folder, Java. Prints the fingerprint, which the tool writes to a file.
local FINGERPRINT = [[
package=$1
trap 'rm -rf "$package" "$package.d"' EXIT
rm -rf "$package.d"
mkdir "$package.d"
tar --no-same-owner -xf "$package" -C "$package.d"
cd "$package.d/$2/utils"
rm -f fingerprint-*
%s >&2
set -- fingerprint-*
[ $# = 1 ] && [ -s "$1" ] || { echo "hotdb_license.jar did not write one fingerprint file" >&2; exit 1; }
cat "$1"]]

---@param ctx any
---@param machine any
---@param package any
---@param folder string
local function collect(ctx, machine, package, folder)
  local copy = site.work_folder .. "/licence-" .. package.name
  ctx:step("collect the fingerprint", {
    run = function()
      package_file.upload(package, machine, copy)
      local script = FINGERPRINT:format(library:shell_command("commands.fingerprint", { JAVA = "$3" }))
      local result = machine:run({ "sh", "-euc", script, "sh", copy, package.folder, site.java_8.JAVA_BIN },
        { timeout = "10m" })
      this_machine.write_file(folder .. "/fingerprint-" .. machine.name, result.stdout, { parents = true })
    end,
    host = machine.name, repeatable = true,
  })
end

---@param ctx any
---@param p {nodes: string[], package: string, folder: string}
local function run(ctx, p)
  local nodes = preflight.programs(ctx, "node", p.nodes, preflight.ACCESS)
  local package = node_upgrade.open_package(ctx, p, "node")
  ctx:require("the package has the licence tool", function()
    if package_file.text(package, TOOL) then return true, TOOL end
    return false, ("%s has no %s; use a package of version 2.5.6 or later"):format(package.name, TOOL)
  end)
  for _, node in ipairs(nodes) do java.require_8(ctx, node.machine) end
  ctx:section("2.1.2", { deviation = "Uses the tool of the new package, before the upgrade." }, function()
    ctx:each(nodes, {}, function(node) collect(ctx, node.machine, package, p.folder) end)
  end)
  ctx:log(("send the files in %s to the vendor, and give the licences that you get to the upgrade with --licence")
    :format(p.folder))
end

return procedure.define {
  summary = "Collect the machine fingerprints for a request of HotDB licences",
  source = "HotDB Server upgrade handbook, new licence",
  command_timeout = "60s",
  params = {
    nodes = param.hosts { default = { "@" .. site.groups.nodes }, doc = "the compute nodes" },
    package = param.string { doc = "the vendor's package of the new version, on this machine" },
    folder = param.string { doc = "where to write the fingerprints, on this machine" },
  },
  uses = { ssh = "change", ["local"] = "change" },
  run = run,
}
