-- What upgrades of the platform, of backup programs and of listeners have in common: the version that is installed, the
-- checks before the first change, and the page that a person signs.
local environment = require "hotdb.lib.program.environment"
local installed = require "hotdb.lib.installed"
local new_folder = require "hotdb.lib.new_folder"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local packages = require "hotdb.lib.package"
local page = require "hotdb.lib.page"
local precondition = require "hotdb.lib.precondition"
local probes = require "hotdb.lib.program.probes"
local procedure = require "ops.procedure"
local param = procedure.param

local M = {}

--- The parameters of such a procedure, beside those that name the hosts.
function M.params()
  local of_nodes = node_upgrade.params()
  return {
    package = of_nodes.package, old_package = of_nodes.old_package,
    from = param.string {
      optional = true, doc = "the version that runs; needed only if its package is not beside the new one",
    },
  }
end

-- Whether a program runs. `process`: its first one, or nil. Returns a boolean and what was seen, such as another
-- program that has its port.
local function runs(program, process, ports)
  if process then return true, "it runs" end
  local stopped, seen = probes.is_stopped(program, ports)
  return false, stopped and "it is stopped; start it first" or seen
end

-- Not every package has a build date in its name.
local function require_newer(ctx, program, package, from)
  local name = ("%s is newer than the version on %s"):format(package.name, program.name)
  if not packages.is_order_unknown(from, package.version) then
    return ctx:require(name, function() return packages.is_later(from, package.version) end)
  end
  ctx:confirm(name, { text = ("%s has version %s, and no build date shows whether %s is newer. Install it?"):format(
    program.name, from, package.name) })
end

--- Reads the state of programs of one kind and of the package, and checks whether the upgrade can begin. Changes
--- nothing. Returns an upgrade:
---   pending       the programs that do not have the new version yet; empty: there is nothing to do
---   package, to   the new package and its version
---   before        by the host's name: {version, package, ports, log_sizes, user}, the state before. `package`: the
---                 one of the old version, if it is known. `user`: who runs the program
function M.open(ctx, programs, p)
  local package = node_upgrade.open_package(ctx, p, programs[1].kind)
  local upgrade = { pending = {}, before = {}, package = package, to = package.version }
  for _, program in ipairs(programs) do
    local state = ctx:fact("before on " .. program.name, function()
      local folder = program:locate()
      local ports, process = program:ports(), program:processes()[1]
      precondition.check(ctx, ("the %s on %s runs"):format(program.title, program.name), runs(program, process, ports))
      return { ports = ports, log_sizes = program:log_sizes(), user = process.user, folder = folder,
        has_keys = program.machine:exists(program:path("keys")), environment = environment.read(program, process) }
    end)
    program.folder, program.environment = state.folder or program.folder, state.environment
    local found = ctx:fact("version on " .. program.name, function()
      local found, problem = installed.find_version(program, package, p.from)
      return found or ctx:refuse(problem)
    end)
    if not found.is_new then
      upgrade.pending[#upgrade.pending + 1] = program
      upgrade.before[program.name] = ops.table.merge(state, found)
      require_newer(ctx, program, package, found.version)
      new_folder.check(ctx, program, package, found.version)
    end
  end
  return upgrade
end

--- Checks that all pending programs serve: a failed upgrade goes back to them. `goals`: by the host's name, as
--- `probes.serves` takes them.
function M.require_service(ctx, upgrade, goals)
  for _, program in ipairs(upgrade.pending) do
    -- Not checked again: the next change stops the program.
    ctx:require(("the %s on %s serves"):format(program.title, program.name), function()
      return probes.serves(program, goals[program.name])
    end, { recheck = false })
  end
end

--- How a program has to serve after the upgrade, for `program_steps.start`: as `goal` says, with the files of the new
--- version.
function M.goal_after(upgrade, program, goal)
  return {
    ports = goal.ports, open = goal.open, arguments = goal.arguments, user = goal.user,
    -- The upgrade of the platform rolls back by itself.
    advice = program.kind ~= "platform" and "Remove the cause and resume" or nil,
    check = function()
      if installed.is(program, upgrade.package) == false then return false, "the old version runs" end
      if goal.check then return goal.check() end
      return true, "the new version runs"
    end,
  }
end

--- Compares the settings of all pending programs with the new defaults; a person decides about conflicts. Then a person
--- signs what will happen. `effects`: what others will notice. `sections`: more parts of the page (`hotdb.lib.page`).
function M.confirm(ctx, upgrade, p, effects, sections)
  local versions, parts = {}, { { "What others will notice:", effects }, unpack(sections or {}) }
  local old_package = node_upgrade.old_packages(ctx, p, upgrade.package)
  upgrade.settings = {}
  for i, program in ipairs(upgrade.pending) do
    local from = upgrade.before[program.name]
    local old = not p.old_package and from.package or old_package(from.version)
    local settings = new_folder.compare(ctx, program, upgrade.package, from.version, old)
    settings.has_keys = from.has_keys
    upgrade.settings[program.name] = settings
    versions[i] = ("%s: from %s to %s"):format(program.name, from.version, upgrade.to)
    table.insert(parts,
      { ("Settings of %s that change:"):format(program.name), new_folder.differences(program, settings) })
    parts[#parts + 1] = settings.review_files(from.log_sizes)
  end
  parts[#parts + 1] = environment.review(ctx, upgrade.pending)
  page.sign(ctx, ("Upgrade of the %s to %s (%s)"):format(upgrade.pending[1].title, upgrade.to, upgrade.package.name),
    { { "Versions:", table.concat(versions, "\n") }, unpack(parts) })
end

return M
