-- Step 5 of the deployment guide: the containers of a task, in the parts that its version has, databases first.
local acceptance = require "ark.steps.deployment.acceptance"
local container_steps = require "ark.lib.container_steps"
local customer_database = require "ark.lib.deployment.customer_database"
local library = require "ark.library"
local maker = require "ark.steps.deployment.containers"
local metadata_steps = require "ark.steps.deployment.control_databases"
local network_check = require "ark.steps.deployment.network"
local ops = require "ops"
local settings = require "ark.deployment.site"
local site = require "ark.site"
local version = require "ops.version"

local M = {}

local function fits(part, script)
  if part.class then return script.class == part.class end
  return not part.components or script.component ~= nil and ops.list.contains(part.components, script.component)
end

--- The scripts in the parts of a version, in their order: a list of {name, scripts}, without empty parts. `release`: a
--- version of `ops.version`.
function M.parts(scripts, release)
  local parts, is_taken = {}, {}
  for _, part in ipairs(settings.middleware_parts) do
    local is_meant = not (part.since and version.compare(release, part.since) < 0)
      and not (part.before and version.compare(release, part.before) >= 0)
    local own = { name = part.name, class = part.class, scripts = {} }
    for _, script in ipairs(is_meant and scripts or {}) do
      if not is_taken[script] and fits(part, script) then
        own.scripts[#own.scripts + 1], is_taken[script] = script, true
      end
    end
    if #own.scripts > 0 then parts[#parts + 1] = own end
  end
  return parts
end

local function of_host(scripts, host)
  return ops.list.filter(scripts, function(script) return script.host == host.name end)
end

-- Calls fn(machine, script) for all scripts, on all hosts at the same time, several on each.
local function each(ctx, world, scripts, fn)
  ctx:each(world.hosts, { parallel = #world.hosts }, function(host)
    ctx:each(of_host(scripts, host), { parallel = site.parallel }, function(script) fn(world.of[host.name], script) end)
  end)
end

-- Restarts nothing: a new container whose probe fails is slow or wrongly set up, and no plan would show that restart.
local function await_probe(ctx, machine, script)
  local command = site.commands.after_start[script.component]
  ctx:step("probe of " .. script.name, {
    host = machine.name, subject = script.name,
    trust_done = true,
    done = function() return container_steps.is_well(machine, script) end,
    run = function()
      if not command then return end
      machine:container(script.name):run(library:command("commands.after_start." .. script.component),
        { repeatable = true })
    end,
    timeout = site.times.start,
  })
end

local function run_part(ctx, world, part)
  local states = part.class == "database" and metadata_steps.states(ctx, world, part.scripts)
  ctx:group("containers", function()
    each(ctx, world, part.scripts, function(machine, script) maker.run(ctx, machine, script) end)
  end)
  if states then return metadata_steps.run(ctx, world, part.scripts, states) end
  return ctx:group("probes", function()
    each(ctx, world, part.scripts, function(machine, script) await_probe(ctx, machine, script) end)
  end)
end

--- Has a person or the site's hook initialise the database of Aliware 3.0, until each of the schemas has tables.
function M.initialise(ctx, database, schemas)
  if not database or not database.needs_schemas then return end
  ctx:manual("initialise the customer's database", {
    text = ("Load the SQL files of the package into the customer's database (%s), so that these databases have their "
      .. "tables: %s."):format(customer_database.name_of(database), table.concat(schemas, ", ")),
    done = function() return customer_database.has_tables(database, schemas) end,
    host = false, hook = "ark.metadb.initialise",
    args = { address = database.address, port = database.port, user = database.user, schemas = schemas },
    timeout = settings.times.schemas,
  })
end

--- Fetches the images, and runs all containers of the task. `world.release`: the version of Aliware.
function M.run(ctx, world)
  ctx:group("images", function()
    ctx:each(world.hosts, { parallel = #world.hosts }, function(host)
      maker.fetch_images(ctx, world.of[host.name], of_host(world.scripts, host))
    end)
  end)
  M.initialise(ctx, world.database, world.schemas)
  for _, part in ipairs(M.parts(world.scripts, world.release)) do
    ctx:group(part.name, function() run_part(ctx, world, part) end)
  end
  ctx:group("gateway", function() network_check.run_for_task(ctx, world) end)
  acceptance.await(ctx, world)
end

return M
