-- Reads and edits the text of the vendor's installer, tells how far an upgrade has come, and watches the installer.
local data = require "data"
local ops = require "ops"
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"
local versions = require "tianqing.lib.versions"
local workloads = require "tianqing.lib.workloads"

local M = {}

-- The programs with the password among their words, which comes from stdin.
local SHOWING = [[
IFS= read -r password || [ -n "$password" ] || exit 1
for file in /proc/[0-9]*/cmdline; do
  words=$(tr '\0' ' ' <"$file") || continue
  case $words in *"$password"*) echo "${words%% *}" ;; esac
done 2>/dev/null]]

-- Lines of the upgraded installer's script that would check the platform: "... execute.type=k8s ...".
local CHECKED, UNCHECKED = "execute%.type=k8s", "--paas.check=false"
M.UNCHECKED = UNCHECKED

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

--- Whether the check is left out in the script as it is now; false: there is no script yet.
function M.check_is_left_out(world, version)
  local text = world.first:text(paths.of(version).update)
  return text ~= nil and M.with_check(text) ~= text
end

--- Whether the installer of this version has begun on the site, by a run of tianqing.upgrade or by hand.
function M.has_begun(world, version)
  local where = paths.of(version)
  return world.first:exists(where.begun) or world.first:exists(where.log)
end

-- Tells how far it is, and which programs show the password, until `over.it_is`. What cannot be read now may be there
-- at the next look: services restart.
local function watch(world, about, over)
  local last, due, late = nil, 0, ops.now() + ops.seconds(site.times.install)
  while not over.it_is do
    if ops.now() >= due then
      due = ops.now() + ops.seconds(site.times.look)
      ops.try(function()
        local programs = world.first:read({ "sh", "-c", SHOWING }, { stdin = about.password(), accept = "any" }).stdout
        for name in programs:gmatch("[^\n]+") do over.showing[name] = true end
        local rows = workloads.compare(about.before, workloads.read(world.cluster))
        local text = ("%d differences so far"):format(#rows)
        if ops.now() > late then text = text .. "; the installer has exceeded times.install, but is never ended" end
        if text ~= last then print(text) end
        last = text
      end, { "k8s.*", "ssh.*" })
    end
    ops.sleep("1s")
  end
end

-- The installer has to come to its end, whatever becomes of those who look on.
local function install_and_watch(world, about, install)
  local over, failure = { it_is = false, showing = {} }, nil
  local results = ops.group(function(group)
    group:spawn(function()
      local ok, problem = pcall(install)
      over.it_is = true
      if not ok then failure = problem end
    end)
    group:spawn(watch, world, about, over)
  end, { on_error = "collect" })
  -- Without the watcher, the password may have been in any program's arguments.
  if results and results.failed and results.failed[1] then
    over.showing[("unknown programs (the check failed: %s)"):format(tostring(results.failed[1].error))] = true
  end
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

--- Calls install(), and reports its progress. `about`: {before, password}: the workloads before, and a function.
function M.watch(ctx, world, about, install)
  local showing, failure = ops.try(function() return install_and_watch(world, about, install) end,
    { "ssh.exit", "ssh.signal" })
  if not failure then return tell_of_password(ctx, showing) end
  ctx:fail(("the installer did not finish: %s. Read its log, which is %s on %s. It can only run again from its start, "
    .. "so a resume asks whether the vendor agrees, and reads the password again. If the vendor has finished the "
    .. "installation, resume with --in-doubt skip. To go back, ask the vendor or restore the snapshots. %s"):format(
    failure.message, paths.of(versions.target).log, world.first.name, changes_so_far(world, about.before)))
end

--- The file with the workloads before the upgrade, for tianqing.compare and for the vendor.
function M.kept_list() return paths.of(versions.target).folder .. "/workloads_before_upgrade.json" end

--- What an earlier upgrade has left: {begun, workloads}. `begun`: whether the installer has begun. `workloads`: what
--- ran before it, if that was kept. It counts for this run, too: what a failed installer broke has to run again.
function M.earlier(ctx, world)
  return ctx:fact("earlier upgrade", function()
    local begun = M.has_begun(world, versions.target)
    local text = begun and world.first:text(M.kept_list())
    return { begun = begun, workloads = text and data.from_json(text, { file = M.kept_list() }) or nil }
  end)
end

--- Whether an upgrade from here came to its end. The site does not tell that: it has all new images as soon as the
--- installer has set them.
function M.is_finished(ctx, world)
  return ctx:fact("upgraded from here", function()
    local last = ctx:last("tianqing.upgrade", { target = world.name })
    local package = last and last.facts.package
    return last ~= nil and last.state == "done" and (not package or package.name:find(versions.target, 1, true) ~= nil)
  end)
end

return M
