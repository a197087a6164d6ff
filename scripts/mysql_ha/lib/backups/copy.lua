-- Takes the copy of a backup: chooses its source and its method, and writes its data file to the repository.
local list, machine, mysql = require "ops.list", require "local", require "mysql"
local alone = require "mysql_ha.lib.backups.alone"
local applier, room = require "mysql_ha.lib.backups.applier", require "mysql_ha.lib.backups.room"
local data, donors = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.seed.donors"
local dump, encryption = require "mysql_ha.lib.seed.dump", require "mysql_ha.lib.backups.encryption"
local contents, member = require "mysql_ha.lib.seed.contents", require "mysql_ha.lib.member"
local memory_tables = require "mysql_ha.lib.checks.memory_tables"
local private_server = require "mysql_ha.lib.backups.private_server"
local copy_methods, progress = require "mysql_ha.lib.seed.copy_methods", require "mysql_ha.lib.seed.progress"
local transfer = require "mysql_ha.lib.backups.transfer"
local xa, times = require "mysql_ha.lib.seed.xa", require("mysql_ha.library").settings.times
local server_text = require "shared.lib.server.text"

local copy = {}

---@class mysql_ha.CopyJob: mysql_ha.Contents
---@field server mysql_ha.Server
---@field repository mysql_ha.Repository
---@field backup mysql_ha.Backup  without what only the copy shows
---@field is_replica boolean
---@field directory string?  the server's data directory
---@field command string[]?  as in mysql_ha.InstalledServer
---@field has_many_files boolean?  true: more than the login of its host may open

local TRANSFER = "mysql-backup"
local FILES = { ["mariadb-backup"] = "data.xbstream", clone = "data.tar", dump = "data.sql.gz" }
-- Room for what is written during the copy.
local MARGIN = 1.1
-- Argument of both: the data directory. mariadb-backup keeps every tablespace open.
local MANY_FILES = [=[[ $(($(find "$1/" -name '*.ibd' | wc -l) * 2)) -lt "$(ulimit -Sn)" ] || echo many]=]
local LEFT_CLONES = 'du -sck "$1".backup-*T*Z-* 2>/dev/null | tail -n 1'

--- The replicas that are fit to be copied, and last the primary.
---@param group mysql_ha.Group
---@param survey table
---@return string[]
function copy.sources(group, survey)
  local names = list.filter(donors.up_to_date(survey), function(name)
    return not data.is_marked(group:get(name)) and not donors.skips_errors(group:get(name))
  end)
  names[#names + 1] = survey.primary
  return names
end

---@param job mysql_ha.CopyJob
---@param is_encrypted boolean
---@return string?
local function obstacle_to_files(job, is_encrypted)
  local server, is_clone = job.server, job.backup.method == "clone"
  local unavailable = copy_methods.unavailable(job.backup.method, server, job.backup.version)
  if unavailable then return unavailable end
  if not server.has_files then return server:why_no_files() end
  if is_encrypted then return "the copy would be useless without the server's keys" end
  local layout, left_out = data.layout(server), copy_methods.incomplete(job.backup.method, job)
  if layout.elsewhere and not layout.elsewhere:find("_index$") then
    return ("%s of %s names files in another place"):format(layout.elsewhere, server.name)
  end
  if left_out then return left_out end
  local missing = transfer.obstacle(server, job.repository, is_clone and "mysql tar" or "mariadb-backup")
  if missing then return missing end
  job.directory, job.backup.data_size = layout.directory, data.size_of_copy(server, layout) + (job.outer_size or 0)
  if not is_clone then
    job.has_many_files = server:host():read({ "bash", "-c", MANY_FILES, "bash", job.directory }).stdout ~= "" or nil
    local found, mismatch = copy_methods.backup_version(server, job.backup.version)
    if not found then return mismatch end
    -- It is newer between an upgrade of the packages and the restart. A recovery then needs that version too.
    job.backup.version = found
    return nil
  end
  local confined = private_server.confinement(server, job.directory)
  if confined then return confined end
  local free = data.disk(server, job.directory .. ".backup")
  if free < job.backup.data_size * MARGIN then
    -- The clone of a killed backup is deleted first.
    local left = server:host():read({ "sh", "-c", LEFT_CLONES, "sh", job.directory }).stdout
    free = free + 1024 * (tonumber(left:match("^%d+")) or 0)
  end
  if free < job.backup.data_size * MARGIN then
    return ("it needs %s beside %s on %s, where %s are free"):format(data.text(job.backup.data_size * MARGIN),
      job.directory, server.name, data.text(free))
  end
  return copy_methods.lacking_grants(server, { { "BACKUP_ADMIN", "*.*" },
    not copy_methods.has_clone(server) and { "INSERT", "`mysql`.`plugin`" } or nil })
end

---@param job mysql_ha.CopyJob
---@return string?
local function obstacle_to_dump(job)
  local server = job.server
  if copy_methods.needs_pause("dump", job) and not job.is_replica then
    return ("writes to %s would not match the dump's GTIDs; that needs a replica"):format(job.unsafe_table)
  end
  job.backup.data_size = tonumber(server.db:one("SELECT COALESCE(SUM(data_length + index_length), 0) AS size FROM "
    .. "information_schema.tables", nil, { timeout = times.apply }).size) or 0
  ---@type any  the part of a rebuild that decides about the client
  local rebuild = { donor = server, target = server, version = job.backup.version, target_version = job.backup.version }
  return copy_methods.lacking_for_dump(server) or dump.obstacle(rebuild)
end

--- Decides how a server is copied, or refuses. It only reads.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param repository mysql_ha.Repository
---@param wanted string?  a method
---@return table  a mysql_ha.CopyJob without its connections, and with `skipped`: why no faster method can serve
function copy.inspect(ctx, server, repository, wanted)
  local variables, reasons = server.db:variables(), {}
  local is_encrypted = encryption.of_data(server, variables)
  local secret = encryption.obstacle(server, is_encrypted)
  if secret then ctx:refuse(secret) end
  local installed = server.has_files and private_server.inspect(server) or {}
  local name = tostring(os.date("!%Y%m%dT%H%M%SZ", os.time()))
  local job = { server = server, repository = repository, is_replica = not server:is_writable(),
    command = installed.command,
    backup = { server = server.name, version = variables.version:match("^[%d.]*%d"), is_mariadb = server:is_mariadb(),
      utc_offsets = installed.utc_offsets, variables = { lower_case_table_names = variables.lower_case_table_names,
        innodb_page_size = variables.innodb_page_size } } }
  for field, value in pairs(contents.read(server)) do job[field] = value end
  job.backup.remote_tables = job.remote_tables
  local in_memory = memory_tables.names(server)
  job.backup.memory_tables = in_memory[1] and in_memory or nil
  for _, method in ipairs(copy_methods.candidates(server, wanted)) do
    job.backup.method = method
    local obstacle
    if method == "dump" then obstacle = obstacle_to_dump(job) else obstacle = obstacle_to_files(job, is_encrypted) end
    if not obstacle then break end
    reasons[#reasons + 1], job.backup.method = ("%s is not possible: %s"):format(method, obstacle), nil
  end
  if not job.backup.method then ctx:refuse(table.concat(reasons, ". ")) end
  local needed = job.backup.method == "dump" and dump.size(server) or job.backup.data_size
  local shortage = room.shortage(repository, needed * MARGIN)
  if shortage and not room.can_grow(repository) then ctx:refuse(shortage) end
  job.needs_room = shortage and needed * MARGIN
  -- The random part keeps two runs of one second apart.
  job.backup.name = ("%s-%s"):format(name, machine.temp():match("%w+$"):lower())
  job.backup.path = ("backups/%s/%s"):format(job.backup.name, FILES[job.backup.method])
  job.server, job.repository, job.skipped = nil, nil, reasons[1]
  return job
end

--- Whether another backup is writing to the repository.
---@param repository mysql_ha.Repository
---@return boolean
function copy.is_running(repository)
  return repository:read({ "sh", "-c", '[ ! -e "$0" ] || flock -n "$0" true', repository:path "backup.lock" },
    { accept = { 0, 1 } }).exit_code == 1
end

-- Argument: the file.
local STORE = [[
exec 9>>backup.lock
flock -w 60 9 || { echo "another backup is running" >&2; exit 1; }
mkdir -p "${1%/*}"
receive of="$1" conv=fsync]]

-- Arguments: DATA SOCKET. It logs in as the host's root does.
local MARIADB_BACKUP = 'mariadb-backup --backup --stream=xbstream --datadir="$1" --socket="$2" | send'

-- Arguments: WORK COMMAND... Only a server that has started on a clone knows its GTIDs.
local CLONE_ARGUMENTS = 'work=$1 owner=$(stat -c %U "$1") command=("${@:2}")\n'
local SEND_CLONE = [[
trap 'abort; rm -rf "$key" "$work"' EXIT
serve --skip-grant-tables --innodb-buffer-pool-size=128M --loose-innodb-dedicated-server=OFF --performance-schema=OFF \
  --innodb-doublewrite=OFF
echo "gtids $(sql -e 'SELECT @@GLOBAL.gtid_executed' | tr -d '\n') end"
shut_down
rm -f "$work/new/auto.cnf"
# The spare redo files are empty, and as large as innodb_redo_log_capacity. A server creates them when it starts.
tar -C "$work/new" -b 2048 --exclude "./#innodb_redo/*_tmp" -cf - . | send]]

-- Arguments: DATA WORK. Deletes what an interrupted backup has left.
local PREPARE_CLONE = transfer.PROCESSES .. [[
end_earlier "$0"
rm -rf "$1".backup-*T*Z-* && mkdir -m 700 "$2" && chown --reference="$1" "$2" &&
  { ! selinuxenabled 2>/dev/null || chcon --reference="$1" "$2"; }]]

---@param ctx ops.procedure.Context
---@param job mysql_ha.CopyJob
---@return string?  the GTIDs of the copy; nil in a plan
local function copy_files(ctx, job)
  local server, backup = job.server, job.backup
  local script
  if backup.method == "clone" then
    local work = job.directory .. ".backup-" .. backup.name
    copy_methods.end_clone(server, "CLONE LOCAL")
    -- A closed port would otherwise show only after the clone.
    transfer.run(ctx, server, job.repository,
      { name = TRANSFER, on_server = { "echo | send" }, in_repository = { "receive of=/dev/null" } })
    server:host():run({ "bash", "-c", PREPARE_CLONE, TRANSFER, job.directory, work }, { timeout = times.copy })
    server.db:execute(("CLONE LOCAL DATA DIRECTORY = '%s/new'"):format((work:gsub("'", "''"))), nil,
      { timeout = times.copy })
    script = { private_server.script(CLONE_ARGUMENTS, SEND_CLONE), work, unpack(job.command) }
  else
    local limit = job.has_many_files and copy_methods.MANY_FILES or ""
    script = { limit .. MARIADB_BACKUP, job.directory, server:value "@@socket" }
  end
  local sent = transfer.run(ctx, server, job.repository,
    { name = TRANSFER, on_server = script, in_repository = { STORE, backup.path } })
  return sent and (sent.stdout:match("gtids (%S*) end") or sent.stderr:match("GTID of the last change '([%d,-]*)'")
    or backup.is_unlogged and ""
    or ctx:fail(("mariadb-backup on %s has not reported the GTIDs of its copy"):format(server.name)))
end

---@param ctx ops.procedure.Context
---@param job mysql_ha.CopyJob
---@return string?
---@return string[]?  what it has not copied exactly
local function copy_by_dump(ctx, job)
  local repository, path = job.repository, job.repository:path(job.backup.path)
  local file = repository.host and machine.temp { parent = "/var/tmp" } .. "/data.sql.gz" or path
  repository:run('mkdir -p "${1%/*}"', { job.backup.path })
  xa.await_none(ctx, job.server)
  local result = mysql.dump(job.server.db, file, { all_databases = true, position = not job.backup.is_unlogged,
    timeout = times.copy, local_file = job.server.route and true, allow_inexact = true })
  if repository.host then repository.host:put(file, path, { mode = "0600", timeout = times.copy }) end
  repository:run('chmod 600 "$1"; sync "$1"', { job.backup.path })
  if ctx.planning then return nil, nil end
  local gtids = job.backup.is_unlogged and "" or result.position
  return gtids, result.losses and result.losses[1] and result.losses or nil
end

--- The steps that write the data file. Without its manifest it does not count yet.
---@param ctx ops.procedure.Context
---@param job mysql_ha.CopyJob
---@return mysql_ha.Backup?  nil in a plan
function copy.take(ctx, job)
  local server, backup, repository = job.server, job.backup, job.repository
  ---@return boolean
  local function has_clone() return copy_methods.has_clone(server) end
  if backup.method == "clone" and not ctx:fact("clone plugin", has_clone) then
    member.as_administrator(ctx, server, "plugin", function()
      ctx:step("install", { title = "install the clone plugin on " .. server.name,
        trust_done = true, needs_no_undo = true,
        done = has_clone,
        run = function() server.db:execute("INSTALL PLUGIN clone SONAME 'mysql_clone.so'") end })
    end)
  end
  local pauses = copy_methods.needs_pause(backup.method, job)
  local counts = pauses
    and ctx:fact(applier.FACT, function() return applier.counts(server) end)
  local step = {
    title = ("copy %s to %s/%s, by %s"):format(server.name, repository.name, backup.path, backup.method),
    repeatable = true, timeout = times.copy,
    impact = pauses and server.name .. " applies no changes meanwhile" or nil,
    run = function()
      -- Before a resume, a timer may have started the applier.
      if counts and not ctx.planning and not applier.has_only_stopped(server, counts) then
        server.db:stop_replica { thread = "applier" }
      end
      local stopped = counts and not ctx.planning and applier.counts(server)
      local gtids, losses
      progress(ctx, function()
        return ("%s of about %s are in the repository"):format(data.text(tonumber(repository:read({ "sh", "-c",
          'stat -c %s "$0" || true', repository:path(backup.path) }).stdout) or 0), data.text(backup.data_size))
      end, function()
        local method = backup.method == "dump" and copy_by_dump or copy_files
        alone(ctx, repository, function() gtids, losses = method(ctx, job) end)
      end)
      if stopped and assert(applier.counts(server)).starts ~= stopped.starts then
        ctx:fail(("somebody has started the applier of %s during the dump, so %s may not match the dump's GTIDs. Take "
          .. "a new backup"):format(server.name, job.unsafe_table))
      end
      if not gtids then return nil end
      local checksum, size = repository:checksum(backup.path)
      return { gtids = mysql.gtid_union(gtids, ""), checksum = checksum, size = size,
        losses = losses and server_text.message(table.concat(losses, "; ")),
        finished = tonumber(server:value "UNIX_TIMESTAMP()") }
    end,
  }
  ---@return table?
  local function take() return ctx:step("copy", step).value end
  local taken = not pauses and take()
  if pauses then
    taken = ctx:during("the applier is stopped", { on_failure = "leave",
      enter = function() server.db:stop_replica { thread = "applier" } end,
      leave = function() server.db:start_replica { thread = "applier" } end }, take)
  end
  return not ctx.planning and require("ops.table").merge(backup, taken) or nil
end

return copy
