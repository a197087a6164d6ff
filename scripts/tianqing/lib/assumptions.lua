-- What the library assumes about a Tianqing site. The checks take the world of tianqing.lib.site_access.
local common = require "shared.assumptions"
local doctor = require "ops.doctor"
local etcd = require "tianqing.lib.etcd_keys"
local installation = require "tianqing.lib.installation"
local installed = require "tianqing.lib.installed"
local ops = require "ops"
local platform_check = require "tianqing.lib.platform_check"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local templates = require "tianqing.lib.templates"
local tools = require "shared.tools"
local upgraded = require "tianqing.lib.checks.upgraded"
local versions = require "tianqing.lib.versions"
local workloads = require "tianqing.lib.workloads"

local parsing = common.parsing

local TOOLS = "bash dd df du find ps sha256sum ss systemctl tar"

---@param world any
---@return any[]
local function all_machines(world) return world.all end

---@param world any
---@return any[]
local function first_machine(world) return { world.first } end

--- Calls check(machine, folder) with the folder of the running version's package.
---@param check fun(machine: any, folder: string): boolean?, string?
---@return fun(machine: any): boolean?, string?
local function with_old_folder(check)
  return function(machine)
    local logs = installed.from_logs(machine)
    local folder, problem = installed.find_folder(machine, logs[#logs] or "the running version")
    if not folder then return false, problem end
    return check(machine, folder)
  end
end

---@param machine any
---@param world any
---@return boolean, string
local function check_units(machine, world)
  local found = {}
  for _, role in ipairs { "app", "db" } do
    if ops.list.contains(world[role], machine) then
      local units = ops.list.filter(site.units[role], function(unit) return machine:unit(unit) end)
      if not units[1] then return false, "none of " .. table.concat(site.units[role], ", ") end
      found[#found + 1] = table.concat(units, ", ")
    end
  end
  return true, #found > 0 and table.concat(found, ", ") or "none is expected"
end

return doctor.declare("tianqing", {
  common.root("guide 4.2", all_machines),
  { id = "tools", text = "These programs exist, and ss, ps and df print their usual formats: " .. TOOLS .. ".",
    source = "this library", subjects = all_machines,
    check = parsing(function(machine)
      local missing = tools.missing(machine, TOOLS)
      if missing then return false, missing end
      machine:listeners()
      machine:containers()
      machine:disk(site.data)
      return true, "all are there"
    end) },
  { id = "nodes", text = "The nodes of the cluster are the application servers of the inventory.",
    source = "guide 3, 8.5", setting = "k8s_context or tianqing_address in the inventory",
    check = site_access.nodes_match },
  { id = "rights", text = "The cluster's user may list pods, and change and delete deployments.",
    source = "guide 3, 6", setting = "k8s_context in the inventory",
    check = function(world)
      for _, right in ipairs { { "list", "pod" }, { "patch", "deployment" }, { "delete", "deployment" } } do
        if not world.cluster:can(right[1], right[2]).allowed then
          return false, "may not " .. table.concat(right, " ")
        end
      end
      return true, "allowed"
    end },
  { id = "units", text = "Each application server and database server has one of the units of its role.",
    source = "guide 8.5", setting = "units in tianqing.site", subjects = all_machines, check = check_units },
  { id = "version", text = "The folder of the last package and the tags of the images name the same version.",
    source = "folders: guide 4.1; tags: a guess", setting = "--current", subjects = first_machine,
    check = function(machine, world)
      local found = installed.read(machine, workloads.read(world.cluster))
      return found.agreed, found.seen
    end },
  { id = "template", text = "The package of the running version and the template of its installation are still there.",
    source = "guide 3, 4.2", setting = "--old-folder, or packages in tianqing.site", subjects = first_machine,
    check = with_old_folder(function(machine, folder)
      local found = templates.candidates(machine, folder)
      return #found > 0, #found > 0 and table.concat(found, ", ") or "no darwin_*template_*.yaml"
    end) },
  { id = "platform check", text = "The installer's check prints one line for each component, with a known word.",
    source = "a guess; guide 3 has only pictures", setting = "platform_check in tianqing.site",
    subjects = first_machine,
    check = with_old_folder(function(machine, folder)
      local template = templates.candidates(machine, folder)[1]
      if not template then return nil, "there is no template to run it with" end
      local found = platform_check.read(platform_check.run(machine, folder, template).output)
      if found.unknown[1] then return false, "an unknown line: " .. found.unknown[1] end
      return #found.good > 0, ("%d good and %d failing components"):format(#found.good, #found.bad)
    end) },
  { id = "mongo", text = "One of the machines has the data of MongoDB in the known folder.", source = "guide 3",
    setting = "mongo_data in tianqing.site",
    check = function(world)
      for _, machine in ipairs(world.all) do
        if machine:exists(site.mongo_data) then return true, "on " .. machine.name end
      end
      return false, "no machine has " .. site.mongo_data
    end },
  { id = "console", text = "The console answers at its URL on the first application server.", source = "a guess",
    setting = "web in tianqing.site", subjects = first_machine,
    check = function(machine, world)
      local answers, seen = upgraded.look_at_page(world)
      -- The installer stops the console. An upgrade waits for it afterwards.
      if not answers and world.is_upgrading and installation.has_begun(world, versions.target) then
        return true, "not checked, because the installer has begun on " .. machine.name
      end
      return answers, seen
    end },
  { id = "etcd", text = "etcdctl reaches the product's etcd with API version 3.", source = "guide 6.1",
    setting = "etcdctl in tianqing.site", subjects = first_machine,
    check = parsing(function(machine)
      return true, ("%s is %s"):format(site.rate_limit.enable, etcd.get(machine, site.rate_limit.enable) or "not set")
    end) },
  { id = "deployments", text = "The deployments of the CDN and of Edge2 exist.",
    source = "darwin-cdn: guide 6.2; edge2: a guess", setting = "deployments in tianqing.site",
    check = function(world)
      for _, one in ipairs { site.deployments.cdn, site.deployments.edge } do
        if not world.cluster:find_workload("deployment/" .. one[1], { namespace = one[2] }) then
          return false, ("no deployment %s in %s"):format(one[1], one[2])
        end
      end
      return true, "both exist"
    end },
  { id = "installer", text = "update.sh asks nothing, and its exit code is 0 only after a complete upgrade.",
    source = "guide 4.2, 4.3", needs_change = "the installer cannot be tried" },
  { id = "BM", text = "The services of the BM platform listen on the known ports, and close them when they stop.",
    source = "a guess", setting = "bm_ports in tianqing.site", needs_change = "the services would have to stop" },
})
