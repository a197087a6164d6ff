-- Steps for a pair of compute nodes, and its rebuild after a switch. keepalived is never restarted where the address
-- is, only reloaded: the address stays there throughout.
local data = require "data"
local folder_swap = require "hotdb.lib.folder_swap"
local keepalived_form = require "hotdb.lib.keepalived_form"
local ops = require "ops"
local pairs_of_nodes = require "hotdb.lib.pair"
local preflight = require "hotdb.lib.preflight"
local program_steps = require "hotdb.lib.program_steps"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local site_hooks = require "shared.site_hooks"
local snapshot = require "hotdb.lib.snapshot"
local start_failure = require "hotdb.lib.program.start_failure"

local M = {}

local function joined(list) return table.concat(list, "; ") end

--- Opens the pair of the inventory's hosts with these names, and reads its state. Returns a world: {pair, primary,
--- backup, before, ports, hosts}: the `hotdb.lib.pair`, its nodes by the virtual address, their snapshots and their
--- ports by name, and the inventory's hosts. `check(world)` refuses a pair that the procedure cannot work with
--- (`hotdb.lib.precondition`): then nothing is recorded, and a resume looks again.
function M.open(ctx, names, check)
  local hosts, records = preflight.hosts(ctx, { node = names }, check and preflight.NODES or preflight.HOSTS), {}
  for i, name in ipairs(names) do records[i] = site_access.host(hosts, "nodes", name) end
  local world = { hosts = hosts, pair = pairs_of_nodes.open(site_access.programs(records, "node")), ports = {} }
  local function take(seen)
    world.primary, world.before = world.pair:node(seen.primary), seen.before
    world.backup = world.pair:partner(world.primary)
    for name, state in pairs(seen.before) do
      world.ports[name], world.pair:node(name).environment = state.ports, state.environment
    end
    return world
  end
  return take(ctx:fact("before", function()
    local holder = world.pair:holder()
      or ctx:refuse("no host has the virtual address; start the pair first", table.concat(names, ", "))
    local seen = { primary = holder.name, before = snapshot.of_nodes(world.pair.nodes) }
    if check then check(take(seen)) end
    return seen
  end))
end

-- The handbook requires the platform's configuration check before a switch. No command for it is documented.
local CHECK_HOOK = "hotdb.config.check"
local CHECK = "In the management platform, Configuration > Configuration check (配置 > 配置校验) must pass for this pair."

--- What the operator confirms with "begin" before a switch; nil: a hook checks it.
function M.configuration_check() return not site_hooks.find(CHECK_HOOK) and CHECK or nil end

local function check_in_platform(ctx, world)
  if M.configuration_check() then return end
  ctx:manual("configuration check", { text = CHECK, hook = CHECK_HOOK, args = { host = world.primary.name } })
end

--- Checks that the primary's configuration is right, and has it loaded again. Refused by the node if it is wrong.
function M.reload_config(ctx, world)
  check_in_platform(ctx, world)
  ctx:step("check and reload the configuration of " .. world.primary.name, {
    title = "check and reload the configuration",
    run = function() world.primary:manager(world.ports[world.primary.name].manager):reload_config() end,
    timeout = site.times.reload,
  })
end

-- A site's keepalived runs with lines that it reports as odd, such as a missing user for scripts. They must not stop a
-- switch in its middle. What would end keepalived is refused all the same.
local ACCEPT = { accept_changes = true }

-- Seconds until a node has the virtual address and has opened its storage.
local function time_to_serve() return ops.seconds(site.times.switch) + ops.seconds(site.times.storage) end

--- Stops keepalived on the host of a node, until its process and the virtual address are gone. `options.keep`: a
--- rollback does not start it again. `options.serves`: a rollback polls it after that start, if the node runs.
function M.stop_keepalived(ctx, pair, node, options)
  ctx:step("stop keepalived on " .. node.name, {
    host = node.name, subject = "keepalived",
    title = "stop keepalived",
    impact = options and options.impact,
    trust_done = true,
    done = function()
      local seen = pair:keepalived(node):status({ details = false })
      return not seen.running and #seen.addresses == 0, seen.running and "it runs" or #seen.addresses > 0
        and "the kernel still has " .. table.concat(seen.addresses, ", ") or "it is stopped"
    end,
    run = function() pair:keepalived(node):stop() end,
    undo_title = "start keepalived",
    undo = not (options and options.keep) and function()
      program_steps.require_way_back(node)
      pair:keepalived(node):start(ACCEPT)
      if options and options.serves and #node:processes() > 0 then
        ops.wait_until(options.serves, { timeout = time_to_serve(), what = "the service of " .. node.name })
      end
    end or nil,
  })
end

--- Starts keepalived on the host of a node. `options.keep`: a rollback does not stop it again.
function M.start_keepalived(ctx, pair, node, options)
  ctx:step("start keepalived on " .. node.name, {
    host = node.name, subject = "keepalived",
    title = "start keepalived",
    trust_done = true,
    done = function()
      local running = pair:keepalived(node):status({ details = false }).running
      return running, running and "it runs" or "it is stopped"
    end,
    run = function() pair:keepalived(node):start(ACCEPT) end,
    undo_title = "stop keepalived",
    undo = not (options and options.keep) and function()
      program_steps.require_way_back(node)
      pair:keepalived(node):stop()
    end or nil,
  })
end

--- Waits until the host of a node has the virtual address alone, and the service port answers there. `address` and
--- `port` are the clients'.
function M.await_service(ctx, pair, node, address, port)
  ctx:wait(("clients reach %s at %s"):format(node.name, address), function()
    local serves, seen = pair:serves(node, address, port)
    if not serves and not ctx.planning and start_failure.has_ended(node) then
      ctx:fail(("the %s on %s has ended instead of serving; its logs are in %s. Remove the cause, start the node, and "
        .. "resume"):format(node.title, node.name, node:path("logs")), start_failure.reason(node))
    end
    return serves, seen
  end, { timeout = time_to_serve(), recheck = false })
end

--- Waits until the pair has no problem and could switch. `known`: problems that it had before, which do not count.
function M.await_well(ctx, pair, primary, ports, known)
  local had = {}
  for _, problem in ipairs(known or {}) do had[problem] = true end
  ctx:wait("the pair is well", function()
    -- In a plan the roles are not swapped yet, and each setting of both nodes would be listed as a problem.
    if pair:has_address(pair:partner(primary)) then
      return false, pair:partner(primary).name .. " has the virtual address"
    end
    local problems = {}
    for _, problem in ipairs(pair:problems(primary, ports)) do
      if not had[problem] then problems[#problems + 1] = problem end
    end
    return #problems == 0, #problems == 0 and primary.name .. " serves, and " .. pair:partner(primary).name
      .. " can take over" or joined(problems)
  end, { title = "the pair is healthy", timeout = site.times.switch })
end

-- Rebuild -------------------------------------------------------------------------------------------------------------

local HA_STATE, HA_NODE_HOST = { "system", "property[name=haState]" }, { "system", "property[name=haNodeHost]" }

local function set_server_xml(ctx, node, role, partner_address, settings)
  local path = node:path("conf/server.xml")
  ctx:step(("server.xml of %s has the role %s"):format(node.name, role), {
    title = ("set the role %s in server.xml"):format(role),
    trust_done = true,
    done = function()
      local text = data.edit_xml(node:text("conf/server.xml"))
      local state, partner = text:get(HA_STATE), text:get(HA_NODE_HOST) or ""
      return state == role and partner == partner_address,
        ("haState %s, haNodeHost %q"):format(tostring(state), partner)
    end,
    run = function()
      local pending = settings and folder_swap.pending_text(node, settings, "conf/server.xml")
      node.machine.ssh:edit(path, function(content)
        local text = data.edit_xml(pending or content, { file = path })
        text:set(HA_STATE, role)
        text:set(HA_NODE_HOST, partner_address)
        return text:text()
      end, { as_user = node.machine.root, sensitive = true })
    end,
    repeatable = true,
  })
end

local function set_keepalived_conf(ctx, pair, node, role)
  local keepalived = pair:keepalived(node)
  ctx:step(("keepalived.conf of %s has the role %s"):format(node.name, role), {
    title = ("set the role %s in keepalived.conf"):format(role),
    trust_done = true,
    done = function()
      local problems = keepalived_form.problems(keepalived:conf(), role)
      return #problems == 0, #problems == 0 and "it has the form of " .. role or joined(problems)
    end,
    run = function()
      local conf = keepalived:conf()
      keepalived:edit(function(text) keepalived_form.apply(text, conf, role) end, ACCEPT)
    end,
    repeatable = true,
  })
end

-- Whether only settings of the role differ. Everything else has to be right before the backup is stopped.
local function can_have_roles(pair, primary)
  local problems = {}
  for _, one in ipairs { { primary, "master" }, { pair:partner(primary), "backup" } } do
    for _, text in ipairs(keepalived_form.remaining(one[1].machine:text(site.keepalived_conf), one[2])) do
      problems[#problems + 1] = ("%s: %s: %s"):format(one[1].name, site.keepalived_conf, text)
    end
  end
  return #problems == 0, #problems == 0 and "only their roles may differ" or joined(problems)
end

--- Makes `primary`, which has the virtual address, the primary for good, and its partner the backup. The partner is
--- restarted, and the address stays where it is. A rollback leaves all that: it would start a second primary.
--- `options`:
---   ports       those of each node by its name
---   version     the version of the partner; default is any
---   log_sizes   of the partner, if its folder is not new
---   user        who runs the partner; default is the owner of its files
---   settings    of an upgrade that has replaced their folders, by the nodes' names
function M.rebuild(ctx, pair, primary, options)
  local backup, ports, keep = pair:partner(primary), options.ports, { keep = true, impact = "none" }
  local address = ctx:fact("virtual address", function() return pair:address() end)
  local goal = { ports = ports[backup.name], version = options.version, log_sizes = options.log_sizes, keep = true,
    user = options.user, open = program_steps.WAITING.open, closed = program_steps.WAITING.closed,
    title = "stop the compute node, if it runs", impact = "no failover while this node is stopped",
    advice = ("%s serves, but the pair has no failover. Remove the cause and resume"):format(primary.name) }
  local function serves() return pair:serves(primary, address, ports[primary.name].service) end
  ctx:require("keepalived.conf of both hosts can have its role", function() return can_have_roles(pair, primary) end)
  ctx:guard(("clients reach %s"):format(primary.name), serves, function()
    M.stop_keepalived(ctx, pair, backup, keep)
    -- A node reads its role when it starts.
    program_steps.stop(ctx, backup, goal)
    local settings = options.settings or {}
    set_server_xml(ctx, primary, "master", "", settings[primary.name])
    set_server_xml(ctx, backup, "backup", pair:partner_address(primary, ports[primary.name]), settings[backup.name])
    set_keepalived_conf(ctx, pair, primary, "master")
    set_keepalived_conf(ctx, pair, backup, "backup")
    ctx:step("reload keepalived on " .. primary.name, {
      host = primary.name, subject = "keepalived",
      title = "reload keepalived",
      run = function() pair:keepalived(primary):reload(ACCEPT) end,
    })
    program_steps.start(ctx, backup, goal)
    M.start_keepalived(ctx, pair, backup, keep)
  end)
  M.await_well(ctx, pair, primary, ports)
end

return M
