-- What a server has that some method of copying it leaves out. copy_methods.lua draws the conclusions.
local list, memory_tables = require "ops.list", require "mysql_ha.lib.checks.memory_tables"
local times = require("mysql_ha.library").settings.times

local contents = {}

---@class mysql_ha.Contents
---@field unsafe_table string?  one whose engine has no transactions, as "app.log, whose engine is MyISAM"
---@field remote_tables string[]?  those whose rows are in another server or in foreign files, as "DATABASE.TABLE"
---@field outer_file string?  a file of InnoDB outside of the data directory, as DATA DIRECTORY makes it
---@field outer_size number?  the bytes of all such files
---@field tablespace string?  a general tablespace of MySQL

local WITHOUT_TRANSACTIONS = "information_schema.tables WHERE table_schema NOT IN ('mysql', 'sys', "
  .. "'information_schema', 'performance_schema') AND table_type <> 'TEMPORARY' AND engine NOT IN ('InnoDB', "
  .. "'SEQUENCE', 'MEMORY') "
local REMOTE_ENGINES = { "FEDERATED", "SPIDER", "CONNECT", "SPHINX" }

local FILES_OF_MARIADB = [[
SELECT filename AS path, file_size AS size, NULL AS general FROM information_schema.innodb_sys_tablespaces
WHERE filename LIKE '/%.ibd' ORDER BY 1]]
local FILES_OF_MYSQL = [[
SELECT file_name AS path, total_extents * extent_size AS size,
  IF(tablespace_name REGEXP '/|^innodb_', NULL, tablespace_name) AS general FROM information_schema.files
WHERE file_name LIKE '%.ibd' AND tablespace_name <> 'mysql'
  AND (file_name LIKE '/%' OR tablespace_name NOT REGEXP '/|^innodb_') ORDER BY 1]]

-- Argument: the data directory. The files of MyISAM, Aria, CSV and ARCHIVE.
local FIND_UNSAFE = [[
cd "$0" && find -L . -mindepth 2 -maxdepth 2 ! -path './mysql/*' ! -path './sys/*' \
  -regex '.*\.\(MYD\|MAD\|CSV\|ARZ\)' -print -quit]]

--- The tables with rows, but without transactions.
---@param server mysql_ha.Server
---@return { db: string, name: string, engine: string }[]
---@return string[]  the remote tables
function contents.unsafe_tables(server)
  local rows = server.db:query("SELECT table_schema AS db, table_name AS name, engine AS engine FROM "
    .. WITHOUT_TRANSACTIONS .. "AND engine <> 'BLACKHOLE' ORDER BY 1, 2", nil, { timeout = times.apply })
  local unsafe, remote = {}, {}
  for _, row in ipairs(rows) do
    if list.contains(REMOTE_ENGINES, row.engine) then
      remote[#remote + 1] = row.db .. "." .. row.name
    else
      unsafe[#unsafe + 1] = row
    end
  end
  return unsafe, remote
end

---@param server mysql_ha.Server
---@return mysql_ha.Contents
function contents.read(server)
  local row = server.db:query("SELECT CONCAT(table_schema, '.', table_name, ', whose engine is ', engine) AS name FROM "
    .. WITHOUT_TRANSACTIONS .. "ORDER BY 1 LIMIT 1", nil, { timeout = times.apply })[1]
  local found, directory = {}, server:value "@@datadir"
  if row then
    local unsafe, remote = contents.unsafe_tables(server)
    local first = unsafe[1]
    found.unsafe_table = first and ("%s.%s, whose engine is %s"):format(first.db, first.name, first.engine)
    found.remote_tables = remote[1] and remote
  end
  -- The server lists only tables on which opshost's account has a privilege.
  if not found.unsafe_table and server.has_files and not memory_tables.are_visible(server) then
    local file = server:host():read({ "sh", "-c", FIND_UNSAFE, directory }).stdout:match("^%./([^\n]+)")
    found.unsafe_table = file and "the table in " .. file
  end
  local query = server:is_mariadb() and FILES_OF_MARIADB or FILES_OF_MYSQL
  for _, file in ipairs(server.db:query(query, nil, { timeout = times.apply })) do
    found.tablespace = found.tablespace or file.general
    if file.path:find("^/") and file.path:sub(1, #directory) ~= directory then
      found.outer_file = found.outer_file or file.path
      found.outer_size = (found.outer_size or 0) + (tonumber(file.size) or 0)
    end
  end
  return found
end

return contents
