-- The changes of one host: one command, and requests to its Docker engine if it has one.
local list, ops = require "ops.list", require "ops"
local settings = require("triage.library").settings
local containers = require "triage.lib.changes.containers"
local files = require "triage.lib.changes.files"
local packages = require "triage.lib.changes.packages"
local script = require "triage.lib.changes.script"
local services = require "triage.lib.changes.services"

---@class triage.Change
---@field time number  in seconds since 1970
---@field last number?  the time of the last of the changes that it stands for
---@field kind "package"|"file"|"release"|"service"|"boot"|"container"|"rollout"|"run"
---@field name string  of the package, file, unit or container
---@field verb string  changes with the same kind and verb can be one burst
---@field text string  may contain any bytes of a server
---@field details string[]?  the changes that it stands for
---@field is_effect boolean?  a crash or an automatic restart, which no person or tool has asked for
---@field is_vague boolean?  only the status of a file is known to have changed, which may mean nothing
---@field has_earlier boolean?  its unit has more events than were read
---@field host string?
---@field hosts string[]?

local host_changes = {}

local PARTS = { packages = "packages", files = "files in /etc", releases = "releases", services = "services" }
local LISTS = { dpkg = "packages", rpm = "packages", file = "files", link = "releases", job = "restarts" }

--- What the command could not read, and how to allow it.
---@param lines table<string, string[]>
---@param errors string  its stderr
---@param has_systemd boolean?
---@return string[]
local function gaps(lines, errors, has_systemd)
  local unseen = {}
  ---@param text string
  local function add(text) unseen[#unseen + 1] = not list.contains(unseen, text) and text or nil end
  for _, part in ipairs(lines.late) do
    add(("some %s, after a timeout (raise the setting timeout)"):format(PARTS[part] or part))
  end
  for _, part in ipairs(lines.failed) do
    -- journalctl also fails if the login may not read the journal, which has its own line.
    if part ~= "services" or not lines.unit[1] then
      add(("some %s, because a program failed: %s"):format(PARTS[part] or part, errors:match("[^\n]+") or "no message"))
    end
  end
  for _, log in ipairs(lines.denied) do add(log .. " (use --sudo)") end
  for line in errors:gmatch("find: ([^\n]*)") do
    if line:find("Permission denied$") then
      add("files in directories that the login may not read (use --sudo)")
    elseif not line:find("No such file or directory$") and #unseen < 10 then
      add("some files, because find failed: " .. line)
    end
  end
  for _, line in ipairs(lines.remote) do add(line:sub(3) .. ", because a network or FUSE mount can hang") end
  if not has_systemd then
    add("services, because the host has no systemd")
  elseif not lines.journal[1] then
    add("reloads, earlier restarts and earlier boots, which are in the journal (use --sudo, or the group adm)")
  end
  for kind, name in pairs(LISTS) do
    if #lines[kind] >= script.MOST then add(("older %s: the list ends after %d entries"):format(name, script.MOST)) end
  end
  table.sort(unseen)
  return unseen
end

--- Moves the files that changed in one of the periods to the `details` of the change that explains them.
---@param changed triage.Change[]  of files
---@param periods triage.Period[]
---@param causes triage.Change[]
---@return triage.Change[]  the other files
local function without_effects(changed, periods, causes)
  return list.filter(changed, function(file)
    for _, period in ipairs(causes[1] and periods or {}) do
      if file.time >= math.floor(period.from) and file.time <= period.to then
        local cause = causes[1]
        for _, other in ipairs(causes) do
          if math.abs(other.time - file.time) < math.abs(cause.time - file.time) then cause = other end
        end
        cause.details = cause.details or {}
        table.insert(cause.details, file.text)
        return false
      end
    end
    return true
  end)
end

--- Interprets the result of changes/script.lua.
---@param result { stdout: string, stdout_tail: string?, stderr: string, stdout_dropped: integer }
---@param survey triage.Survey
---@return triage.Change[]  with the times of the host's clock; some are older than the period
---@return string[] unseen
function host_changes.parse(result, survey)
  local lines = script.lines(result.stdout_tail or result.stdout)
  if lines.lacks[1] then return {}, { ("its changes, because it has no %s"):format(lines.lacks[1]) } end
  local unseen = gaps(lines, result.stderr, survey.has.systemd)
  if not lines["end"][1] or result.stdout_dropped > 0 then
    unseen[#unseen + 1] = "some changes, because the list is incomplete: "
      .. (result.stderr:match("[^\n]+") or "it is too long; use a shorter --since")
  end
  local found, installations = packages(lines)
  local of_services, boots = services(lines, survey, settings.services.ignore)
  local changed = without_effects(files.changed(lines, settings.changes.ignore), installations, found)
  changed = without_effects(changed, boots, list.filter(of_services, function(one) return one.kind == "boot" end))
  for _, more in ipairs { changed, files.releases(lines, settings.changes.ignore), of_services } do
    table.move(more, 1, #more, #found + 1, found)
  end
  return found, unseen
end

--- Reads the changes of a host within `settings.timeout`. A failure of the host is not raised, but listed as unseen.
---@param host triage.Host  with its survey
---@param age number  the period, in seconds before now
---@return triage.Change[]  with the times of this machine's clock
---@return string[] unseen
---@return string? failure  why the command has no result
function host_changes.read(host, age)
  local start, found, unseen, failure = os.time() - age, {}, {}, nil
  local directories = list.map(settings.changes.releases, function(path) return (path:gsub("/+$", "")) end)
  for _, path in ipairs(directories) do
    if not path:find("^/.") then error(("settings.triage.changes.releases: %q is no path below /"):format(path), 0) end
  end
  ---@return triage.Change[]
  ---@return string[]
  local function by_command()
    local result, problem = ops.try(function()
      return ops.deadline(settings.timeout, host.read, host, script.command(age, settings.timeout / 4, directories))
    end, { "deadline.exceeded", "ssh.*", "local.*" })
    if result then return host_changes.parse(result, host.survey) end
    failure = problem.code == "deadline.exceeded" and "no answer within " .. ops.duration_text(settings.timeout)
      or problem.message
    return {}, {}
  end
  local remedy = host.sudo_remedy or host.is_local and "run opshost as root" or "add --sudo"
  ops.each({ by_command, containers }, { parallel = 2 }, function(read)
    local changes, missing = read(host, age)
    for _, text in ipairs(missing) do
      unseen[#unseen + 1] = text:gsub("%(use %-%-sudo", function() return "(" .. remedy end)
    end
    for _, change in ipairs(changes) do
      change.time = change.time - host.survey.clock_offset
      found[#found + 1] = change.time >= start and change or nil
    end
  end)
  return found, unseen, failure
end

return host_changes
