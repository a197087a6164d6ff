-- Guides the operator through the five menu steps of Ark's own installer (deployment guide 5 and 6), with checks before
-- and after each. Its prompts are not documented, so each step is manual, or a hook of the site.
local acceptance = require "ark.steps.deployment.acceptance"
local assumptions = require "ark.lib.assumptions"
local inventory = require "ops.inventory"
local library = require "ark.library"
local properties_check = require "ark.lib.deployment.properties_check"
local readiness = require "ark.lib.deployment.readiness"
local settings = require "ark.deployment.site"
local site_access = require "ark.lib.site_access"
local ssh = require "ssh"
local survey = require "ark.lib.deployment.survey"
local vendor_checks = require "ark.lib.deployment.vendor_checks"
local virtual_mode = require "ark.lib.deployment.virtual_mode"
local worlds = require "ark.lib.recovery.world"

local M = {}

---@class VendorStep
---@field name string as in --steps
---@field text string what the menu step does, and how its success shows
---@field check fun(world: any): boolean, string whether its result is there

---@type VendorStep[]
local STEPS = {
  { name = "trust", check = vendor_checks.trust,
    text = "It sets up ssh to all hosts and checks ark.properties. It must report no error." },
  { name = "hosts", check = vendor_checks.hosts,
    text = "It checks the hosts. Every item must be OK." },
  { name = "base", check = vendor_checks.base,
    text = "It installs the base. Answer y for each part, in the order shown. No line may be red." },
  { name = "network", check = vendor_checks.network,
    text = "It checks the containers' network. Every item must be OK." },
  { name = "middleware", check = vendor_checks.middleware,
    text = "It installs the middleware. Choose the task, then 5 for all parts. If a line is red, repair the cause "
      .. "and repeat that part." },
}

--- Whether to use the vendor's installer. Asks at a terminal if the package has one and --installer does not say.
---@param ctx any
---@param p table the parameters of ark.deployment.install
---@return boolean
function M.is_chosen(ctx, p)
  if p.installer then return p.installer == "vendor" end
  local path = p.folder .. "/" .. settings.installer
  local exists = ctx:fact("has the vendor's installer", function()
    local host = site_access.host(ctx, inventory.hosts(), p.target)
    return ssh.connect { host = host, as_user = false }:exists(path) ~= nil
  end)
  local is_vendors = exists and ctx:choose("installer", {
    text = ("%s has Ark's own installer, %s. Run it yourself while opshost checks each step (vendor), or let opshost "
      .. "install the site in its own way, which is not the vendor's (opshost)? With --yes or without a terminal, the "
      .. "vendor's installer is NOT used."):format(p.target, path),
    choices = { "vendor", "opshost" },
    default = "opshost",
  }) == "vendor"
  if exists and not is_vendors then
    ctx:log(("opshost installs the site in its own way, which is not the vendor's. For %s, use --installer vendor")
      :format(path))
  end
  return is_vendors
end

---@param ctx any
---@param world any
local function provide_files(ctx, world)
  local client, folder = world.client, world.folder
  local args = { host = client.name, folder = folder }
  ctx:manual("unpack the installer", {
    text = ("Upload the installer's package to %s, and unpack it as the account that installs Ark, so that %s/%s "
      .. "exists."):format(client.name, folder, settings.installer),
    hook = "ark.installer.unpack", args = args,
    done = function() return client.ssh:exists(folder .. "/" .. settings.installer) ~= nil, settings.installer end,
  })
  ctx:manual("upload Panama's files", {
    text = ("Create the deployment task in Panama, and download its two files. On %s, put ark.properties into %s/bin "
      .. "and the archive of run scripts into %s/%s."):format(client.name, folder, folder, settings.tasks),
    hook = "ark.installer.upload", args = args,
    done = function() return vendor_checks.files(world) end,
  })
end

--- Most keys of ark.properties are guesses, and the installer checks the file itself. So findings only warn here.
---@param ctx any
---@param world any
---@return {mode: string?, version: string?, user: string?}
local function read_properties(ctx, world)
  local place = properties_check.place_on(world.client.ssh)
  local found = properties_check.read(place, world.folder, "physical", world.client.name)
  -- vlan_id is one of the keys that the guide prints.
  local mode = virtual_mode.is_meant(found.values.mode) and "virtual" or found.values["VLAN id"] and "physical" or nil
  found = properties_check.read(place, world.folder, mode or "virtual", world.client.name)
  for _, warning in ipairs(found.warnings) do ctx:log(warning) end
  if #found.problems > 0 then
    ctx:log("opshost guesses most keys, so the installer may accept this: " .. properties_check.problem_text(found))
  end
  return { mode = mode, version = found.values.version and tostring(found.values.version), user = found.values.user }
end

---@param ctx any
---@param world any
---@param number integer
local function guide(ctx, world, number)
  local step = STEPS[number]
  local command = table.concat(library:command("deployment.commands.install", { INSTALLER = settings.installer }), " ")
  -- No `done`: our check sees only a part of what the step does, so it must not skip the step.
  ctx:manual(("menu step %d"):format(number), {
    text = ("On %s, as %s: in %s run `%s` and choose %d. %s"):format(world.client.name,
      world.about.user or "the account of ark.properties", world.folder, command, number, step.text),
    hook = "ark.installer." .. step.name,
    args = { host = world.client.name, folder = world.folder, number = number, task = world.task },
  })
  ctx:wait("check the result", function() return step.check(world) end,
    { timeout = settings.times.acceptance, every = "3s" })
end

---@param ctx any
---@param p table the parameters of ark.deployment.install
---@param is_chosen table<string, boolean> the steps to run
---@param last integer the number of the last of them
function M.run(ctx, p, is_chosen, last)
  local sorted = survey.sort(ctx:fact("hosts", inventory.hosts))
  local world = worlds.of_hosts(sorted.hosts)
  world.of = {}
  for _, machine in ipairs(world.machines) do world.of[machine.name] = machine end
  world.client = world.of[site_access.host(ctx, sorted.hosts, p.target).name]
  world.sorted, world.folder, world.accepted = sorted, p.folder, readiness.accepted(ctx, p.accept)
  assumptions:require(ctx, world, { "sudo", "host tools" })
  provide_files(ctx, world)
  ctx:require("the client host has Panama's files", function() return vendor_checks.files(world) end)
  world.about = ctx:fact("ark.properties", function() return read_properties(ctx, world) end)
  world.about.mode = world.about.mode or ctx:choose("mode", { choices = { "physical", "virtual" }, assume = "physical",
    text = "ark.properties has no vlan_id. Are the hosts physical or virtual machines?" })
  world.about.packages = true
  local task = ctx:fact("the task", function() return vendor_checks.read_task(ctx, world, p.task) end)
  world.task, world.expected = task.name, task.containers
  local found = readiness.require_hosts(ctx, sorted, world.about, world.accepted)
  for number = 1, last do
    local step = STEPS[number]
    if is_chosen[step.name] then
      ctx:group(step.name, function()
        if step.name == "hosts" then readiness.correct(ctx, sorted, found, world.accepted) end
        guide(ctx, world, number)
      end)
    else
      ctx:require(("the step %s was run before"):format(step.name), function() return step.check(world) end)
    end
  end
  if not is_chosen.middleware then return end
  acceptance.await(ctx, world)
  ctx:log(("The site runs %d containers of %s. Swarm's nodes are not checked yet: run ark.doctor next."):format(
    #world.expected, world.task))
end

return M
