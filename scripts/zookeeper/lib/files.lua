-- The data files of a member: the directories version-2 in dataDir (snapshots, epochs) and in dataLogDir (logs).
local list, ops = require "ops.list", require "ops"
local access, health = require "zookeeper.lib.checks.access", require "zookeeper.lib.health"
local settings = require("zookeeper.library").settings

---@class zookeeper.File
---@field name string
---@field path string
---@field size integer
---@field zxid string  of a log: its first transaction; of a snapshot: the last one before it began

local files = {}

-- Arguments: port in hex, user, id, name of the directory for old files, then the directories, dataDir last. Each
-- script only renames within a directory, and can be repeated. It fails while a server listens: that server would keep
-- writing acknowledged transactions to its open log, among the files that were moved aside.
local PRELUDE = [[
set -eu
port=$1 user=$2 id=$3 old=$4
shift 4
if grep -Eqs ":$port [0-9A-F:]+ 0A " /proc/net/tcp /proc/net/tcp6; then
  echo "the service is stopped, but a server still listens on its client port; stop that process" >&2
  exit 1
fi
clear_out() {
  [ -d "$dir/version-2" ] || return 0
  kept=$dir/$old/version-2 number=1
  while [ -e "$kept" ]; do number=$((number + 1)) kept=$dir/$old/version-2.$number; done
  [ "$number" = 1 ] || ! rmdir "$dir/version-2" 2>/dev/null || return 0
  mv "$dir/version-2" "$kept"
}
adopt() {
  chown -R "$(stat -c %u:%g "$dir/$old/version-2")" "$1"
  chmod "$(stat -c %a "$dir/$old/version-2")" "$1"
}
]]
local SET_ASIDE = PRELUDE .. [[
for dir; do
  [ -d "$dir" ] || install -d -o "$user" -m 0750 "$dir"
  [ -d "$dir/version-2" ] || install -d -o "$(stat -Lc %u "$dir")" -g "$(stat -Lc %g "$dir")" -m 0750 "$dir/version-2"
  mkdir -p -m 0700 "$dir/$old"
  clear_out
  mkdir "$dir/version-2"
  adopt "$dir/version-2"
done
grep -qs '^ *[0-9]' "$dir/myid" || [ -z "$id" ] || { echo "$id" >"$dir/myid" && chmod 0644 "$dir/myid"; }
sync
touch "$dir/$old/complete"
]]
local PUT_BACK = PRELUDE .. [[
for dir; do
  if [ -d "$dir/$old/version-2" ]; then
    clear_out
    mv "$dir/$old/version-2" "$dir/version-2"
  fi
  rm -f "$dir/$old/complete"
  [ ! -d "$dir/$old" ] || [ -n "$(ls -A "$dir/$old")" ] || rmdir "$dir/$old"
done
sync
]]
local INSTALL = PRELUDE .. [[
for dir; do
  [ -d "$dir/$old.incoming" ] || continue
  adopt "$dir/$old.incoming"
  clear_out
  mv "$dir/$old.incoming" "$dir/version-2"
done
sync
]]

-- Arguments: dataLogDir, the directory for the copies, a log without a header or "", then the logs. The last rename
-- marks the copies as complete.
local COPY_LOGS = [[
set -eu
cd "$1"
kept=$2 headless=$3
shift 3
if [ ! -d "$kept" ]; then
  mkdir -p -m 0700 "$kept.incoming"
  for log; do cp -p "version-2/$log" "$kept.incoming/" && sync "$kept.incoming/$log" || exit; done
  mv "$kept.incoming" "$kept"
fi
[ -z "$headless" ] || [ ! -e "version-2/$headless" ] || mv "version-2/$headless" "$kept/"]]

--- Its one or two directories, dataDir last.
---@param member zookeeper.Member
---@return string[]
function files.directories(member)
  local own = member.layout
  return own.log_dir == own.data_dir and { own.data_dir } or { own.log_dir, own.data_dir }
end

--- Its snapshots or logs, the oldest first.
---@param member zookeeper.Member
---@param kind "snapshot"|"log"
---@return zookeeper.File[]
function files.list(member, kind)
  local directory = (kind == "log" and member.layout.log_dir or member.layout.data_dir) .. "/version-2"
  local found = {}
  for _, file in ipairs(ops.try(function() return member.host:list(directory) end, { "ssh.not_found" }) or {}) do
    local digits = file.name:match("^" .. kind .. "%.(%x+)$") or file.name:match("^" .. kind .. "%.(%x+)%.%l+$")
    if digits then
      found[#found + 1] = { name = file.name, path = directory .. "/" .. file.name, size = file.size,
        zxid = health.zxid(digits) }
    end
  end
  table.sort(found, function(one, other) return one.zxid < other.zxid end)
  return found
end

---@param member zookeeper.Member
---@return boolean
function files.has_log(member) return files.list(member, "log")[1] ~= nil end

--- The free bytes of the fuller one of its directories; nil: they do not exist.
---@param member zookeeper.Member
---@return integer?
function files.free(member)
  local least
  local shown = member.host:read({ "df", "-Pk", "--", unpack(files.directories(member)) }, { accept = { 0, 1 } }).stdout
  for free in shown:gmatch("(%d+) +%d+%% ") do least = math.min(least or math.huge, tonumber(free) * 1024) end
  return least
end

---@param ctx ops.procedure.Context
---@param member zookeeper.Member
---@param directory string
---@return boolean exists
local function require_movable(ctx, member, directory)
  local device = member.host:read({ "stat", "-c", "%d %F", "--", directory .. "/.", directory .. "/version-2" },
    { accept = { 0, 1 }, env = { LC_ALL = "C" } }).stdout
  local outer, inner = device:match("^(.-)\n(.-)\n")
  if inner and inner ~= outer then
    ctx:refuse(("%s/version-2 on %s is a link or a mount point, so it cannot be moved aside in one step."
      .. " Point dataDir and dataLogDir to the directories that contain it"):format(directory, member.name))
  end
  return device ~= ""
end

--- Refuses the run if the member's data cannot be moved aside.
---@param ctx ops.procedure.Context
---@param member zookeeper.Member
function files.require_movable(ctx, member)
  for _, directory in ipairs(files.directories(member)) do require_movable(ctx, member, directory) end
end

--- Chooses the name of the directory for old files, the same on all these members. It must be new: with the directory
--- of an earlier run, set_aside would count as done, and a rollback would move that run's files back.
---@param ctx ops.procedure.Context
---@param members zookeeper.Member[]
---@return string
function files.name_for_old(ctx, members)
  return ctx:fact("directory for old files", function()
    local highest = 0
    for _, member in ipairs(members) do
      for _, directory in ipairs(files.directories(member)) do
        for _, file in ipairs(require_movable(ctx, member, directory) and member.host:list(directory) or {}) do
          highest = math.max(highest, tonumber(file.name:match("^opshost%-old%-(%d+)")) or 0)
        end
      end
    end
    return "opshost-old-" .. highest + 1
  end)
end

--- Stops the service first, because a reboot may have started it since an earlier step.
---@param member zookeeper.Member
---@param script string
---@param old string
local function while_stopped(member, script, old)
  member:stop()
  -- The host's port may belong to another server, if that of a container is not published.
  local port = member.layout.needs_tunnel and member.container and "none" or ("%04X"):format(member.port)
  member.host:run({ "sh", "-c", script, "sh", port, settings.user, member.layout.id or "", old,
    unpack(files.directories(member)) }, { timeout = settings.times.start })
end

--- A step that leaves the member stopped, with its id and without data.
---@param ctx ops.procedure.Context
---@param member zookeeper.Member
---@param old string  from name_for_old
---@param keeps_new boolean?  true: a rollback does not move the old files back
---@param user string?  "UID:GID" with which the server has run
function files.set_aside(ctx, member, old, keeps_new, user)
  local places = table.concat(list.map(files.directories(member), function(one) return one .. "/" .. old end), " and ")
  ctx:step("move the data aside", {
    title = "with the service stopped, move the data to " .. places, undo_title = "move the data back from " .. places,
    repeatable = true, impact = "none",
    trust_done = true,
    done = function() return member.host:exists(member.layout.data_dir .. "/" .. old .. "/complete") ~= nil end,
    run = function()
      access.give(member, user)
      while_stopped(member, SET_ASIDE, old)
    end,
    undo = not keeps_new and function() while_stopped(member, PUT_BACK, old) end or nil,
  })
end

--- A step that copies the logs which a start loads. A leader makes a member truncate the transactions that it lacks
--- itself, and ZooKeeper keeps no copy. A last log without a header is moved there, because it can prevent the start.
---@param ctx ops.procedure.Context
---@param member zookeeper.Member
---@param disk { logs: string[], headless: string? }
---@param suffix string  of the directory opshost-logs-SUFFIX in dataLogDir
---@param has_started (fun(): boolean)?  true: it runs, so a copy that exists is complete
function files.copy_logs(ctx, member, disk, suffix, has_started)
  if not disk.logs[1] and not disk.headless then return end
  local directory, kept = member.layout.log_dir, "opshost-logs-" .. suffix
  ctx:step("copy the logs", { title = ("copy the newest logs to %s/%s"):format(directory, kept), repeatable = true,
    impact = "none", run = function()
      if has_started and has_started() and member.host:exists(directory .. "/" .. kept) then return end
      member.host:run({ "sh", "-c", COPY_LOGS, "sh", directory, kept, disk.headless or "", unpack(disk.logs) },
        { timeout = settings.times.start })
    end })
end

--- Makes the directories OLD.incoming the member's data. The undo of set_aside also takes this back.
---@param member zookeeper.Member
---@param old string
function files.install(member, old) while_stopped(member, INSTALL, old) end

return files
