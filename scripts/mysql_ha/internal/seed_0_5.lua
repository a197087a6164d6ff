-- How version 0.5.0 copied with mariadb-backup: as two jobs. released.lua says which runs still do.
local ops, released = require "ops", require "mysql_ha.internal.released"
local settings = require("mysql_ha.library").settings

local M = {}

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

---@return boolean
function M.is_expected() return released.is_expected(SEND) end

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
  if ops.try(function() return job.donor:host():alive() end, { "ssh.unreachable" }) then end_job(job.donor) end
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

return M
