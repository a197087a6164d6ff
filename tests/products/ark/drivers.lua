-- Functions for products.driver, where a test needs more than one call of a library.
local drivers = {}

-- What `ark.recovery.NAME` passes to component.define: {recover, prepare, ...}.
local function definition(name)
  require("ark.lib.recovery.component").define = function(about) return about end
  return require("ark.recovery." .. name)
end

--- Calls a local function of a procedure. `source`: from products.ark.local_function.
function drivers.call_local(ctx, source, ...) return assert(load(source))()(ctx, ...) end

function drivers.recover(ctx, name, ...) definition(name).recover(ctx, ...) end

function drivers.prepare_and_recover(ctx, name, world, container, fault)
  ctx:group("anew", function() definition(name).prepare(ctx, world, container) end)
  definition(name).recover(ctx, world, container, fault)
end

function drivers.replace(ctx, name, world, container)
  require("ark.steps.recreate").replace(ctx, world, container, definition(name))
end

function drivers.remake_broker(ctx, world, container)
  local broker = definition "broker"
  require("ark.steps.recreate").make(ctx, world, container, 60, {
    prepare = function(is_begun) return broker.prepare(ctx, world, container, is_begun) end,
    restore = function(...) broker.restore(ctx, world, container, ...) end,
  })
end

--- The question makes the test resume a run whose steps are all done.
function drivers.remake_and_ask(ctx, world, container, on_restore)
  require("ark.steps.recreate").make(ctx, world, container, 30,
    { restore = function(_, _, name) on_restore(name()) end })
  ctx:confirm("finish", { text = "Finish?" })
end

function drivers.join_and_ask(ctx, ...)
  require("ark.steps.deployment.control_databases").run(ctx, ...)
  ctx:confirm("finish", { text = "Finish?" })
end

function drivers.give_addresses(ctx, world)
  require("ark.lib.deployment.virtual_mode").give_addresses(ctx, world)
  return { world.scripts[1].address, world.scripts[2] and world.scripts[2].address }
end

function drivers.fix_hosts(ctx, is_named, ...)
  local hosts = require("ops.inventory").hosts()
  return require("ark.steps.deployment.fixes").run(ctx, { hosts = hosts, is_named = is_named }, ...)
end

--- Not by ctx:call: the procedure's own `uses` does not allow the driver's commands.
function drivers.recover_business_database(ctx, params)
  local procedure = require "ops.procedure"
  package.loaded["ops.procedure"] = { param = procedure.param, define = function(about) return about end }
  local recovery = require "ark.recovery.business_database"
  package.loaded["ops.procedure"] = procedure
  recovery.run(ctx, params)
end

return drivers
