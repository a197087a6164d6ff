-- The methods of copying a server, for backup, rebuild and recover: what each leaves out, and which versions,
-- privileges and limits it needs. A procedure adds only what follows from the place where the copy goes.
local list, ops, version = require "ops.list", require "ops", require "ops.version"
local grants, privileges = require "mysql_ha.lib.checks.grants", require "mysql_ha.lib.checks.privileges"
local kill = require "mysql_ha.lib.server.kill"
local series, times = require("mysql_ha.lib.program").series, require("mysql_ha.library").settings.times

local copy_methods = {}

--- A line of bash. mariadb-backup keeps every tablespace open.
copy_methods.MANY_FILES = "ulimit -Sn hard\n"

--- The bash function `prepare_copy DIRECTORY`, which makes the files of mariadb-backup usable. The copy has the tables
--- of a DATA DIRECTORY itself, but its .isl files would lead a server to the originals.
copy_methods.PREPARE = [[
prepare_copy() {
  ]] .. copy_methods.MANY_FILES .. [[
  find "$1" -name '*.isl' -delete && mariadb-backup --prepare --target-dir="$1"
}
]]

--- The global privileges without which a dump fails or is incomplete.
copy_methods.DUMP_PRIVILEGES = { "SELECT", "SHOW VIEW", "TRIGGER", "EVENT", "LOCK TABLES" }

--- The methods to try, the fastest first.
---@param server mysql_ha.Server
---@param wanted string?  the operator's choice
---@return string[]
function copy_methods.candidates(server, wanted)
  return wanted and { wanted } or { server:is_mariadb() and "mariadb-backup" or "clone", "dump" }
end

--- Why a server does not have a method; nil: it does.
---@param method string
---@param server mysql_ha.Server
---@param number string  its version
---@return string?
function copy_methods.unavailable(method, server, number)
  if method == "mariadb-backup" and not server:is_mariadb() then return "it needs MariaDB" end
  if method == "clone" and (server:is_mariadb() or version.compare(number, "8.0.17") < 0) then
    return "it needs MySQL 8.0.17"
  end
  return nil
end

--- Why a method would not copy all data; nil: it would.
---@param method string
---@param found mysql_ha.Contents
---@return string?
function copy_methods.incomplete(method, found)
  if method ~= "clone" then return nil end
  if found.unsafe_table then return "the copy would lack the rows of " .. found.unsafe_table end
  -- A clone writes such a file to the same path, where the server's own one is.
  return found.outer_file and ("the file %s is outside of the data directory"):format(found.outer_file)
end

--- A dump has a snapshot only of tables with transactions. The others match its GTIDs only if nothing writes to them.
---@param method string
---@param found mysql_ha.Contents
---@return boolean
function copy_methods.needs_pause(method, found) return method == "dump" and found.unsafe_table ~= nil end

--- Whether a running server can take the files of another one.
---@param method string
---@param donor string  its version
---@param target string
---@return boolean
function copy_methods.are_compatible(method, donor, target)
  if donor == target then return true end
  return method == "clone" and series(donor) == series(target)
    and version.compare(donor, "8.0.37") >= 0 and version.compare(target, "8.0.37") >= 0
end

--- The version of mariadb-backup on a host. Another series or an older patch may not understand the server's redo log.
---@param server mysql_ha.Server
---@param needed string  the version of the server to copy
---@param is_exact boolean?  true: a server of that version has to start on the copy, so a later patch is no use
---@return string?  nil: it cannot serve
---@return string?  why not
function copy_methods.backup_version(server, needed, is_exact)
  local said = server:host():read { "mariadb-backup", "--version" }
  local found = (said.stdout .. said.stderr):match("(%d+%.%d+%.%d+)%-MariaDB")
  local is_later = found and series(found) == series(needed) and version.compare(found, needed) > 0
  if found == needed or is_later and not is_exact then return found end
  return nil, ("mariadb-backup on %s has the version %s, not %s"):format(server.name, found or "unknown", needed)
end

--- The statements that give opshost's account what it lacks; nil: nothing.
---@param server mysql_ha.Server
---@param wanted string[][]  privileges with their objects
---@return string?
function copy_methods.lacking_grants(server, wanted)
  local held, account = grants.own(server), privileges.own_account(server)
  local lacking = list.map(list.filter(wanted, function(one) return not grants.giving(held, one[1], one[2]) end),
    function(one) return ("GRANT %s ON %s TO %s"):format(one[1], one[2]:gsub("`", ""), account) end)
  return lacking[1] and "opshost's account lacks privileges; run on the primary: " .. table.concat(lacking, "; ")
end

---@param server mysql_ha.Server
---@return string?
function copy_methods.lacking_for_dump(server)
  return copy_methods.lacking_grants(server,
    list.map(copy_methods.DUMP_PRIVILEGES, function(name) return { name, "*.*" } end))
end

---@param server mysql_ha.Server
---@return boolean
function copy_methods.has_clone(server)
  return server.db:variables("clone_valid_donor_list").clone_valid_donor_list ~= nil
end

--- Ends a clone, which continues on the server when opshost is killed.
---@param server mysql_ha.Server
---@param start string  the first words of its statement
---@param options table?  of the KILL
function copy_methods.end_clone(server, start, options)
  local query = ("SELECT id FROM information_schema.processlist WHERE info LIKE '%s %%'"):format(start)
  local session = server.db:query(query)[1]
  if not session then return end
  kill(function() server.db:execute("KILL ?", { session.id }, options) end)
  ops.wait_until(function() return not server.db:query(query)[1] end, { timeout = times.start })
end

return copy_methods
