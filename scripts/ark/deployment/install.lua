-- opshost run --inventory FILE ark.deployment.install --target HOST --folder /home/admin/ark: installs Ark on bare
-- hosts, in the five steps of the guide. HOST is the client host. It has ark.properties and the archive of the task in
-- its folder of Ark, and the packages of images in the registry's folder. Each step can be run alone and again.
local base_steps = require "ark.steps.deployment.base"
local customer_database = require "ark.lib.deployment.customer_database"
local engine_steps = require "ark.steps.deployment.engines"
local existing = require "ark.lib.deployment.existing"
local host_steps = require "ark.steps.deployment.hosts"
local installation = require "ark.lib.deployment.installation"
local lists = require "ark.lib.lists"
local middleware_steps = require "ark.steps.deployment.middleware"
local network_check = require "ark.steps.deployment.network"
local ops = require "ops"
local procedure = require "ops.procedure"
local readiness = require "ark.lib.deployment.readiness"
local run_script_files = require "ark.steps.deployment.run_scripts"
local trust_steps = require "ark.steps.deployment.trust"
local vendor_installer = require "ark.steps.deployment.vendor_installer"
local param = procedure.param

local function all_scripts(world) return lists.with(world.base, unpack(world.scripts)) end

-- `is_done(world, machine)`: whether a host has what later steps need of this one, and what was seen. The test of the
-- network leaves nothing behind that would tell.
local STEPS = {
  { name = "trust", is_done = trust_steps.is_done },
  { name = "hosts", is_done = host_steps.is_done },
  { name = "base", is_done = base_steps.is_done },
  { name = "network" },
  { name = "middleware" },
}

local NAMES, NUMBERS = {}, {}
for i, step in ipairs(STEPS) do NAMES[i], NUMBERS[step.name] = step.name, i end

-- The chosen steps as {name = true}, and the number of the last one.
local function chosen(ctx, names)
  local is_chosen, last = {}, 0
  for _, name in ipairs(names) do
    if not NUMBERS[name] then ctx:refuse("there is no step " .. name, table.concat(NAMES, ", ")) end
    is_chosen[name], last = true, math.max(last, NUMBERS[name])
  end
  return is_chosen, last
end

local function is_done_everywhere(world, step)
  local results = ops.each(world.hosts, {}, function(host)
    local is_done, seen = step.is_done(world, world.of[host.name])
    return not is_done and ("%s: %s"):format(host.name, seen)
  end)
  local lacks = lists.collect(results, function(result) return result.value end)
  return #lacks == 0, #lacks == 0 and "on all hosts" or table.concat(lacks, "; ")
end

local function install(ctx, world, step)
  if step == "trust" then
    ctx:section("deployment 6 step 1", {
      deviation = "The guide runs the vendor's bin/setup.sh, as --installer vendor does. These steps are our own.",
    }, function() trust_steps.run(ctx, world) end)
  elseif step == "hosts" then
    ctx:section("deployment 6 step 2", function()
      ctx:group("requirements", function() readiness.correct(ctx, world.sorted, world.found, world.accepted) end)
      ctx:group("settings", function() host_steps.run(ctx, world) end)
    end)
  elseif step == "base" then
    ctx:section("deployment 6 step 3", function()
      ctx:group("settings", function() engine_steps.run(ctx, world) end)
      ctx:group("engines", function() engine_steps.start(ctx, world) end)
      ctx:group("registry", function() base_steps.run_registry(ctx, world) end)
      ctx:group("containers", function() base_steps.run(ctx, world) end)
    end)
  elseif step == "network" then
    ctx:section("deployment 6 step 4", function() network_check.run(ctx, world) end)
  else
    ctx:section("deployment 6 step 5", function()
      run_script_files.keep(ctx, world.client, world.scripts_folder, all_scripts(world))
      middleware_steps.run(ctx, world)
    end)
    ctx:log(("The site runs. For ark.recover, add these variables to the inventory: control_host: %s, run_scripts: %s")
      :format(world.client.name, world.scripts_folder))
  end
end

local function run(ctx, p)
  local is_chosen, last = chosen(ctx, p.steps)
  if vendor_installer.is_chosen(ctx, p) then
    return ctx:section("deployment 6", function() vendor_installer.run(ctx, p, is_chosen, last) end)
  end
  local world = installation.read(ctx, p)
  if is_chosen.base or is_chosen.middleware then
    existing.require_same(ctx, world.of, is_chosen.middleware and all_scripts(world) or world.base)
  end
  if is_chosen.middleware then customer_database.require_schemas(ctx, world.database, world.schemas) end
  ctx:require("Docker is installed", function() return engine_steps.is_installed(world) end)
  for i = 1, last do
    local step = STEPS[i]
    if step.is_done and not is_chosen[step.name] then
      ctx:require(("the step %s was run before"):format(step.name), function()
        return is_done_everywhere(world, step)
      end)
    end
  end
  for _, step in ipairs(STEPS) do
    if is_chosen[step.name] then ctx:group(step.name, function() install(ctx, world, step.name) end) end
  end
end

return procedure.define {
  summary = "Install Ark on bare hosts",
  source = "Ark deployment guide 6",
  command_timeout = "60s",
  forbid_skips = "a database pair could get two primaries, or ZooKeeper could lose its quorum",
  params = {
    target = param.host { doc = "the client host" },
    folder = param.string { doc = "folder of Ark on it, with bin/ark.properties and tasks/task_ID.tgz" },
    installer = param.choice { choices = { "vendor", "opshost" }, optional = true,
      doc = "vendor: guide through bin/setup.sh; default: ask on a terminal if that file exists, else opshost" },
    task = param.string { optional = true, doc = "number of the task, if there are several" },
    steps = param.strings { default = NAMES, doc = "only these, always in the order " .. table.concat(NAMES, ", ") },
    accept = param.strings { default = {}, doc = "numbers of requirements (ark.deployment.check) that may fail" },
    schemas = param.strings { default = {}, doc = "for Aliware 3.0: its databases in the customer's MySQL" },
  },
  uses = { ssh = "change", docker = "change", http = "observe", mysql = "observe", zk = "observe",
    ["local"] = "observe" },
  run = run,
}
