-- What every upgrade of compute nodes has in common, whatever their form: the checks before it, the page that a person
-- signs, and the conditions of its rollback. Changes nothing.
local build = require "hotdb.lib.build"
local config_checks = require "hotdb.lib.checks.config_db"
local config_users = require "hotdb.lib.config_users"
local environment = require "hotdb.lib.program.environment"
local installed = require "hotdb.lib.installed"
local licences = require "hotdb.lib.licence"
local new_folder = require "hotdb.lib.new_folder"
local package_file = require "hotdb.lib.package_file"
local packages = require "hotdb.lib.package"
local page = require "hotdb.lib.page"
local precondition = require "hotdb.lib.precondition"
local probes = require "hotdb.lib.program.probes"
local procedure = require "ops.procedure"
local program = require "hotdb.lib.program"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local sql_files = require "hotdb.lib.sql_files"
local version = require "ops.version"
local way_back = require "hotdb.lib.program.way_back"
local param = procedure.param

local M = {}

--- The parameters of such a procedure, beside those that name the nodes.
function M.params()
  return {
    package = param.string { doc = "the vendor's package of the new version, on this machine" },
    old_package = param.string {
      optional = true, doc = "the untouched package of the old version; default: found beside the new one",
    },
    licence = param.strings {
      default = {}, doc = "files of the vendor's licence for the new version's folder keys",
    },
    from = param.string {
      optional = true, doc = "the build that runs, such as 2.5.3-20190821; default: that of the package with its files",
    },
    sql = param.strings { default = {}, doc = "the vendor's SQL files for the config database, in their order" },
  }
end

--- The parameter `allow` of an upgrade whose SQL may run beside running nodes.
function M.allow_param(when)
  return param.strings {
    default = {}, doc = when .. ": statements to accept although the compatibility check refuses them, as FILE:LINE",
  }
end

local function open_package(ctx, name, path, kind)
  return ctx:fact(name, function()
    local package, problem = package_file.open(path)
    if not package then ctx:refuse("the package cannot be used", problem) end
    if package.program ~= kind then
      ctx:refuse(("%s is a package of the %s"):format(package.name, site.programs[package.program].title))
    end
    return package
  end)
end

--- Opens the package `p.package` for a kind of program: a fact, as `package_file.open` returns it.
function M.open_package(ctx, p, kind) return open_package(ctx, "package", p.package, kind) end

--- Returns a function that opens the untouched package of a version: `p.old_package`, or the one beside the new one.
--- It returns nil if there is none.
function M.old_packages(ctx, p, package)
  local known = {}
  return function(from)
    local name = "package of " .. from
    if known[from] == nil and p.old_package then
      known[from] = open_package(ctx, name, p.old_package, package.program)
      if not program.is_same_version(known[from].version, from) then
        ctx:refuse(("--old-package is version %s, and %s runs"):format(known[from].version, from))
      end
    elseif known[from] == nil then
      known[from] = ctx:fact(name, function() return package_file.find_old(package, from) or false end)
    end
    return known[from] or nil
  end
end

--- Refuses nodes that cannot be upgraded, before their states are recorded (`snapshot.take`). `states`: by the nodes'
--- names. `form`: a name in `hotdb.lib.package.forms`. `package`: from `open_package`. Returns whether any node may
--- have another version than the package.
function M.check(ctx, nodes, states, form, package, p)
  local differs = false
  for _, node in ipairs(nodes) do
    local state = states[node.name]
    precondition.check(ctx, ("the version of %s is known"):format(node.name), state.version ~= nil, state.problem
      or "the node does not run; start it first, or use hotdb.pair.rebuild for one of a pair")
    build.identify(node, state, package, p)
    if not build.matches(state, package) then
      differs = true
      precondition.check(ctx, ("%s can be upgraded (%s)"):format(node.name, form),
        packages.allows(form, build.of(state), package.version, true))
      licences.check(ctx, state, package.version, p.licence)
    end
  end
  return differs
end

--- Begins an upgrade of nodes, a list of `hotdb.lib.program`, and checks their hosts. Changes nothing. `states`:
--- recorded snapshots by the nodes' names, which have passed `check`. Returns an upgrade:
---   nodes      the given nodes
---   before     the states
---   pending    the nodes that do not have the new version yet; empty: there is nothing to do
---   from, to   the versions; `from` is the latest of the pending nodes, which the config database fits
---   package    the new package
function M.open(ctx, nodes, package, states)
  local upgrade = { nodes = nodes, before = states, pending = {}, package = package, to = package.version }
  for _, node in ipairs(nodes) do
    local from = states[node.name].version
    if not build.is_upgraded(ctx, states[node.name], package) then
      upgrade.pending[#upgrade.pending + 1] = node
      if not upgrade.from or version.compare(upgrade.from, from) < 0 then upgrade.from = from end
    end
  end
  for _, node in ipairs(upgrade.pending) do new_folder.check(ctx, node, package, states[node.name].version) end
  return upgrade
end

--- Finds the config database, reads and judges the SQL files, and compares the settings. A person decides about
--- conflicts. Adds to the upgrade: `config` (see `config_checks.find`), `files`, `verdicts`, and `settings` by the
--- node's name.
function M.prepare(ctx, upgrade, p)
  local first = upgrade.nodes[1]
  -- The upgrade of a single node has no such parameter, and reading an undeclared one raises.
  local allow = rawget(p, "allow")
  upgrade.config = config_checks.find(ctx, first, { from = upgrade.before[first.name].version, allow = allow,
    hosts = site_access.names(upgrade.nodes),
    manager = function() return first:manager(upgrade.before[first.name].ports.manager) end })
  upgrade.files = config_checks.read_files(ctx, p.sql)
  config_checks.check_files(ctx, upgrade.config, upgrade.files, upgrade.from, upgrade.to)
  config_checks.check_dump(ctx, upgrade.config, first)
  upgrade.verdicts = config_checks.judge(ctx, upgrade.config, upgrade.files)
  M.compare_settings(ctx, upgrade, p)
end

--- The part of `prepare` that is about the settings alone.
function M.compare_settings(ctx, upgrade, p)
  upgrade.settings = {}
  local old_package = M.old_packages(ctx, p, upgrade.package)
  for _, node in ipairs(upgrade.pending) do
    local state = upgrade.before[node.name]
    upgrade.settings[node.name] = new_folder.compare(ctx, node, upgrade.package, state.version,
      old_package(build.of(state)))
    upgrade.settings[node.name].licence = p.licence
  end
end

--- Checks that no other compute node works with the config database: the SQL would change its tables under it. `hosts`:
--- the inventory's. `way_out`: what to do about a node that does. Adds `others` to the upgrade, from
--- `config_users.find`.
function M.require_alone(ctx, upgrade, hosts, way_out)
  if #upgrade.files == 0 then return end
  local db, shown = upgrade.config.db, upgrade.config.db:shown(upgrade.config.name)
  local seen = ctx:fact("other compute nodes", function()
    local others, unknown = config_users.find(db, hosts, upgrade.nodes)
    local none_works, working = config_users.none_works(others)
    precondition.check(ctx, "no other compute node works with " .. shown, none_works, working .. "; " .. way_out)
    return { nodes = others, unknown = unknown }
  end)
  upgrade.hosts, upgrade.others = hosts, seen.nodes
  config_users.ask_about(ctx, seen.unknown, shown)
end

-- What a rollback does, and until when. Without downtime `upgrade.rollback_in_turn` has the part about the nodes.
local function rollback_text(upgrade)
  local has_sql = upgrade.config ~= nil and #upgrade.files > 0
  if upgrade.rollback_in_turn then
    return upgrade.rollback_in_turn .. (has_sql and "\nThe changes of the SQL stay in the config database." or "")
  end
  if not has_sql then return "A rollback stops the nodes and restores their old folders." end
  return "A rollback restores the old folders and the config database.\nPoint of no return: when the new version "
    .. "serves clients. After that, a rollback needs stopped nodes, and loses later changes to the config database."
end

--- The sessions that these nodes had before the run, and how many of them were active.
function M.count_sessions(upgrade, nodes)
  local sessions, running = 0, 0
  for _, node in ipairs(nodes) do
    local state = upgrade.before[node.name]
    sessions, running = sessions + state.sessions.count, running + state.sessions.running
  end
  return sessions, running
end

--- What clients notice while these nodes are stopped and no other one serves.
function M.downtime(upgrade, nodes)
  return ("%d sessions end, %d of them with an active statement or transaction; no client can connect until the new "
    .. "version serves"):format(M.count_sessions(upgrade, nodes))
end

--- Has a person sign what will happen. A plan shows the same text. `effects`: what clients will notice. Without
--- `upgrade.config` it is about the nodes alone. `more`: another section of the page (`hotdb.lib.page`), or nil.
function M.confirm(ctx, upgrade, effects, more)
  local versions, keys, sections = {}, {}, {}
  for i, node in ipairs(upgrade.pending) do
    local state = upgrade.before[node.name]
    versions[i] = ("%s: from %s to %s"):format(node.name, build.of(state), upgrade.to)
    keys[i] = licences.of_node(state, upgrade.to, upgrade.settings[node.name].licence)
  end
  local function add(title, text) sections[#sections + 1] = { title, text } end
  add("Versions:", table.concat(versions, "\n"))
  add("What clients will notice:", effects)
  add("Licence:", table.concat(keys, "\n"))
  add("Rollback:", rollback_text(upgrade))
  sections[#sections + 1] = more
  if upgrade.config then
    add(("SQL for %s:"):format(upgrade.config.db:shown(upgrade.config.name)),
      sql_files.page(upgrade.verdicts, upgrade.rollback_in_turn ~= nil))
  end
  if upgrade.others and #upgrade.others > 0 then
    add("Other compute nodes with this config database:", config_users.text(upgrade.others))
  end
  for _, node in ipairs(upgrade.pending) do
    add(("Settings of %s that change:"):format(node.name), new_folder.differences(node, upgrade.settings[node.name]))
    sections[#sections + 1] = upgrade.settings[node.name].review_files(upgrade.before[node.name].log_sizes)
  end
  sections[#sections + 1] = environment.review(ctx, upgrade.nodes)
  page.sign(ctx, ("Upgrade of compute nodes to %s (%s)"):format(upgrade.to, upgrade.package.name), sections)
end

-- Whether no other node than those of the upgrade works with the config database. Returns a boolean and what was seen.
local function no_other_works(upgrade)
  if not upgrade.others then return true, "no SQL changes it" end
  return config_users.none_works((config_users.find(upgrade.config.db, upgrade.hosts, upgrade.nodes, upgrade.others)))
end

--- Whether these nodes of an upgrade are all stopped. Returns a boolean and what was seen.
function M.are_stopped(upgrade, nodes)
  for _, node in ipairs(nodes) do
    local stopped, seen = probes.is_stopped(node, upgrade.before[node.name].ports)
    if not stopped then return false, node.name .. ": " .. seen end
  end
  return true, "no process of them is left"
end

--- Whether no node works with the config database, neither one of the upgrade nor another one.
function M.nothing_runs(upgrade)
  local stopped, seen = M.are_stopped(upgrade, upgrade.nodes)
  if not stopped then return false, seen end
  return no_other_works(upgrade)
end

--- The restore of the config database follows the undos of the folders, so its condition is checked before them.
function M.protect_other_nodes(ctx, upgrade, dump)
  local function check()
    local free, working = no_other_works(upgrade)
    -- With the copy, the restore has begun, and the old version has to come back.
    if free or upgrade.nodes[1].machine:exists(config_checks.copy_of(dump)) then return end
    ctx:refuse("nothing was rolled back, because other compute nodes now use the config database, and restoring it "
      .. "would break them. Stop them and roll back again, or abandon this run", working)
  end
  for _, node in ipairs(upgrade.nodes) do way_back.protect_from_fault(ctx, node, check) end
end

--- The nodes that serve clients with a version, as text: "hotdb1, hotdb2"; nil: none does. `states`: by their names.
--- `package`: of that version; its files distinguish it from another build.
function M.serving(nodes, states, version_served, package)
  local names = {}
  for _, node in ipairs(nodes) do
    local ports = states[node.name].ports
    -- The processes are asked for first: a host that does not answer is an error, and no closed port.
    if #node:processes() > 0 and node.machine:port_answers(ports.service) then
      local running = node:running_version(ports.manager)
      local state = states[node.name]
      local is_old_build = package and state.has_files == false and not build.matches(state, package)
        and installed.is(node, package) == false
      if not is_old_build and (not running or program.is_same_version(running, version_served)) then
        names[#names + 1] = node.name
      end
    end
  end
  return names[1] and table.concat(names, ", ")
end

--- Ends the way back of an upgrade with SQL when clients are served: they define things in the config database, and its
--- dump lacks them. Call it before the new version starts. `way_on`: what to do instead. While
--- `upgrade.has_just_started` is true, a rollback may go on: nobody had the time.
function M.end_way_back(ctx, upgrade, way_on)
  if #upgrade.files == 0 then return end
  local function serving_now() return M.serving(upgrade.nodes, upgrade.before, upgrade.to, upgrade.package) end
  ctx:offer_rollback_if(function() return not serving_now() end)
  local function check()
    local serving = not upgrade.has_just_started and serving_now()
    if serving then
      ctx:refuse(("clients are served with version %s, and the backup of the config database lacks their later "
        .. "changes; so nothing is rolled back. Resume this run to finish it, or abandon it%s. To return to the old "
        .. "version anyway, stop the compute nodes, then roll back again; the current database is then saved in "
        .. "%s"):format(upgrade.to, way_on, upgrade.copy), serving)
    end
  end
  for _, node in ipairs(upgrade.nodes) do way_back.protect(node, check) end
end

--- Checks that the licence of a node is enough after the upgrade.
function M.require_licence(ctx, upgrade, node)
  local state = upgrade.before[node.name]
  ctx:require(("the licence of %s is enough"):format(node.name), function()
    return licences.is_enough(node:manager(state.ports.manager):usbkey(), state)
  end)
end

--- How a node serves before the upgrade, for `program_steps.stop`: a rollback brings it back to that. `roles`: the open
--- and closed ports: `probes.SERVING` or `WAITING`.
function M.goal_before(upgrade, node, roles)
  local state = upgrade.before[node.name]
  return { ports = state.ports, version = state.version, log_sizes = state.log_sizes, open = roles.open,
    closed = roles.closed, user = state.user }
end

--- How a node has to serve after the upgrade, for `program_steps.start`. `meanwhile`: what a failed start means for
--- the site; nil: the procedure rolls back by itself.
function M.goal_after(upgrade, node, roles, meanwhile)
  local state = upgrade.before[node.name]
  return { ports = state.ports, version = upgrade.to, open = roles.open, closed = roles.closed, user = state.user,
    advice = meanwhile and meanwhile .. ". Remove the cause and resume" }
end

return M
