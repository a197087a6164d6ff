-- Reads what a dead server has committed from its binary log, and judges whether the log can lack something.
local list, mysql, ops, version = require "ops.list", require "mysql", require "ops", require "ops.version"
local files, format = require "mysql_ha.lib.salvage.files", require "mysql_ha.lib.salvage.format"
local reader, sets = require "mysql_ha.lib.salvage.reader", require "mysql_ha.lib.salvage.sets"

---@class mysql_ha.Log
---@field gtids string?  all complete transactions that the server has had by its log; nil: unknown
---@field purged string?  those before the oldest file
---@field last { file: string, size: integer }?  its newest file, if that has no zeros in place of its end
---@field server_id string?
---@field server_uuid string?
---@field is_complete boolean  no committed transaction can be missing in `gtids`
---@field why string?  a clause: why `gtids` is nil, or the log is not complete

-- From these releases on, init_rpl_role decides whether MariaDB's crash recovery truncates the log.
local BY_ROLE = { ["10.6"] = "10.6.19", ["10.11"] = "10.11.9", ["11.1"] = "11.1.6", ["11.2"] = "11.2.5",
  ["11.4"] = "11.4.3" }

--- A MariaDB that starts as a semi-sync replica removes the transactions that InnoDB had not yet written as committed.
---@param options table<string, string>
---@param release string
---@return boolean
local function truncates_at_start(options, release)
  local number = release:match("^[%d.]*%d")
  if not release:find("MariaDB", 1, true) or version.compare(number, "10.6") < 0 then return false end
  if version.compare(number, BY_ROLE[number:match("^%d+%.%d+")] or "11.5.2") >= 0 then
    return (options.init_rpl_role or ""):lower() == "slave"
  end
  return not list.contains({ "0", "off", "false" }, (options.rpl_semi_sync_slave_enabled or "off"):lower())
end

--- Whether a file ends with a Stop event, or with a Rotate event that names the next one.
---@param file mysql_ha.LogFile
---@param head mysql_ha.LogScan
---@param following mysql_ha.LogFile
---@return boolean
local function was_closed(file, head, following)
  local tail = reader.bytes(file, math.max(file.size - 1024, 0), 1024)
  for kind, body in pairs { [format.STOP] = 0, [format.ROTATE] = 8 + #files.name(following.path) } do
    local size = format.HEADER + body + (head.description and head.description.checksum or 0)
    local at = #tail - size + 1
    if at > 0 and tail:byte(at + 4) == kind and format.u32(tail, at + 9) == size then return true end
  end
  return false
end

--- Why a file that was not closed may lack its last transactions.
---@param name string  of the server
---@param found mysql_ha.Installation
---@param file mysql_ha.LogFile
---@param description mysql_ha.LogDescription
---@return string?
local function doubt_about_crash(name, found, file, description)
  local is_mariadb = description.version:find("MariaDB", 1, true)
  local sync_binlog = found.options.sync_binlog or (is_mariadb and "0" or "1")
  -- Without sync_binlog = 1, a reboot can lose the end of a file that was open. Crash recovery writes to the file, so
  -- only its creation time shows whether it is older than the boot.
  if sync_binlog ~= "1" and not (found.booted and description.created >= found.booted) then
    return ("the host of %s has rebooted since %s was begun, and with sync_binlog = %s the end of that file may be "
      .. "lost. Set sync_binlog = 1 in the option files"):format(name, files.name(file.path), sync_binlog)
  elseif file ~= found.logs[#found.logs] and truncates_at_start(found.options, description.version) then
    return ("%s has started as a semi-sync replica after a crash, which removes the last transactions from %s")
      :format(name, files.name(file.path))
  end
  return nil
end

--- Examines the files before the last one, back to the newest with a transaction and to the one that a replica read.
---@param name string
---@param found mysql_ha.Installation
---@param last integer  the file that `scan` is of
---@param scan mysql_ha.LogScan
---@param gtids string
---@param log_name string?
---@return string?
local function doubt_about_earlier(name, found, last, scan, gtids, log_name)
  for i = last - 1, 1, -1 do
    local file = found.logs[i]
    if scan.before ~= gtids and files.number(file.path) < (log_name and files.number(log_name) or math.huge) then
      break
    end
    scan = reader.head(file)
    if not scan.description then return ("%s on %s has no header"):format(file.path, name) end
    local why = not was_closed(file, scan, found.logs[i + 1]) and doubt_about_crash(name, found, file, scan.description)
    if why then return why end
  end
  return nil
end

---@param name string
---@param found mysql_ha.Installation
---@param log_name string?
---@return string?
local function doubt_about_options(name, found, log_name)
  local options, newest = found.options, files.name(found.logs[#found.logs].path)
  if log_name and (log_name:match("^.*%.") ~= newest:match("^.*%.")
    or files.number(log_name) > files.number(newest)) then
    return ("a replica has read %s, but the binary log of %s ends with %s"):format(log_name, name, newest)
  elseif options.binlog_do_db or options.binlog_ignore_db then
    return ("binlog_do_db or binlog_ignore_db keeps changes out of the binary log of %s"):format(name)
  elseif (options.binlog_error_action or ""):upper() == "IGNORE_ERROR" then
    return name .. " commits without its binary log after a write error. Set binlog_error_action = ABORT_SERVER"
  end
  return nil
end

---@param name string  of the server
---@param found mysql_ha.Installation
---@param log_name string?
---@param reads_head_only boolean?
---@return mysql_ha.Log
local function examine(name, found, log_name, reads_head_only)
  local logs, seen = found.logs, {}
  local state = { kind = "binary", wanted = {}, is_thorough = true, keeps = function() return false end,
    each = function(one) sets.add(seen, one.origin, one.number, one.last or one.number) end }
  -- A crash may leave a new file without its header.
  local last, scan = #logs + 1, {}
  while last > 1 and not scan.before and not scan.problem do
    last = last - 1
    scan = reader.scan(state, logs[last], reads_head_only)
  end
  local description, file = scan.description, logs[last]
  local log = { is_complete = false, server_id = description and description.server_id, server_uuid = found.uuid }
  local problem = scan.problem and ("%s on %s %s"):format(file.path, name, scan.problem)
  if not scan.before or not description or scan.is_unreadable then
    log.why = problem or ("%s has no binary log with a header in %s"):format(name, found.datadir)
    return log
  end
  if description.version:find("MariaDB", 1, true) then log.server_uuid = nil end
  log.gtids = mysql.gtid_union(scan.before, sets.text(seen))
  log.purged = last == 1 and scan.before or reader.head(logs[1]).before
  log.last = scan.ending ~= "zeros" and { file = files.name(file.path), size = file.size } or nil
  log.why = problem or doubt_about_options(name, found, log_name)
    or scan.has_incident and ("%s on %s notes an incident: changes are missing in it"):format(file.path, name)
    or scan.ending == "rotate" and last == #logs and ("the file after %s on %s is missing"):format(file.path, name)
    or scan.ending ~= "stop" and doubt_about_crash(name, found, file, description)
    or doubt_about_earlier(name, found, last, scan, log.gtids, log_name) or nil
  log.is_complete = not log.why
  return log
end

-- A failover decides several times, and a large file takes many seconds. A log only grows, or gets a further file.
local examined = {}

---@param server mysql_ha.Server
---@param log_name string?
---@param reads_head_only boolean?
---@return mysql_ha.Log
local function read(server, log_name, reads_head_only)
  local found, why = files.installation(server, log_name)
  if not found then return { is_complete = false, why = why } end
  if reads_head_only then return examine(server.name, found, log_name, true) end
  local sizes = list.map(found.logs, function(file) return ("%s %d"):format(file.path, file.size) end)
  local key, booted = table.concat({ server.name, log_name or "", table.concat(sizes, "\n") }, "\n"), found.booted or 0
  -- The time of the boot is calculated, and can differ by a second.
  if not examined[key] or math.abs(examined[key].booted - booted) > 1 then
    examined[key] = { booted = booted, log = examine(server.name, found, log_name) }
  end
  return examined[key].log
end

--- Only reads, and needs no running server. A failure is in `why`.
---@param server mysql_ha.Server
---@param options {log_name: string?, timeout: number, reads_head_only: boolean?}  log_name: the file that a replica has
---  read last. reads_head_only: for a running server, which reports its GTIDs; `gtids` then lacks the newest file
---@return mysql_ha.Log
return function(server, options)
  if not server.has_files then return { is_complete = false, why = server:why_no_files() } end
  local log_name = options.log_name ~= "" and options.log_name or nil
  local log, failure = ops.try(function()
    return ops.deadline(options.timeout, read, server, log_name, options.reads_head_only)
  end, { "ssh.*", "deadline.exceeded", "script.memory", "mysql.bad_gtid" })
  return log or { is_complete = false,
    why = ("the binary log of %s cannot be read: %s"):format(server.name, failure.message) }
end
