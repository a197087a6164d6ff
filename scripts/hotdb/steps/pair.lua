-- Steps for a pair of compute nodes: the reload (handbook 2.4.2), keepalived (2.3.2, 2.3.5), and the rebuild after a
-- switch (2.4.5.9, 2.4.5.10). keepalived is never restarted where the address is, only reloaded: the address stays.
local data = require "data"
local keepalived_form = require "hotdb.lib.keepalived_form"
local library = require "hotdb.library"
local new_folder = require "hotdb.lib.new_folder"
local ops = require "ops"
local pair_checks = require "hotdb.lib.checks.pair"
local probes = require "hotdb.lib.program.probes"
local program_steps = require "hotdb.steps.program"
local site = require "hotdb.site"
local site_hooks = require "shared.site_hooks"
local start_failure = require "hotdb.lib.program.start_failure"
local way_back = require "hotdb.lib.program.way_back"

local M = {}

-- The handbook requires the platform's configuration check before a switch. No command for it is documented.
local CHECK_HOOK = "hotdb.config.check"
local CHECK = "In the management platform, Configuration > Configuration check (配置 > 配置校验) must pass for this pair."

--- What the operator confirms with "begin" before a switch; nil: a hook checks it.
function M.configuration_check() return not site_hooks.find(CHECK_HOOK) and CHECK or nil end

--- Checks that the primary's configuration is right, and has it loaded again. Refused by the node if it is wrong.
function M.reload_config(ctx, world)
  local host = world.primary.name
  if not M.configuration_check() then
    ctx:manual("configuration check", { host = host, text = CHECK, hook = CHECK_HOOK, args = { host = host } })
  end
  ctx:step("check and reload the configuration of " .. host, {
    host = host, title = "check and reload the configuration",
    run = function()
      local db = world.primary:manager(world.ports[host].manager).db
      db:execute(library:command "commands.reload", nil, { timeout = site.times.reload, repeatable = true })
    end,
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
    undo = way_back.undo(node, options, function()
      pair:keepalived(node):start(ACCEPT)
      if options and options.serves and #node:processes() > 0 then
        ops.wait_until(options.serves, { timeout = time_to_serve(), what = "the service of " .. node.name })
      end
    end),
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
    undo = way_back.undo(node, options, function() pair:keepalived(node):stop() end),
  })
end

--- Waits until the host of a node has the virtual address alone, and the service port answers there. `address` and
--- `port` are the clients'.
function M.await_service(ctx, pair, node, address, port)
  ctx:wait(("clients reach %s at %s"):format(node.name, address), function()
    local serves, seen = pair:serves(node, address, port)
    if not serves and not ctx.planning and #node:processes() == 0 then
      ctx:fail(("the %s on %s has ended instead of serving; its logs are in %s. Remove the cause, start the node, and "
        .. "resume"):format(node.title, node.name, node:path("logs")), start_failure.reason(node))
    end
    return serves, seen
  end, { host = node.name, timeout = time_to_serve(), recheck = false })
end

--- Waits until the pair has no problem and could switch. `known`: problems that it had before, which do not count.
function M.await_well(ctx, pair, primary, ports, known)
  ctx:wait("the pair is well", function()
    -- In a plan the roles are not swapped yet, and each setting of both nodes would be listed as a problem.
    if pair:has_address(pair:partner(primary)) then
      return false, pair:partner(primary).name .. " has the virtual address"
    end
    local problems = ops.list.filter(pair:problems(primary, ports), function(problem)
      return not ops.list.contains(known or {}, problem)
    end)
    return #problems == 0, #problems == 0 and primary.name .. " serves, and " .. pair:partner(primary).name
      .. " can take over" or table.concat(problems, "; ")
  end, { host = primary.name, title = "the pair is healthy", timeout = site.times.switch })
end

local HA_STATE, HA_NODE_HOST = { "system", "property[name=haState]" }, { "system", "property[name=haNodeHost]" }

local function set_server_xml(ctx, node, role, partner_address, settings)
  local path = node:path("conf/server.xml")
  ctx:step(("server.xml of %s has the role %s"):format(node.name, role), {
    host = node.name, subject = path,
    title = ("set the role %s in server.xml"):format(role),
    trust_done = true,
    done = function()
      local text = data.edit_xml(node:text("conf/server.xml"))
      local state, partner = text:get(HA_STATE), text:get(HA_NODE_HOST) or ""
      return state == role and partner == partner_address,
        ("haState %s, haNodeHost %q"):format(tostring(state), partner)
    end,
    run = function()
      local pending = settings and new_folder.pending_text(node, settings, "conf/server.xml")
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
    host = node.name, subject = site.keepalived_conf,
    title = ("set the role %s in keepalived.conf"):format(role),
    trust_done = true,
    done = function()
      local problems = keepalived_form.problems(keepalived:conf(), role)
      return #problems == 0, #problems == 0 and "it has the form of " .. role or table.concat(problems, "; ")
    end,
    run = function()
      local conf = keepalived:conf()
      keepalived:edit(function(text) keepalived_form.apply(text, conf, role) end, ACCEPT)
    end,
    repeatable = true,
  })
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
    user = options.user, open = probes.WAITING.open, closed = probes.WAITING.closed,
    title = "stop the compute node, if it runs", impact = "no failover while this node is stopped",
    advice = ("%s serves, but the pair has no failover. Remove the cause and resume"):format(primary.name) }
  local function serves() return pair:serves(primary, address, ports[primary.name].service) end
  ctx:require("keepalived.conf of both hosts can have its role", function()
    return pair_checks.can_have_roles(pair, primary)
  end)
  ctx:guard(("clients reach %s"):format(primary.name), serves, function()
    ctx:section("2.4.5.9", {
      deviation = "Also stops the backup node. Edits only the role's settings in each host's own files.",
    }, function()
      M.stop_keepalived(ctx, pair, backup, keep)
      -- A node reads its role when it starts.
      program_steps.stop(ctx, backup, goal)
      local settings, partner = options.settings or {}, pair:partner_address(primary, ports[primary.name])
      set_server_xml(ctx, primary, "master", "", settings[primary.name])
      set_server_xml(ctx, backup, "backup", partner, settings[backup.name])
      set_keepalived_conf(ctx, pair, primary, "master")
      set_keepalived_conf(ctx, pair, backup, "backup")
      ctx:step("reload keepalived on " .. primary.name, {
        host = primary.name, subject = "keepalived",
        title = "reload keepalived",
        run = function() pair:keepalived(primary):reload(ACCEPT) end,
      })
    end)
    ctx:section("2.4.5.10", function()
      program_steps.start(ctx, backup, goal)
      M.start_keepalived(ctx, pair, backup, keep)
    end)
  end, { in_rollback = false })
  M.await_well(ctx, pair, primary, ports)
end

return M
