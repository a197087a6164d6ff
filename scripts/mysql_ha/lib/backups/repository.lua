-- The directory with a cluster's backups and archived binary logs: docs/internals/libraries.md. A file
-- counts only once its JSON description exists, and that is written last.
local data, list, machine, ssh = require "data", require "ops.list", require "local", require "ssh"
local seed_data, text = require "mysql_ha.lib.seed.data", require "ops.text"
local tools, settings = require "shared.tools", require("mysql_ha.library").settings

local FORMAT = 1
local FIELDS = { ["logs/"] = "path size checksum server identity before after runs closed",
  ["manifest.json"] = "path size checksum name method gtids finished", ["archive.json"] = "gtids time server",
  ["repository.json"] = "format" }

---@class mysql_ha.Stored
---@field path string  of its data, relative to the repository
---@field size integer
---@field checksum string  as `cksum` prints it
---@field server string  the name of the server that it came from
---@field version string  of that server

---@class mysql_ha.Backup : mysql_ha.Stored
---@field name string
---@field method "mariadb-backup"|"clone"|"dump"
---@field gtids string  of the copy itself; for MariaDB the last one of each domain
---@field finished integer  seconds since 1970, by the server's clock
---@field data_size number  about what a restore takes
---@field is_mariadb boolean
---@field variables table<string, string>  those that a server needs for these files
---@field utc_offsets string?  of the host, in January and in July
---@field losses string?  what a dump has not copied exactly
---@field memory_tables string[]?  no copy has their rows
---@field remote_tables string[]?  their rows are in another server, so a recovery must not change them
---@field is_unlogged boolean?  true: its server logged no GTIDs, so no log may be applied to it
---@field tested integer?  when it was last recovered

---@class mysql_ha.ArchivedLog : mysql_ha.Stored
---@field name string  on its server
---@field server_id string
---@field identity string  tells files of one name apart before they are copied
---@field before string  the server's GTIDs before the file
---@field after string
---@field runs mysql_ha.Run[]
---@field closed integer  no transaction of it was committed later
---@field is_first boolean?  true: it lists no earlier GTIDs
---@field flaw string?  why it cannot be replayed

---@class mysql_ha.Tip  The newest known state of the cluster.
---@field gtids string
---@field time integer  everything that was committed before it is in `gtids`
---@field server string
---@field recoverable integer?  the last `time` to which a backup led
---@field is_cut_off boolean?  true: no backup leads to this state

---@class mysql_ha.Catalog
---@field backups mysql_ha.Backup[]  the oldest first
---@field logs mysql_ha.ArchivedLog[]  the oldest first
---@field unlogged mysql_ha.Backup[]?  those that no log continues, the oldest first; `backups` lacks them
---@field tip mysql_ha.Tip?

---@class mysql_ha.Repository
---@field directory string
---@field name string  for messages
---@field host any  an ssh connection; nil: it is on this machine
local Repository = {}
Repository.__index = Repository

local repository = {}

---@return boolean
function repository.is_configured() return settings.backup.directory ~= nil end

---@return mysql_ha.Repository
function repository.open()
  local directory, name = settings.backup.directory, settings.backup.host
  if not (directory and directory:find("^/.")) then
    error("the backups need a repository: set settings.mysql_ha.backup.directory in site.lua to an absolute path, and "
      .. "backup.host to its ssh host unless it is on this machine", 0)
  end
  directory = directory:gsub("/+$", "")
  local host = name and ssh.connect { host = name } or nil
  return setmetatable({ directory = directory, name = (name and name .. ":" or "") .. directory, host = host },
    Repository)
end

---@param relative string
---@return string
function Repository:path(relative) return self.directory .. "/" .. relative end

---@param command string[]
---@param options table?
---@return { stdout: string, stderr: string, exit_code: integer? }
function Repository:read(command, options)
  if self.host then return self.host:read(command, options) end
  return machine.read(command, options)
end

--- Runs a repeatable bash script in the repository.
---@param script string
---@param arguments string[]
---@param stdin any
---@param accept "any"?
---@return { stdout: string, stderr: string, exit_code: integer }
function Repository:run(script, arguments, stdin, accept)
  local command = { "bash", "-c", 'set -euo pipefail; umask 077; mkdir -p "$0"; cd "$0"\n' .. script, self.directory,
    unpack(arguments) }
  local options = { repeatable = true, stdin = stdin, accept = accept, timeout = settings.times.copy }
  if not self.host then return machine.run(command, options) end
  options.tracked = false
  return self.host:run(command, options)
end

--- Replaces a JSON file atomically and durably.
---@param relative string
---@param value table
function Repository:write(relative, value)
  -- The input of a killed opshost just ends, so its length is checked.
  local json = data.to_json(value) .. "\n"
  self:run([[cat >"$1.$$"; [ "$(stat -c %s "$1.$$")" = "$2" ] || { rm "$1.$$"; exit 1; }
    sync "$1.$$"; mv "$1.$$" "$1"; sync "$(dirname "$1")"]], { relative, tostring(#json) }, json)
end

--- Prints each description as one line, after its name. Retention may delete one meanwhile.
local PRINT_ALL = [[
-d $ARGV[0] or exit; chdir $ARGV[0] or die "$ARGV[0]: $!\n";
for my $name (map { glob } @ARGV[1 .. $#ARGV]) {
  open my $file, "<", $name or $!{ENOENT} ? next : die "$name: $!\n";
  local $/; (my $json = <$file>) =~ tr/\r\n/  /; print "$name $json\n";
}]]

---@param self mysql_ha.Repository
---@param ... string  patterns of file names
---@return table<string, table>
local function descriptions(self, ...)
  local found = {}
  local result = self:read({ "perl", "-e", PRINT_ALL, self.directory, "repository.json", ... },
    { max_output = "1GiB" })
  for name, json in result.stdout:gmatch("(%S+) ([^\n]*)") do
    local is_valid, value = pcall(data.from_json, json)
    is_valid = is_valid and type(value) == "table"
    for field in (FIELDS[name:match("^logs/") or name:match("[^/]*$")] or ""):gmatch("%S+") do
      is_valid = is_valid and value[field] ~= nil
    end
    if not is_valid then
      error(("%s/%s is damaged. Restore it from another copy of the repository, or delete it")
        :format(self.name, name), 0)
    end
    found[name] = value
  end
  local format = found["repository.json"] and found["repository.json"].format
  if format and format ~= FORMAT then
    error(("%s has the format %s, and this opshost knows only %d; upgrade opshost"):format(self.name, format,
      FORMAT), 0)
  end
  return found
end

---@param without_logs boolean?
---@return mysql_ha.Catalog
function Repository:catalog(without_logs)
  local found = descriptions(self, "archive.json", "backups/*/*.json", not without_logs and "logs/*.json" or nil)
  local catalog = { backups = {}, logs = {}, tip = found["archive.json"] }
  for name, value in pairs(found) do
    local folder = name:match("^(backups/.*)/manifest%.json$")
    if folder then value.tested = (found[folder .. "/tested.json"] or {}).time end
    table.insert(folder and catalog.backups or name:find("^logs/") and catalog.logs or {}, value)
  end
  table.sort(catalog.backups, function(a, b)
    return a.finished < b.finished or a.finished == b.finished and a.name < b.name
  end)
  catalog.unlogged = list.filter(catalog.backups, function(backup) return backup.is_unlogged end)
  catalog.backups = list.filter(catalog.backups, function(backup) return not backup.is_unlogged end)
  table.sort(catalog.logs, function(a, b) return a.closed < b.closed or a.closed == b.closed and a.path < b.path end)
  return catalog
end

--- The backups with and without logs, the oldest first.
---@param catalog mysql_ha.Catalog
---@return mysql_ha.Backup[]
function repository.all_backups(catalog)
  local all = { unpack(catalog.backups) }
  for _, backup in ipairs(catalog.unlogged or {}) do
    local earlier = list.filter(all, function(one) return one.finished <= backup.finished end)
    table.insert(all, #earlier + 1, backup)
  end
  return all
end

---@param group mysql_ha.Group
---@return string[]
local function addresses_of(group)
  return list.map(group.servers, function(server) return ("%s:%d"):format(server.address, server.port) end)
end

--- Says so if the repository is that of another cluster.
---@param group mysql_ha.Group
---@return string?
function Repository:other_owner(group)
  local marker, own = descriptions(self)["repository.json"], addresses_of(group)
  if not marker or list.filter(marker.servers, function(address) return list.contains(own, address) end)[1] then
    return nil
  end
  return ("%s belongs to the cluster of %s; give this one its own settings.mysql_ha.backup.directory"):format(
    self.name, table.concat(marker.servers, ", "))
end

--- Why these servers must not write here; nil: they may. Two clusters would delete each other's backups.
---@param group mysql_ha.Group
---@return string?
function Repository:obstacle(group)
  local missing = tools.problem(self:read(tools.command "bash cksum flock perl").stdout)
  if missing then return ("programs on the machine of %s are %s"):format(self.name, missing) end
  if not descriptions(self)["repository.json"] then
    local other = self:read({ "sh", "-c", '[ ! -d "$0" ] || ls "$0"', self.directory }).stdout
      :gsub("lost%+found\n", ""):gsub("repository%.json%S*\n", ""):match("[^\n]+")
    return other and ("%s is no repository, and has other files such as %s; name an empty or new directory in "
      .. "settings.mysql_ha.backup.directory"):format(self.name, other)
  end
  return self:other_owner(group)
end

--- Creates the repository, or notes the present servers in it.
---@param group mysql_ha.Group
function Repository:claim(group)
  self:write("repository.json", { format = FORMAT, servers = addresses_of(group) })
  self:run("chmod 700 .; mkdir -p backups logs", {})
end

---@return number  bytes
function Repository:free_space()
  ---@type any  the part of a server that `disk` uses
  local server = self.host and { host = function() return self.host end }
  return (seed_data.disk(server, self.directory))
end

--- Reads a whole file.
---@param relative string
---@return string?  nil: it is missing
---@return integer?
function Repository:checksum(relative)
  local result = self:read({ "sh", "-c", '[ ! -e "$0" ] || cksum <"$0"', self:path(relative) },
    { timeout = settings.times.copy })
  local checksum, size = text.trim(result.stdout):match("^(%d+) (%d+)$")
  return checksum, tonumber(size) --[[@as integer?]]
end

--- Reads files, and compares them with their descriptions.
---@param files mysql_ha.Stored[]
---@return string?  the first one that is missing or damaged
function Repository:damage(files)
  local output = "\n" .. self:read({ "xargs", "cksum" }, { cwd = self.directory, accept = "any",
    stdin = table.concat(list.map(files, function(file) return file.path end), "\n"),
    timeout = settings.times.copy }).stdout
  for _, file in ipairs(files) do
    if not output:find(("\n%s %d %s\n"):format(file.checksum, file.size, file.path), 1, true) then
      return ("%s/%s is %s"):format(self.name, file.path, output:find(" " .. file.path .. "\n", 1, true)
        and "damaged: it has another checksum than when it was stored" or "missing, or cannot be read")
    end
  end
  return nil
end

--- Notes that a backup was recovered just now.
---@param backup mysql_ha.Backup
function Repository:note_test(backup)
  self:run([[cd "backups/$1"; printf '{"time":%s}\n' "$(date +%s)" >tested.new; sync tested.new
    mv tested.new tested.json]], { backup.name })
end

--- Deletes descriptions first, so that an interruption leaves nothing that counts without its data.
---@param backups mysql_ha.Backup[]
---@param logs mysql_ha.ArchivedLog[]
function Repository:delete(backups, logs)
  local lines = {}
  for _, backup in ipairs(backups) do
    lines[#lines + 1] = ("backups/%s/manifest.json\nbackups/%s\n"):format(backup.name, backup.name)
  end
  for _, log in ipairs(logs) do lines[#lines + 1] = ("%s.json\n%s\n"):format(log.path, log.path) end
  self:run([[LC_ALL=C grep -E '^(backups|logs)/[0-9][0-9A-Za-z._-]*(/manifest.json)?$' | xargs rm -rf --]], {},
    table.concat(lines))
end

return repository
