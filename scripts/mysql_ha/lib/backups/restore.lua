-- The steps that build the recovered data in a directory beside the spare's own. The server's applier replays the logs,
-- from one relay log that has exactly the planned transactions, so it needs no condition to stop.
local list, data = require "ops.list", require "mysql_ha.lib.seed.data"
local history, private_server = require "mysql_ha.lib.backups.history",
  require "mysql_ha.lib.backups.private_server"
local copy_methods, kept = require "mysql_ha.lib.seed.copy_methods", require "mysql_ha.lib.backups.kept"
local library = require "mysql_ha.library"
local progress, scanner = require "mysql_ha.lib.seed.progress", require "mysql_ha.lib.backups.scanner"
local transfer, times = require "mysql_ha.lib.backups.transfer", library.settings.times
local server_text = require "shared.lib.server.text"

local restore = {}

---@class mysql_ha.Recovery
---@field target mysql_ha.Server
---@field repository mysql_ha.Repository
---@field spare mysql_ha.Spare
---@field backup mysql_ha.Backup
---@field state string  as in mysql_ha.Goal
---@field server string
---@field result string  of history.route: what the server has to report afterwards
---@field count integer  of the transactions to apply
---@field lines string[]  the transactions around the stop
---@field is_test boolean
---@field cleans_up boolean?  true: the copy is deleted however the run ends
---@field copy mysql_ha.CopyBack?
---@field accident mysql_ha.Accident?

local TRANSFER, REPLAYER = "mysql-recover", "mysql-replay"

-- Arguments of each: WORK. A tar may end before the padding of its archive.
local UNPACK = {
  ["mariadb-backup"] = 'receive | mbstream -x -C "$1/new"',
  clone = 'receive | { tar -C "$1/new" -b 2048 -Bxf -; cat >/dev/null; }',
  dump = 'receive of="$1/dump.sql.gz"',
}

-- The start of files/replay.sh. Arguments: WORK OWNER METHOD GTIDS RESULT MARKER OPTIONS COMMAND...
local BEGIN_REPLAY = transfer.PROCESSES .. [=[
set -euo pipefail
umask 077
work=$1 owner=$2 method=$3 gtids=$4 result=$5 marker=$6 option=$7 command=("${@:8}")
# The replay of an interrupted run may still be at work.
exec 9>>"$work/lock"
flock 9
[ ! -e "$work/replayed" ] || exit 0
begin "$0"
rm "$work/copied"
sync "$work"
]=]

-- Arguments: WORK. Ends what an interrupted run has left, and deletes all but the old data.
local CLEAR = transfer.PROCESSES .. ([=[
pid=$(cat "$1/pid" 2>/dev/null)
while [[ -n $pid ]] && grep -qsaF -- "--datadir=$1/new" "/proc/$pid/cmdline"; do kill -KILL "$pid"; sleep 0.1; done
end_earlier %s
end_earlier %s
[[ -e $1 ]] || exit 0
rm -f "$1/copied" "$1/replayed"
find "$1" -mindepth 1 -maxdepth 1 ! -name old -exec rm -rf {} + && rmdir --ignore-fail-on-non-empty "$1"]=]):format(
  TRANSFER, REPLAYER)

-- Formatted with WORK and the reserve in KiB. It watches for as long as the script after it runs.
local DISK_GUARD = [=[
(
  set +e
  trap '' TERM PIPE
  work=%s reserve=%d
  while kill -0 $$ 2>/dev/null; do
    free=$(df -Pk "${work%%/*}/" | awk 'NR == 2 { print $4 }')
    ((${free:-reserve} < reserve)) || { sleep 0.1; continue; }
    echo "No space left beyond the reserve of $((reserve / 1024))MiB, so the recovery deletes $work" >&2
    pid=$(cat "$work/pid" 2>/dev/null)
    ! grep -qsaF -- "--datadir=$work/new" "/proc/$pid/cmdline" || kill -KILL "$pid"
    kill 0
    rm -rf "$work" || rm -rf "$work"
    break
  done
) </dev/null >/dev/null 8>&- &
]=]

--- Bash commands that end a script of a private recovery, and delete the copy, before the disk is full.
---@param job mysql_ha.Recovery
---@return string
function restore.disk_guard(job)
  if not job.spare.is_private then return "" end
  return private_server.OOM_FIRST .. DISK_GUARD:format(job.spare.work, kept.RESERVE / 1024)
end

--- Deletes the copy and its helper files. The old data stays.
---@param job mysql_ha.Recovery
function restore.clear(job)
  job.target:host():run({ "bash", "-c", CLEAR, "clear", job.spare.work }, { repeatable = true, timeout = times.copy })
end

---@param pieces { runs: mysql_ha.Run[] }[]
---@return integer
function restore.count(pieces)
  local count = 0
  for _, piece in ipairs(pieces) do
    for _, run in ipairs(piece.runs) do count = count + run.last - run.first + 1 end
  end
  return count
end

---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
local function copy_backup(ctx, job)
  local target, backup, work = job.target, job.backup, job.spare.work
  if target:host():exists(work .. "/old") then
    ctx:fail(("another recovery has used %s meanwhile. Roll this run back, and begin a new one"):format(work))
  end
  restore.clear(job)
  progress(ctx, function()
    return ("copied %s of about %s"):format(data.text(data.size(target, { work })), data.text(backup.size))
  end, function()
    transfer.run(ctx, target, job.repository, { name = TRANSFER, in_repository = { 'send <"$1"', backup.path },
      to_server = true,
      on_server = { restore.disk_guard(job) .. 'install -d -m 700 -o "$2" "$1" "$1/new"\n' .. UNPACK[backup.method],
        work, job.spare.owner } })
  end)
end

---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
local function copy_logs(ctx, job)
  local target, work = job.target, job.spare.work
  -- The guard of the disk may have deleted the copy before a resume.
  if job.spare.is_private and not ctx.planning and not target:host():exists(work) then copy_backup(ctx, job) end
  local pieces = job.backup.is_unlogged and {}
    or history.route(job.repository:catalog(), job.backup, job.state, job.server)
  if not pieces or restore.count(pieces) ~= job.count then
    ctx:fail(("%s no longer has the planned logs. Roll this run back, and begin a new one"):format(job.repository.name))
  end
  progress(ctx, function()
    return ("copied %s of the logs"):format(data.text(data.size(target, { work .. "/logs" })))
  end, function()
    if job.count == 0 then return end
    transfer.run(ctx, target, job.repository, { name = TRANSFER,
      on_server = { restore.disk_guard(job) .. 'receive of="$1/logs"', work },
      in_repository = { 'input | perl -e "$1" cut "$2" | send', scanner.program(), ("%d"):format(job.count) },
      to_server = true, input = scanner.input(assert(pieces)) })
  end)
  target:host():run { "sh", "-c", '{ sync -f "$0" || sync; } && touch "$0/copied"', work }
end

--- Copies the backup and the logs to the spare. Its own server is not disturbed.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
function restore.copy(ctx, job)
  local place = ("%s on %s"):format(job.spare.work, job.target.name)
  ctx:step("copy the backup", {
    title = ("copy the backup %s to %s"):format(job.backup.name, place), repeatable = true, timeout = times.copy,
    run = function() copy_backup(ctx, job) end,
    undo = function() restore.clear(job) end, undo_title = "delete the copy in " .. place,
  })
  ctx:step("copy the logs", {
    title = ("copy %d archived transactions there"):format(job.count), repeatable = true, timeout = times.copy,
    run = function() copy_logs(ctx, job) end,
    undo = function() end,
  })
end

---@param job mysql_ha.Recovery
---@return string
local function replay_script(job)
  local start = restore.disk_guard(job) .. BEGIN_REPLAY
  return private_server.script(start, copy_methods.PREPARE .. library:read "files/replay.sh")
end

--- What an operator can do after a replay has failed.
---@param job mysql_ha.Recovery
---@param said string  by the replay
---@return string
local function after_failure(job, said)
  if job.cleans_up then
    return "The copy is deleted with its logs. To keep them, run mysql_ha.recover with --test --until latest"
  end
  local log = said:find("beyond the reserve", 1, true) and "" or ("Its server's log is %s/error.log. "):format(
    job.spare.work)
  return log .. "A resume begins again with the backup; after a rollback, --backup can name an older one"
end

--- Applies the logs to the copy. That continues on the host if opshost is killed.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
---@param prepare function?  called before each attempt
function restore.replay(ctx, job, prepare)
  local host, spare = job.target:host(), job.spare
  -- Changes of rows that no copy has would stop the applier.
  local options = list.map(job.backup.memory_tables or {},
    function(name) return "--replicate-ignore-table=" .. name end)
  -- A change of one of these would reach the live server that has its rows.
  for _, name in ipairs(job.backup.remote_tables or {}) do
    table.insert(options, "--replicate-ignore-table=" .. name)
  end
  -- Beside a running server there may be no memory for a second buffer pool of its size.
  options[#options + 1] = job.is_test and spare.is_running and "--innodb-buffer-pool-size=256M" or nil
  if spare.is_private and spare.is_running then options[#options + 1] = table.concat(kept.LITTLE_MEMORY, "\n") end
  ctx:step("replay", {
    title = ("apply %d transactions to the copy, in a server without a network"):format(job.count),
    repeatable = true, timeout = times.copy,
    run = function()
      if prepare then prepare() end
      -- A replay cannot continue after its server has stopped: temporary tables would be lost.
      local is_spoilt = host:read({ "sh", "-c", 'cd "$0" && [ ! -e copied ] && [ ! -e replayed ] && flock -n lock true',
        spare.work }, { accept = "any" }).exit_code == 0 or not ctx.planning and not host:exists(spare.work)
      if is_spoilt then
        copy_backup(ctx, job)
        copy_logs(ctx, job)
      end
      local script = replay_script(job)
      local ended
      progress(ctx, function()
        return (host:read({ "cat", spare.work .. "/progress" }, { accept = "any" }).stdout:gsub("\n", ""))
      end, function()
        ended = host:run({ "bash", "-c", script, REPLAYER, spare.work, spare.owner, job.backup.method, job.backup.gtids,
          job.result, data.MARKER, table.concat(options, "\n"), unpack(spare.command) },
          { tracked = false, accept = "any" })
      end)
      ctx:describe { diff = table.concat(job.lines, "\n") }
      if not ctx.planning and ended.exit_code ~= 0 then
        local said = server_text.message(((ended.stderr_tail or ended.stderr):gsub("%s+$", ""))):sub(-1500)
        ctx:fail(("the replay on %s has failed: %s. %s"):format(job.target.name, said, after_failure(job, said)))
      end
    end,
    -- The old server needs the memory.
    undo = function() restore.clear(job) end, undo_title = "end the replay, and delete the copy",
  })
end

return restore
