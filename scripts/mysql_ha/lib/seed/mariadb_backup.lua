-- Seeds a replica with mariadb-backup. The files go directly from the donor's host to the target's, over TLS with a key
-- that only this copy uses. The target need not run.
local data, files, ops = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.seed.files", require "ops"
local tools, settings = require "shared.tools", require("mysql_ha.library").settings

local M = { is_physical = true, new_work = files.new_work }

local WITH_KEY = [[
set -euo pipefail
key=$(mktemp)
trap 'rm -f "$key"' EXIT
cat >"$key"
tls="cert=$key,cafile=$key,verify=1,commonname=opshost"
]]
-- Arguments: ADDRESS PORT DATA SOCKET. The backup logs in as the host's root does.
local SEND = WITH_KEY .. [[
mariadb-backup --backup --stream=xbstream --datadir="$3" --socket="$4" |
  socat -u - "OPENSSL-LISTEN:$2,bind=$1,reuseaddr,accept-timeout=60,$tls"
]]
-- Arguments: ADDRESS PORT DIRECTORY. A cut stream has no xtrabackup_checkpoints, so the last command fails.
local RECEIVE = WITH_KEY .. [[
mkdir "$3"
socat -u "OPENSSL:$1:$2,retry=100,interval=0.2,keepalive,$tls" - | mbstream -x -C "$3"
mariadb-backup --prepare --target-dir="$3"
]]
local POSITION = [[read -r file offset gtids <"$(ls "$1"/*backup_binlog_info | head -n 1)" && printf %s "$gtids"]]

---@param job mysql_ha.Rebuild
---@return string?
function M.obstacle(job)
  if not job.donor:is_mariadb() then return "it needs MariaDB" end
  for _, server in ipairs { job.donor, job.target } do
    local missing = tools.missing(server:host(), "bash mariadb-backup mbstream openssl socat")
    if missing then return ("programs on %s are %s"):format(server.name, missing) end
    local said = server:host():read { "mariadb-backup", "--version" }
    local found = (said.stdout .. said.stderr):match("(%d+%.%d+%.%d+)%-MariaDB")
    -- Another version may not understand the server's redo log, and the copy would be unusable.
    if found ~= job.version then
      return ("mariadb-backup on %s has the version %s, not %s"):format(server.name, found or "unknown", job.version)
    end
  end
  return nil
end

---@param job mysql_ha.Rebuild
---@return string
local function name_of(job) return "mysql-seed-" .. job.target.name:gsub("%W", "-") end

--- Ends the jobs of an interrupted copy.
---@param job mysql_ha.Rebuild
function M.cancel(job)
  ---@param server mysql_ha.Server
  local function end_job(server)
    local running = server:host():job(name_of(job))
    running:stop()
    running:delete()
  end
  end_job(job.target)
  -- A lost donor must not prevent the rollback. Its job ends when its connection breaks.
  if job.donor:host():alive() then end_job(job.donor) end
end

---@param job mysql_ha.Rebuild
---@param directory string
function M.copy(job, directory)
  local donor, port = job.donor, tostring(settings.backup_port)
  local key = ops.secret.hide(donor:host():read({ "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
    "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=opshost", "-keyout", "-" }).stdout)
  local paths = donor.db:one("SELECT @@datadir AS directory, @@socket AS socket")
  local jobs = {
    donor:host():start_job(name_of(job), { "bash", "-c", SEND, "send", donor.address, port, paths.directory,
      paths.socket }, { stdin = key }),
    job.target:host():start_job(name_of(job), { "bash", "-c", RECEIVE, "receive", donor.address, port, directory },
      { stdin = key }),
  }
  local _, failure = ops.try(function()
    ops.each(jobs, {}, function(one) one:wait_exited { timeout = settings.times.copy, every = "300ms" } end)
  end, { "group.failed" })
  -- A backup that is left waiting may hold its lock on the donor.
  M.cancel(job)
  if failure then error(failure, 0) end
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
