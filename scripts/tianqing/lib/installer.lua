-- The vendor's script that upgrades a site. It runs for about an hour, cannot go on where it was cut off, and must not
-- run twice. So it runs as a command that the server keeps: if the connection or this program ends, a resume takes its
-- end.
local library = require "tianqing.library"
local ops = require "ops"
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"
local workloads = require "tianqing.lib.workloads"

local M = {}

-- The script takes the password as an argument. A shell that reads it from its stdin and then becomes the script keeps
-- it out of the process list, and $0 is the script all the same. The script is written for a login of root: sudo may
-- leave folders out of PATH, and -e would end the script at the first command that fails without harm.
-- Arguments: OLD NEW TEMPLATE USER PORT BACKUP BEGUN. %s: the arguments in `commands.install`.
local INSTALL = [[
IFS= read -r password || [ -n "$password" ] || { echo 'there is no password' >&2; exit 1; }
cd "${0%%/*}"
: >"$7"
set -- %s
PATH=$PATH:/usr/local/sbin:/usr/local/bin
set +e
. "$0"]]
local VARIABLES = { OLD = "$1", NEW = "$2", TEMPLATE = "$3", USER = "$4", PORT = "$5", BACKUP = "$6",
  PASSWORD = "$password" }

-- The programs with the password among their words, which comes from stdin.
local SHOWING = [[
IFS= read -r password || [ -n "$password" ] || exit 1
for file in /proc/[0-9]*/cmdline; do
  words=$(tr '\0' ' ' <"$file") || continue
  case $words in *"$password"*) echo "${words%% *}" ;; esac
done 2>/dev/null]]

-- Lines of the upgraded installer's script that would check the platform: "... execute.type=k8s ...".
local CHECKED, UNCHECKED = "execute%.type=k8s", "--paas.check=false"

--- The text of the script without its own check of the platform, which another check has replaced. Called again it
--- changes nothing.
function M.without_check(text)
  return (text:gsub("[^\n]+", function(line)
    if line:find(UNCHECKED, 1, true) then return nil end
    return (line:gsub(CHECKED, function(found) return found .. " " .. UNCHECKED end))
  end))
end

--- The text of the script with the check that `without_check` has left out.
function M.with_check(text)
  return (text:gsub("(" .. CHECKED .. ") " .. UNCHECKED:gsub("%p", "%%%0"), "%1"))
end

--- A step that has the installer check the platform again, where an earlier upgrade from here has left that out.
function M.put_check_back(ctx, world, version)
  local script = paths.of(version).update
  ctx:step("have the installer check the platform again", {
    title = "enable the installer's platform check again",
    trust_done = true,
    done = function()
      local text = world.first:text(script)
      return text ~= nil and M.with_check(text) == text, script
    end,
    run = function()
      world.first.ssh:edit(script, M.with_check, { repeatable = true, as_user = world.first.root })
    end,
  })
end

--- Whether the check is left out in the script as it is now; false: there is no script yet.
function M.check_is_left_out(world, version)
  local text = world.first:text(paths.of(version).update)
  return text ~= nil and M.with_check(text) ~= text
end

--- A step that leaves the installer's own check of the platform out.
function M.leave_check_out(ctx, world, version)
  local script = paths.of(version).update
  ctx:step("leave the installer's own check of the platform out", {
    title = "disable the installer's platform check",
    trust_done = true,
    done = function()
      local text = world.first:text(script)
      if not text then return false, script .. " is not there yet" end
      if M.without_check(text) ~= text then return false, script .. " checks the platform" end
      if text:find(UNCHECKED, 1, true) then return true, script end
      return false, script .. " has no known check; ask the vendor how to skip it"
    end,
    run = function()
      world.first.ssh:edit(script, M.without_check, { repeatable = true, as_user = world.first.root })
    end,
  })
end

--- Whether the installer of this version has begun on the site, by a run of tianqing.upgrade or by hand.
function M.has_begun(world, version)
  local where = paths.of(version)
  return world.first:exists(where.begun) or world.first:exists(where.log)
end

-- Tells how far it is, and which programs show the password, until `over.it_is`. What cannot be read now may be there
-- at the next look: services restart.
local function watch(world, about, over)
  local last, due = nil, 0
  while not over.it_is do
    if ops.now() >= due then
      due = ops.now() + ops.seconds(site.times.look)
      ops.try(function()
        local programs = world.first:read({ "sh", "-c", SHOWING }, { stdin = about.password(), accept = "any" }).stdout
        for name in programs:gmatch("[^\n]+") do over.showing[name] = true end
        local rows = workloads.compare(about.before, workloads.read(world.cluster))
        local text = ("%d differences so far"):format(#rows)
        if text ~= last then print(text) end
        last = text
      end, { "k8s.*", "ssh.*" })
    end
    ops.sleep("1s")
  end
end

local function install(world, about)
  local new = paths.of(about.to)
  local script = INSTALL:format(library:shell_command("commands.install", VARIABLES):match("^%S* ?(.*)"))
  return world.first:run({ "sh", "-ec", script, new.update, about.old_folder, new.folder, about.template, about.user,
    ("%d"):format(about.port), about.backup or "false", new.begun }, {
    -- Tracked or not at all: it must not depend on the connection.
    stdin = about.password(), max_output = "64KiB", timeout = "7d", tracked = true,
    on_line = function(line) print(line) end,
  })
end

-- The installer has to come to its end, whatever becomes of those who look on.
local function install_and_watch(world, about)
  local over, failure = { it_is = false, showing = {} }, nil
  local results = ops.group(function(group)
    group:spawn(function()
      local ok, problem = pcall(install, world, about)
      over.it_is = true
      if not ok then failure = problem end
    end)
    group:spawn(watch, world, about, over)
  end, { on_error = "collect" })
  if results and results.failed and #results.failed > 0 then print(tostring(results.failed[1].error)) end
  if failure then error(failure, 0) end
  return over.showing
end

-- The installer's own programs may take the password as an argument.
local function tell_of_password(ctx, showing)
  local names = ops.table.keys(showing)
  if #names == 0 then return end
  ctx:log("change the password for the machines: it was in the process list, as an argument of "
    .. table.concat(names, ", "))
end

-- A line for each change: a site has hundreds of workloads, and whoever repairs it needs all of them.
local function changes_so_far(world, before)
  local rows, failure = ops.try(function() return workloads.compare(before, workloads.read(world.cluster)) end,
    { "k8s.*" })
  if failure then return "The workloads cannot be read, so their changes are unknown: " .. failure.message end
  if not workloads.differ(rows) then return "No workload has changed" end
  return "These workloads have changed:\n" .. workloads.text(rows)
end

--- Runs the installer. Fields of `about`:
---   old_folder           where the package of the version that runs is
---   to, template         the new version, and the path of the last installation's template
---   user, port           the login on all machines; `password()` returns its password
---   backup               the folder for its backup; nil: it makes none
---   before               the workloads before
function M.run(ctx, world, about)
  ctx:step("run the installer", {
    title = ("run the installer of %s as %s, %s"):format(about.to, about.user,
      about.backup and "with a backup in " .. about.backup or "without a backup"),
    impact = "console and clients have no service for about an hour",
    irreversible = "the installer's changes; only snapshots or the vendor can restore the old version",
    -- To continue this function, a resume would need the password, and could not follow the fibers.
    whole = true,
    run = function()
      local showing, failure = ops.try(function() return install_and_watch(world, about) end,
        { "ssh.exit", "ssh.signal" })
      if not failure then return tell_of_password(ctx, showing) end
      ctx:fail(("the installer did not finish: %s. Read its log, which is %s on %s. It can only run again from its "
        .. "start. If it has changed nothing, or the vendor agrees, correct the cause and resume with --in-doubt "
        .. "retry, which reads the password again. To go back, ask the vendor or restore the snapshots. %s"):format(
        failure.message, paths.of(about.to).log, world.first.name, changes_so_far(world, about.before)))
    end,
    timeout = site.times.install,
  })
end

return M
