-- Seeds a replica with mariadb-backup. The files go directly from the donor's host to the target's, over TLS with a key
-- that only this copy uses. The target need not run.
local ops = require "ops"
local data, files = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.seed.files"
local copy_methods, transfer = require "mysql_ha.lib.seed.copy_methods", require "mysql_ha.lib.backups.transfer"
local tools = require "shared.tools"

local M = { is_physical = true, new_work = files.new_work }

-- Arguments: DATA SOCKET. The backup logs in as the host's root does.
local SEND = copy_methods.MANY_FILES .. [[
mariadb-backup --backup --stream=xbstream --datadir="$1" --socket="$2" | send]]
-- Argument: DIRECTORY.
local RECEIVE = 'mkdir "$1"\n' .. copy_methods.MANY_FILES .. 'receive | mbstream -x -C "$1"'
local PREPARE = copy_methods.PREPARE .. [[
trap 'rm -f "$mark"' EXIT
prepare_copy "$1"]]
local POSITION = [[read -r file offset gtids <"$(ls "$1"/*backup_binlog_info | head -n 1)" && printf %s "$gtids"]]

---@param job mysql_ha.Rebuild
---@return string?
function M.obstacle(job)
  local unavailable = copy_methods.unavailable("mariadb-backup", job.donor, job.version)
  if unavailable then return unavailable end
  for _, server in ipairs { job.donor, job.target } do
    local missing = tools.missing(server:host(), "bash mariadb-backup mbstream openssl socat")
    if missing then return ("programs on %s are %s"):format(server.name, missing) end
    local _, mismatch = copy_methods.backup_version(server, job.version, true)
    if mismatch then return mismatch end
  end
  return nil
end

---@param job mysql_ha.Rebuild
---@return string  of the scripts on the donor's host
---@return string  of those on the target's, which may be the same host
local function names_of(job)
  local target = job.target.name:gsub("%W", "-")
  return "mysql-seed-to-" .. target, "mysql-seed-on-" .. target
end

--- Ends the scripts of an interrupted copy.
---@param job mysql_ha.Rebuild
function M.cancel(job)
  local on_donor, on_target = names_of(job)
  transfer.cancel(job.target, on_target)
  -- A lost donor must not prevent the rollback. Its script ends when its connection breaks.
  local answers = ops.try(function() return job.donor:host():alive() end, { "ssh.unreachable" })
  if answers then transfer.cancel(job.donor, on_donor) end
end

---@param job mysql_ha.Rebuild
---@param directory string
---@param ctx ops.procedure.Context
function M.copy(job, directory, ctx)
  local on_donor, on_target = names_of(job)
  local paths = job.donor.db:one("SELECT @@datadir AS directory, @@socket AS socket")
  local target = transfer.peer(job.target, on_target)
  transfer.run(ctx, job.donor, target, { name = on_donor, on_server = { SEND, paths.directory, paths.socket },
    in_repository = { RECEIVE, directory } })
  target:run(PREPARE, { directory })
end

---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
function M.seed(ctx, job)
  local db, host = job.target.db, job.target:host()
  -- The position has only the last GTID of each domain. Without those of earlier primaries, they would look errant on
  -- the other servers once the target is the primary.
  local history = ctx:fact("history", function() return job.donor:value "@@GLOBAL.gtid_binlog_state" end)
  files.stage(ctx, job, M)
  -- After an abandoned run, a rejoin would otherwise attach the copy at the stale position.
  if job.is_position_stale then
    ctx:step("mark the copy", {
      title = "mark the copy as incomplete until it has its position", repeatable = true, skip_if_unplanned = true,
      -- To MariaDB, each directory is a schema.
      run = function() host:mkdir(("%s/new/%s"):format(job.work, data.MARKER), { parents = true }) end,
      undo = function() end,
    })
  end
  files.swap(ctx, job)
  -- The copied gtid_slave_pos lacks what the donor has written itself. From there, transactions would be applied twice.
  ctx:step("set the position", {
    title = "give " .. job.target.name .. " the GTID position of the copy", repeatable = true,
    run = function()
      -- `run`, because the file does not exist in a plan.
      local position = host:run({ "sh", "-c", POSITION, "sh", job.directory }).stdout
      db:execute("RESET MASTER")
      db:execute("SET GLOBAL gtid_binlog_state = CONCAT_WS(',', NULLIF(?, ''), NULLIF(?, ''))", { history, position })
      db:execute("SET GLOBAL gtid_slave_pos = ?", { position })
    end,
    undo = function() end,
  })
  if not job.is_position_stale then return end
  ctx:step("remove the mark", {
    title = "mark the copy as complete", repeatable = true, skip_if_unplanned = true,
    -- Not by DROP DATABASE: the account of `prepare` lacks that privilege, and needs no other one for this method.
    run = function()
      host:run({ "sh", "-c", '[ ! -e "$0" ] || rmdir "$0"', job.directory .. "/" .. data.MARKER },
        { repeatable = true })
    end,
    undo = function() end,
  })
end

return M
