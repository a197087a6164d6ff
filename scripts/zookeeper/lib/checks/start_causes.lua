-- Why a member cannot start or take part in an election: its directories, and the last error of a stopped server.
local files, matches = require "zookeeper.lib.files", require("shared.lib.server.log").matches

---@class zookeeper.StartFailure  the last start has failed, and nothing shows that the cause has changed
---@field text string  the error, and what to do
---@field is_of_files boolean?  the member would start without its files
---@field is_shared boolean?  the cause is in the data, so the other members are likely to fail too

local causes = {}

local FATAL = { "exiting abnormally", "Unable to load database", "^Error", "^Exception in thread \"main\"",
  "^Unrecognized ", "^Invalid " }
local DENIED = { "Cannot write to %l+ directory", "Unable to create %l+ directory", "Permission denied" }
-- The survey tests these causes itself.
local TESTED = { "No space left", "Read%-only file system", "directory has log files" }

-- Arguments: the log, then paths.
local CHANGED = 'log=$1; shift; find -L "$@" -maxdepth 1 -cnewer "$log" 2>/dev/null; :'

--- True if one of the paths, or a file in it, has changed since the error. A journal has no such time.
---@param member zookeeper.Member
---@param logged shared.LastError
---@param paths string[]
---@return boolean
local function has_changed(member, logged, paths)
  if not logged.source:find("^/") then return false end
  local shown = member.host:read({ "sh", "-c", CHANGED, "sh", logged.source, unpack(paths) }).stdout
  return shown ~= ""
end

---@param member zookeeper.Member
---@param own zookeeper.MemberFacts
---@param logged shared.LastError
---@return zookeeper.StartFailure?
local function failure_of(member, own, logged)
  local text, is_of_files = logged.text, logged.text:find("Unable to load database", 1, true) ~= nil
  local paths = { (member.layout.config or member.config):match("^(.*)/"), "/etc/default/zookeeper" }
  if matches(text, DENIED) then
    if own.access.source == "unit" and matches(text, { DENIED[1], DENIED[2] }) then return nil end
    for _, directory in ipairs(files.directories(member)) do paths[#paths + 1] = directory end
  end
  -- The rules know what to do with files that are damaged or gone.
  local is_known = is_of_files and (own.disk.state ~= "intact" or own.disk.obstacle)
  if is_known or matches(text, TESTED) or has_changed(member, logged, paths) then return nil end
  local remedy, is_too_large = "Correct that", text:find("Unreasonable length", 1, true) ~= nil
  if is_too_large then
    remedy, is_of_files = "A transaction exceeds jute.maxbuffer: raise -Djute.maxbuffer in the options of each"
      .. " server's JVM, such as SERVER_JVMFLAGS", false
  elseif text:find("No snapshot found", 1, true) then
    if own.disk.snapshot then return nil end
    remedy = "It has logs, but no snapshot: put the snapshot back, or set snapshot.trust.empty=true in zoo.cfg if the"
      .. " logs are from 3.4"
  elseif matches(text, DENIED) then
    remedy, is_of_files = "Give those files to the server's user", false
  end
  return { is_of_files = is_of_files or nil, is_shared = is_too_large or nil,
    text = ("its last start has failed (%s: %s). %s"):format(logged.source, text:gsub("\n +", " | "), remedy) }
end

--- Sets `blocker` and `failure` of a member's facts.
---@param member zookeeper.Member
---@param own zookeeper.MemberFacts  with its state
function causes.note(member, own)
  local found = own.access
  if not found or own.is_full then return end
  local logged = own.state == "down" and own.disk and member:last_error() or nil
  if logged and not matches(logged.text, FATAL) then logged = nil end
  -- The user of a stopped server is not certain, and a start script may correct the owner. So the log has to agree.
  if found.denied[1] and (found.source == "process" or logged and matches(logged.text, DENIED)) then
    own.blocker = { is_of_owner = true,
      text = ("the server's user cannot write to %s"):format(table.concat(found.denied, " and ")),
      remedy = ("run `chown -R %s %s` on %s"):format(found.user, table.concat(files.directories(member), " "),
        member.name) }
  elseif found.has_stray_logs and own.state == "down" and own.disk and not own.disk.has_log then
    local layout = member.layout
    own.blocker = { text = ("its logs are in %s/version-2, but dataLogDir is %s"):format(layout.data_dir,
      layout.log_dir), remedy = ("move the logs or correct dataLogDir on %s"):format(member.name) }
  elseif logged then
    own.failure = failure_of(member, own, logged)
  end
end

return causes
