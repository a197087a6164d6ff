-- The checks of the host that a recovery uses. They only read.
local list, version = require "ops.list", require "ops.version"
local boot, data = require "mysql_ha.lib.boot", require "mysql_ha.lib.seed.data"
local kept = require "mysql_ha.lib.backups.kept"
local private_server = require "mysql_ha.lib.backups.private_server"
local series = require("mysql_ha.lib.program").series
local transfer = require "mysql_ha.lib.backups.transfer"

local spare = {}

---@class mysql_ha.Spare
---@field command string[]  as in mysql_ha.InstalledServer
---@field directory string  its data directory
---@field outer_logs string[]  the base names of its logs outside of that directory
---@field log_folders string[]  the folders of those inside it, as relative paths
---@field owner string  the user that the server runs as
---@field work string  the directory for the copy and the old data
---@field databases string[]  those that it has now
---@field is_running boolean
---@field writable_by string?  the option file that needs read_only
---@field is_private boolean?  true: the recovery ends in the private server
---@field refusal string?  in a test: why the real recovery would be refused

-- Room for temporary files, and for data that the logs add.
local MARGIN = 1.1
-- The path of a socket has at most 107 bytes.
local LONGEST_PARENT = 70
local SYSTEM = { "mysql", "sys", "performance_schema", "lost+found" }
local PROGRAMS = { ["mariadb-backup"] = "mariadb-backup mbstream", clone = "tar", dump = "gzip" }

--- Whether a server is of no use to any client or replica.
---@param group mysql_ha.Group  the cluster; all its servers may be down
---@param target mysql_ha.Server
---@return boolean
---@return string seen
function spare.is_idle(group, target)
  local survey = group.names[1] and group:survey() or { members = {}, by_name = {} }
  local same = list.filter(group.servers, function(one)
    return one.name == target.name or one.address == target.address and one.own_port == target.own_port
  end)[1]
  local own = same and survey.by_name[same.name]
  local follower = list.filter(survey.members, function(one) return same ~= nil and one.source == same.name end)[1]
  local is_up, seen = target:answers()
  if own and own.writable then return false, ("%s is a writable member of the cluster"):format(own.name) end
  if follower then return false, ("%s replicates from %s"):format(follower.name, own.name) end
  if own and not own.reachable and (private_server.inspect(target) or {}).running_in then
    return false, ("%s is a member of the cluster, and runs, but cannot be queried: %s"):format(own.name, seen)
  end
  local connections = not is_up and (private_server.inspect(target) or {}).connections or 0
  if connections > 0 then
    return false, ("its server has %d TCP connections, and opshost has no login to see whose they are"):format(
      connections)
  end
  local channel = is_up and target.db:replica_channels()[1] or own and own.status
  if channel then return false, ("%s is a replica of %s"):format(target.name, channel.primary_host) end
  local reader = is_up and target.db:query("SELECT host FROM information_schema.processlist WHERE command LIKE "
    .. "'Binlog Dump%'")[1]
  if reader then
    return false, ("%s reads the binary log of %s"):format(rawget(reader, "host") or reader.HOST, target.name)
  end
  return true, "it has neither a source nor replicas"
end

--- Why the installed server cannot use a backup and its logs; nil: it can.
---@param installed mysql_ha.InstalledServer
---@param backup mysql_ha.Backup
---@param pieces mysql_ha.Piece[]
---@return string?
local function mismatch(installed, backup, pieces)
  ---@param one { is_mariadb: boolean, version: string }
  ---@return string
  local function product(one) return (one.is_mariadb and "MariaDB " or "MySQL ") .. one.version end
  if installed.is_mariadb ~= backup.is_mariadb or series(installed.version) ~= series(backup.version)
    or backup.method ~= "dump" and version.compare(installed.version, backup.version) < 0 then
    return ("it has %s, and the backup %s is of %s. Install that version, or a later one of the series %s"):format(
      product(installed), backup.name, product(backup), series(backup.version))
  end
  for _, piece in ipairs(pieces) do
    if version.compare(series(piece.log.version), series(installed.version)) > 0 then
      return ("%s cannot apply %s of %s, which is of the version %s. No backup was taken between that upgrade and the "
        .. "stop; choose a stop before the upgrade"):format(product(installed), piece.log.name, piece.log.server,
        piece.log.version)
    end
  end
  local options = installed.options
  local own = { lower_case_table_names = options.lower_case_table_names == "" and "1"
    or options.lower_case_table_names or "0", innodb_page_size = (options.innodb_page_size or "16384")
    :gsub("^(%d+)[Kk]$", function(kilobytes) return tostring(kilobytes * 1024) end) }
  for name, value in pairs(own) do
    if value ~= backup.variables[name] then
      return ("the backup needs %s = %s, and its options have %s. Correct them"):format(name, backup.variables[name],
        value)
    end
  end
  -- A logged statement names the zone SYSTEM, not its offset.
  if backup.utc_offsets and backup.utc_offsets ~= installed.utc_offsets then
    return ("its time zone has the offsets %s in January and July, and that of %s has %s, so NOW() in the logs would "
      .. "give other values. Give it the same zone, for example with `timedatectl set-timezone`"):format(
      installed.utc_offsets, backup.server, backup.utc_offsets)
  end
  return nil
end

--- Checks that the host's service can run on the copy, and adds what that needs to `found`.
---@param target mysql_ha.Server
---@param installed mysql_ha.InstalledServer
---@param found mysql_ha.Spare
---@param refuse_if fun(reason: string|false|nil)
local function inspect_swap(target, installed, found, refuse_if)
  local directory = found.directory
  refuse_if(select(2, data.disk(target, directory)) == directory and ("%s is a mount point, so it cannot be renamed. "
    .. "Make a directory inside it the datadir, or use --into"):format(directory))
  for name, value in pairs(installed.options) do
    local path = value:find("^/") and data.real_path(target, value)
    if name == "log_bin" or name == "relay_log" then
      local inner = not path and value or path and path:sub(1, #directory + 1) == directory .. "/"
        and path:sub(#directory + 2)
      if not inner then table.insert(found.outer_logs, (assert(path):gsub("%.[^./]*$", ""))) end
      found.log_folders[#found.log_folders + 1] = inner and inner:match("^(.*)/") or nil
    end
    refuse_if(path and name:find("^innodb_") and path ~= directory and ("its option %s names files outside of the "
      .. "datadir. Remove that option"):format(name))
  end
  table.sort(found.outer_logs)
  table.sort(found.log_folders)
  target:control():state()  -- raises if the service's name is misspelt
  refuse_if(target:answers() and boot.persists_writable(target) and "SET PERSIST has stored read_only = OFF there. "
    .. "Run RESET PERSIST read_only")
  if not boot.is_read_only(target) then
    found.writable_by = installed.option_file
    refuse_if(not found.writable_by and "it would start writable. Give it the option read_only = ON")
  end
end

--- Why a private directory cannot be made in `parent`; nil: it can.
---@param target mysql_ha.Server
---@param parent string  without links
---@param found mysql_ha.Spare
---@return string?
local function obstacle_to_parent(target, parent, found)
  if #parent > LONGEST_PARENT or parent:find("[^%w/._-]") then
    return ("--into needs a path of at most %d letters, digits and /._- for the socket, and that is %s"):format(
      LONGEST_PARENT, parent)
  end
  if (parent .. "/"):sub(1, #found.directory + 1) == found.directory .. "/" then
    return ("its server would take a directory in %s for a database. Name another one with --into"):format(parent)
  end
  local entered = target:host():read({ "su", "-s", "/bin/sh", "-c", "cd " .. parent, found.owner }, { accept = "any" })
  if entered.exit_code == 0 then return nil end
  return ("%s is no directory that the user %s can enter. Create it, or name another one with --into"):format(parent,
    found.owner)
end

--- Refuses a host that cannot take the recovery.
---@param ctx mysql_ha.Refuser
---@param target mysql_ha.Server
---@param repository mysql_ha.Repository
---@param backup mysql_ha.Backup
---@param pieces mysql_ha.Piece[]
---@param p { test: boolean, into: string?, cleans_up: boolean? }
---@return mysql_ha.Spare
function spare.inspect(ctx, target, repository, backup, pieces, p)
  ---@param reason string|false|nil
  local function refuse_if(reason)
    if reason then ctx:refuse(("%s cannot take the recovery: %s"):format(target.name, reason)) end
  end
  local host, installed = target:host(), private_server.inspect(target)
  refuse_if(not installed and ("it has neither mysqld nor mariadbd. Install the version %s"):format(backup.version))
  ---@cast installed -nil
  refuse_if(mismatch(installed, backup, pieces) or transfer.obstacle(target, repository, PROGRAMS[backup.method]
    .. (backup.is_mariadb and " mariadb" or " mysql")))
  local directory = data.real_path(target, installed.running_in or installed.options.datadir or "/var/lib/mysql")
  local parent = p.into and data.real_path(target, p.into)
  local stem = parent and parent:gsub("/$", "") .. "/mysql" or directory
  refuse_if(private_server.confinement(target, stem))
  local found = { command = installed.command, directory = directory, is_running = installed.running_in ~= nil,
    outer_logs = {}, log_folders = {}, databases = {}, owner = installed.options.user or "mysql" }
  local files = host:exists(directory) and host:list(directory) or {}
  local names = list.map(files, function(file) return file.name end)
  for _, file in ipairs(files) do
    if file.type ~= "file" and file.type ~= "socket" and not list.contains(SYSTEM, file.name)
      and not file.name:find("^[#.]") then
      table.insert(found.databases, file.name)
    end
  end
  if list.contains(names, "mysql") then
    found.owner = host:read({ "stat", "-c", "%U", directory .. "/mysql" }).stdout:match("%S+")
  end
  refuse_if(parent and obstacle_to_parent(target, parent, found))
  -- The clean-up of a killed test may come much later, so a recovery that is kept never has the name of a test.
  local prefix = stem .. (p.cleans_up and ".test-" or parent and ".private-" or ".recover-")
  local number = 1
  while host:exists(prefix .. number) do number = number + 1 end
  found.work, found.is_private = prefix .. number, parent and true
  local needed = backup.data_size + (backup.method == "dump" and backup.size or 0)
  -- A log is stored once, and adds rows of about its size.
  for _, piece in ipairs(pieces) do needed = needed + 2 * piece.log.size end
  local free = data.disk(target, found.work)
  refuse_if(parent and free < needed * MARGIN + kept.RESERVE and ("it needs %s and a reserve of %s in %s, where %s are "
    .. "free. Free space there, or name another directory with --into"):format(data.text(needed * MARGIN),
    data.text(kept.RESERVE), parent, data.text(free)))
  refuse_if(free < needed * MARGIN and ("it needs %s beside %s, where %s are free. Free space there; earlier "
    .. "recoveries leave their old data in %s.recover-*"):format(data.text(needed * MARGIN), directory, data.text(free),
    directory))
  if p.into then return found end
  local function note_refusal(reason) found.refusal = found.refusal or reason or nil end
  inspect_swap(target, installed, found, p.test and note_refusal or refuse_if)
  return found
end

return spare
