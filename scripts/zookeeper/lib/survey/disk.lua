-- What a member's files say: its epochs and position, and whether ZooKeeper would load all of its writes from them.
local list, ops = require "ops.list", require "ops"
local files, format = require "zookeeper.lib.files", require "zookeeper.lib.format"
local times = require("zookeeper.library").settings.times

---@class zookeeper.Disk
---@field state "intact"|"empty"|"damaged"
---@field problem string?  the damage
---@field obstacle string?  why the server may not start, although no write is missing
---@field zxid string  the last transaction in its snapshot and logs, as 16 hex digits
---@field time number?  of that transaction, if it is in a log. With the zxid it identifies a transaction
---@field epoch integer  of the last leader with which it was in sync
---@field accepted integer  the highest epoch that it has seen
---@field has_log boolean
---@field size integer  the bytes that a start loads
---@field snapshot string?  the name of the snapshot that a start loads
---@field logs string[]  the names of the logs that a start loads
---@field headless string?  the name of a last log without a header
---@field jumps table<string, string>  for the first transaction of an epoch, as "ZXID TIME": the zxid before it

---@class zookeeper.Probe
---@field free integer?  the free bytes of the fuller directory; nil: the directories do not exist
---@field is_full boolean  dataDir has no room for an epoch and a snapshot
---@field epochs table<string, string>  the contents of the epoch files
---@field snapshots zookeeper.File[]

local disk = {}

local ZERO, MIB = ("0"):rep(16), 2 ^ 20

-- Arguments: dataDir, dataLogDir. A file system that is read-only or has no inodes left has no room.
local PROBE = [[
room() {
  [ -d "$2" ] || return 0
  free=$(df -Pk -- "$2" | awk 'NR == 2 { print $(NF > 6 && $5 !~ /%/ ? NF - 2 : 4) }')
  [ -w "$2" ] && ! df -Pi -- "$2" 2>/dev/null | grep -Eq ' [1-9][0-9]* +0 +100% ' || free=0
  echo "$1 $free"
}
room data "$1"
room log "$2"
for name in currentEpoch acceptedEpoch; do
  [ ! -e "$1/version-2/$name" ] || echo "$name $(head -c 20 "$1/version-2/$name" | tr -c '0-9\n' x | head -n 1)"
done
echo end]]

--- The facts that cost little.
---@param member zookeeper.Member
---@return zookeeper.Probe
function disk.probe(member)
  local shown = member.host:read({ "sh", "-c", PROBE, "sh", member.layout.data_dir, member.layout.log_dir },
    { env = { LC_ALL = "C" }, timeout = 4 * times.query }).stdout
  local values, snapshots = {}, files.list(member, "snapshot")
  for name, value in shown:gmatch("(%a+) ([^\n]*)") do values[name] = value end
  local data, log, largest = tonumber(values.data or ""), tonumber(values.log or ""), 0
  -- The newest one may be incomplete.
  for i = math.max(#snapshots - 1, 1), #snapshots do largest = math.max(largest, snapshots[i].size) end
  local least = math.min(data or math.huge, log or math.huge)
  return { free = least < math.huge and least * 1024 or nil, snapshots = snapshots, epochs = values,
    is_full = data ~= nil and data * 1024 < largest + MIB or log == 0 }
end

-- A guard reads a member before each change, and a complete snapshot never changes.
---@type table<string, boolean>
local verified = {}

--- The newest snapshot that ZooKeeper can load. It skips the others without an error.
---@param member zookeeper.Member
---@param snapshots zookeeper.File[]
---@param is_thorough boolean
---@return zookeeper.File?
local function loadable(member, snapshots, is_thorough)
  for i = #snapshots, 1, -1 do
    local file = snapshots[i]
    local key = ("%s %s %d"):format(member.name, file.path, file.size)
    if verified[key] or format.is_loadable(file, member.host, is_thorough) then
      verified[key] = verified[key] or is_thorough
      return file
    end
  end
end

--- Follows the logs from the snapshot to their end.
---@param member zookeeper.Member
---@param found zookeeper.Disk
local function replay(member, found)
  local logs = {}
  for _, log in ipairs(files.list(member, "log")) do
    if log.zxid <= found.zxid then logs = {} end
    logs[#logs + 1] = log
  end
  for i, log in ipairs(logs) do
    local length, is_damaged, has_header = format.scan_log(log, member.host, function(zxid, time)
      found.has_log = true
      if zxid < found.zxid then return end
      if zxid > found.zxid then
        found.problem = found.problem or format.gap(found.zxid, zxid, log.name)
        if zxid:sub(1, 8) ~= found.zxid:sub(1, 8) then found.jumps[("%s %.0f"):format(zxid, time)] = found.zxid end
      end
      found.zxid, found.time = zxid, time
    end)
    if is_damaged or not has_header and i < #logs then
      found.problem = found.problem or ("%s is damaged after byte %d"):format(log.name, length)
    elseif not has_header then
      -- A crash or a full disk has interrupted its creation.
      found.headless, found.obstacle = log.name, log.name .. " has no header"
    end
    found.size, found.logs[#found.logs + 1] = found.size + length, has_header and log.name or nil
  end
end

--- The checks of QuorumPeer.loadDataBase. A missing file is no obstacle.
---@param found zookeeper.Disk
---@param epochs table<string, string>
local function read_epochs(found, epochs)
  local least = tonumber(found.zxid:sub(1, 8), 16)
  local current, accepted = tonumber(epochs.currentEpoch or least), tonumber(epochs.acceptedEpoch or least)
  if not current or not accepted or current < least or accepted < current then
    found.obstacle = "its files currentEpoch and acceptedEpoch do not match its data"
  end
  found.epoch = math.max(current or 0, least)
  found.accepted = math.max(accepted or 0, found.epoch)
end

---@param member zookeeper.Member
---@param probe zookeeper.Probe
---@param how { is_thorough: boolean, version: string? }
---@return zookeeper.Disk
local function read_once(member, probe, how)
  local found = { zxid = ZERO, has_log = false, size = 0, logs = {}, jumps = {} }
  local _, failure = ops.try(function()
    local snapshot = loadable(member, probe.snapshots, how.is_thorough)
    if snapshot then found.snapshot, found.zxid, found.size = snapshot.name, snapshot.zxid, snapshot.size end
    replay(member, found)
  end, { "ssh.exit", "ssh.not_found" })
  read_epochs(found, probe.epochs)
  -- Only 3.4 runs on logs alone. A member of an ensemble that lacks its epoch too has lost its dataDir.
  local may_lack_snapshot = not probe.snapshots[1] and (how.version or "3.4."):find("^3%.4%.")
    and (probe.epochs.currentEpoch or found.zxid:sub(1, 8) == "00000000")
  if failure then
    found.problem = "a file cannot be read: " .. failure.message
  elseif not found.snapshot and (probe.snapshots[1] or found.has_log and not may_lack_snapshot) then
    found.problem = "it has no complete snapshot"
  end
  -- A server that starts without files writes snapshot.0 and the epoch 0.
  local is_empty = found.zxid == ZERO and (found.epoch == 0 or not found.snapshot)
  found.state = found.problem and "damaged" or is_empty and "empty" or "intact"
  return found
end

--- Reads the newest snapshot and the logs after it.
---@param member zookeeper.Member
---@param probe zookeeper.Probe
---@param how { is_thorough: boolean, version: string? }  thorough: also the checksum of the snapshot
---@return zookeeper.Disk
function disk.read(member, probe, how)
  local found = read_once(member, probe, how)
  if not found.problem and not found.obstacle then return found end
  -- A running server writes and deletes files during the read, so only damage that is seen twice counts.
  return read_once(member, disk.probe(member), how)
end

--- Marks members that lack the end of an epoch. The numbers of their transactions have no gap, but another member has
--- more before the same first transaction of the next epoch.
---@param members { name: string, disk: zookeeper.Disk? }[]
function disk.compare_jumps(members)
  local read = list.filter(members, function(member) return member.disk end)
  for _, member in ipairs(read) do
    for _, other in ipairs(read) do
      for first, before in pairs(member.disk.jumps) do
        local further = other.disk.jumps[first]
        if further and further > before and further:sub(9) ~= "00000000" and not member.disk.problem then
          member.disk.state, member.disk.problem = "damaged", ("its logs lack the transactions from 0x%s to 0x%s, which"
            .. " %s has"):format(before:match("^0*(.+)"), further:match("^0*(.+)"), other.name)
        end
      end
    end
  end
end

--- Whether the member's logs contain a transaction; nil: its files do not cover it.
---@param member zookeeper.Member
---@param logs zookeeper.File[]
---@param wanted zookeeper.Disk
---@return boolean?
local function is_logged(member, logs, wanted)
  local earlier = list.filter(logs, function(log) return log.zxid <= wanted.zxid end)
  local next_zxid, next_time = logs[#earlier + 1] and logs[#earlier + 1].zxid, nil
  local snapshots = files.list(member, "snapshot")
  if earlier[1] then
    format.scan_log(earlier[#earlier], member.host, function(zxid, time)
      if zxid >= wanted.zxid then next_zxid, next_time = zxid, time end
      return zxid >= wanted.zxid
    end)
  elseif not snapshots[1] or snapshots[1].zxid >= wanted.zxid then
    return nil
  end
  if next_zxid == wanted.zxid then return next_time == (wanted.time or next_time) end
  -- A snapshot from the leader leaves a gap in the logs.
  for _, snapshot in ipairs(snapshots) do
    if snapshot.zxid >= wanted.zxid and (not next_zxid or snapshot.zxid < next_zxid) then return nil end
  end
  return false
end

--- Whether a member has the last transaction of another one. "never had": it lacks it, and its logs go back to before
--- that write. nil: its files do not tell.
---@param member zookeeper.Member
---@param own zookeeper.Disk
---@param wanted zookeeper.Disk
---@return ("has"|"lacks"|"never had")?
function disk.relation(member, own, wanted)
  if own.zxid == wanted.zxid and (own.time or wanted.time) == (wanted.time or own.time) then return "has" end
  -- A snapshot at the beginning of an epoch names no transaction. It proves only that the epoch had a quorum.
  if wanted.zxid:sub(9) == "00000000" then return own.epoch < wanted.epoch and "lacks" or nil end
  local logs, since = files.list(member, "log"), nil
  if own.zxid > wanted.zxid then
    local has = is_logged(member, logs, wanted)
    if has ~= false then return has and "has" or nil end
  end
  if logs[1] then
    format.scan_log(logs[1], member.host, function(_, time)
      since = time
      return true
    end)
  end
  return since and wanted.time and since <= wanted.time and "never had" or "lacks"
end

return disk
