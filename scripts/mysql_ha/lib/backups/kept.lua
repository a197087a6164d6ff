-- The end of a recovery with --into: a server on the recovered data, with a socket in its private directory.
local private_server = require "mysql_ha.lib.backups.private_server"
local times = require("mysql_ha.library").settings.times

local kept = {}

--- The options of the host's service may claim most of its memory.
kept.LITTLE_MEMORY = { "--innodb-buffer-pool-size=256M", "--loose-innodb-dedicated-server=OFF",
  "--performance-schema=OFF", "--key-buffer-size=16M", "--loose-aria-pagecache-buffer-size=16M",
  "--loose-query-cache-size=0", "--innodb-log-buffer-size=16M", "--max-connections=20", "--table-open-cache=400" }

-- Arguments: WORK OWNER OPTIONS COMMAND... The server gets its own session, so that it outlives the run.
local BEGIN = [=[
set -euo pipefail
umask 077
work=$1 owner=$2 option=$3 command=("${@:4}")
[[ -e $work/replayed ]] || { echo "$work no longer has the recovered data. Roll this run back" >&2; exit 1; }
exec 9>>"$work/lock"
flock 9
! grep -qsaF -- "--datadir=$work/new" "/proc/$(cat "$work/pid" 2>/dev/null)/cmdline" || exit 0
]=]
local SERVE = [=[
trap abort EXIT
export MYSQL_PWD=aA1-$(openssl rand -hex 16)
account=opshost_recovery@localhost
printf '%s\n' '[client]' user=opshost_recovery "password=$MYSQL_PWD" "socket=$work/socket" ${plain#--} >"$work/my.cnf"
printf '%s;\n' "DROP USER IF EXISTS $account" "CREATE USER $account IDENTIFIED BY '$MYSQL_PWD'" \
  "GRANT ALL ON *.* TO $account" | install -o "$owner" -m 600 /dev/stdin "$work/account.sql"
program=${command[0]} command=(detached)
detached() { exec setsid "$program" "$@"; }
serve --init-file="$work/account.sql" --read-only $option
server=]=]

-- A take-back compares the rows in this log with those in the archived one. Its own statements must take no GTID.
local LOGGING = " --log-bin=opshost-applied --log-slave-updates --log-bin-trust-function-creators --sync-binlog=0"
local UNLOGGED_SERVE = SERVE:gsub('"DROP USER', '"SET sql_log_bin = 0" %0')

--- The bytes that a recovery leaves free for the other users of a disk.
kept.RESERVE = 2 ^ 30

---@param job mysql_ha.Recovery
---@return string[]
function kept.client(job)
  return { job.backup.is_mariadb and "mariadb" or "mysql", ("--defaults-file=%s/my.cnf"):format(job.spare.work) }
end

--- Starts the server, unless it runs.
---@param job mysql_ha.Recovery
function kept.serve(job)
  local spare = job.spare
  local script = private_server.script(private_server.OOM_FIRST .. BEGIN, job.accident and UNLOGGED_SERVE or SERVE)
  job.target:host():run({ "bash", "-c", script, "mysql-serve", spare.work, spare.owner,
    table.concat(kept.LITTLE_MEMORY, " ") .. (job.accident and LOGGING or ""), unpack(spare.command) },
    { repeatable = true, tracked = false, timeout = times.copy })
end

---@param job mysql_ha.Recovery
---@return string[]
function kept.advice(job)
  local name, client = job.target.name, kept.client(job)
  -- A login path of root would override the file, and could lead to the host's own server.
  local prefix = job.backup.is_mariadb and "" or "MYSQL_TEST_LOGIN_FILE=/nonexistent "
  return {
    ("A private server on %s has the recovered data, in %s. To query it, run as root:"):format(name, job.spare.work),
    ("  on %s: %s%s"):format(name, prefix, table.concat(client, " ")),
    "It stays until you remove it:",
    ("  on %s: %s%s %s shutdown; rm -r %s"):format(name, prefix,
      job.backup.is_mariadb and "mariadb-admin" or "mysqladmin", client[2], job.spare.work),
  }
end

return kept
