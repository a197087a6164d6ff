-- The changes just before the start of a problem. `triage.changes` prints the whole timeline.
local list = require "ops.list"
local joined = require "triage.lib.joined"
local format, reports = require "triage.lib.format", require "triage.lib.report"
local host_changes = require "triage.lib.changes.host"
local merge = require "triage.lib.changes.merge"
local runs = require "triage.lib.changes.runs"

local changes = {}

local MAX_LINES = 4
-- In seconds: how long before a start a change counts, and how long after it, because both times are rounded.
local BEFORE, AFTER = 3600, 3
-- In seconds: an earlier change is a main one only if it is named after the problem.
local JUST_BEFORE = 300
-- The periods that are read. Most problems are recent, and the short period costs a host much less.
local DAY, MONTH = 86400 + BEFORE, 31 * 86400

-- The runs by period. The hosts of one triage share them, and hold the only references.
local shared_runs = setmetatable({}, { __mode = "v" })

---@param host triage.Host
---@param age number
---@return { changes: triage.Change[], unseen: string[], runs: table }
local function read(host, age)
  local found, unseen, failure = host_changes.read(host, age)
  local all = shared_runs[age]
  if not all or os.time() - all.read_at > 5 then all = { read_at = os.time(), list = runs.read(age) } end
  shared_runs[age] = all
  for _, run in ipairs(runs.on_host(all.list, host)) do found[#found + 1] = run end
  if failure then unseen[#unseen + 1] = "recent changes: " .. failure end
  return { changes = found, unseen = unseen, runs = all }
end

---@param a triage.Change
---@param b triage.Change
---@return boolean
local function is_earlier(a, b) return a.last < b.last or a.last == b.last and a.text < b.text end

---@param some triage.Change[]
---@return triage.Change[]  in the order of `last`
local function merged(some)
  local result = merge.of_host(some)
  for _, change in ipairs(result) do change.last = change.last or change.time end
  table.sort(result, is_earlier)
  return result
end

---@param change triage.Change
---@return boolean
local function is_edit(change) return change.kind == "file" or change.kind == "package" or change.kind == "release" end

--- The changes that are nearest in time. The latest one that is named after the problem is always among them, and so is
--- the latest such edit: restarts would otherwise hide the file that made them necessary.
---@param near triage.Change[]
---@param names string[]
---@return triage.Change[] nearest
---@return triage.Change[] named  those two, the latest first
local function preferred(near, names)
  local own, others = {}, {}
  for _, change in ipairs(near) do
    local is_own = list.filter(names, function(name)
      return change.name:find((name:find("^%w") and "%f[%w]" or "") .. name:gsub("%p", "%%%0")) ~= nil
    end)[1]
    if is_own or not change.is_vague then table.insert(is_own and own or others, change) end
  end
  if not own[1] then return merged(others[1] and others or near), {} end
  own = merged(own)
  local named, edits, all = { table.remove(own) }, list.filter(own, is_edit), merged(others)
  if not is_edit(named[1]) then named[2] = edits[#edits] end
  for _, change in ipairs(own) do all[#all + 1] = change ~= named[2] and change or nil end
  table.sort(all, is_earlier)
  local nearest = joined(named, { unpack(all, math.max(#all - MAX_LINES + #named + 1, 1)) })
  table.sort(nearest, is_earlier)
  return nearest, named
end

--- The lines of `before` for these changes.
---@param all triage.Change[]
---@param since number?
---@param names string[]?
---@return string[] lines
---@return string[] main  at most two of them: those of the problem's own service, else those just before its start
function changes.lines(all, since, names)
  local start = since or os.time()
  local near, main = preferred(list.filter(all, function(change)
    return not change.is_effect and change.time >= start - BEFORE and change.time <= start + AFTER
  end), names or {})
  for index = #near, 1, -1 do
    local is_new = not main[2] and near[index] ~= main[1]
    if is_new and near[index].last >= start - JUST_BEFORE then table.insert(main, near[index]) end
  end
  local lines, main_lines = {}, {}
  for index = math.max(#near - MAX_LINES + 1, 1), #near do
    local change = near[index]
    lines[#lines + 1] = reports.line(("%s UTC, %s %s: %s"):format(
      os.date(os.time() - change.last > 43200 and "!%Y-%m-%d %H:%M:%S" or "!%H:%M:%S", math.floor(change.last)),
      format.age(start - change.last), since and "before" or "ago", change.text))
    if change == main[1] or change == main[2] then table.insert(main_lines, lines[#lines]) end
  end
  return lines, main_lines
end

--- The latest changes on a host in the hour before a problem began: packages, files, releases, restarts, reboots,
--- containers and runs of opshost. Crashes and automatic restarts are left out, because they are effects.
---
--- The first call for a host sends one command, and queries its Docker engine if it has one. That takes at most
--- `settings.timeout`, so call it outside of a check's deadline. Further calls share the result; only a start more than
--- a day ago needs a second command. A host that fails or hangs raises no error. Nothing is changed.
---@param host triage.Host  one without a survey has no lines
---@param since number?  the start, in seconds since 1970 on this machine's clock. nil: unknown, so the last hour counts
---@param names string[]?  words and paths of the problem, such as "nginx". The latest change with one is shown
---@return string[] lines  at most 4, oldest first, safe to print: "06:41:07 UTC, 12 s before: /etc/app.conf changed"
---@return string[] unseen  what could not be read, and how to allow it. With these, no lines do not mean "no change"
---@return string[]? main  the lines that the text of a result shows
function changes.before(host, since, names)
  local needed = os.time() - (since or os.time()) + BEFORE
  if not host.reachable or needed > MONTH then return {}, {} end
  local age = needed <= DAY and DAY or MONTH
  local result = host:once("changes " .. age, function() return read(host, age) end)
  local lines, main = changes.lines(result.changes, since, names)
  return lines, list.map(result.unseen, reports.line), main
end

return changes
