-- One program of HotDB on one host: its settings, ports, process, version and log. Changes nothing.
local manager = require "hotdb.lib.manager"
local ops = require "ops"
local output = require "hotdb.lib.output"
local settings_file = require "hotdb.lib.settings_file"
local site = require "hotdb.site"
local version = require "ops.version"

local M = {}
local Program = {}
Program.__index = Program

--- Opens a program, which is a name in `site.programs`, on a `hotdb.lib.machine`. Returns it with `name` (that of the
--- host), `machine`, `kind`, `title` and `folder`.
function M.open(machine, kind)
  local about = site.programs[kind] or error(("hotdb.site.programs has no %q"):format(tostring(kind)), 0)
  return setmetatable({
    name = machine.name, machine = machine, kind = kind, about = about, title = about.title,
    folder = site.root .. "/" .. about.folder,
  }, Program)
end

--- Sets `folder` to where the program is installed, and returns it. The vendor writes both "hotdb-backup" and
--- "hotdb_backup". An upgrade moves the folder, so a procedure records the result.
function Program:locate()
  local other = site.root .. "/" .. self.about.folder:gsub("%-", "_")
  if self.kind ~= "node" and not self.machine:exists(self.folder) and self.machine:exists(other) then
    self.folder = other
  end
  return self.folder
end

--- The path of a file or folder of the program: "conf/server.xml".
function Program:path(file) return self.folder .. "/" .. file end

--- Where an upgrade from this version moves the folder to: "/usr/local/hotdb/hotdb-server_2.5.3".
function Program:old_folder(from) return self.folder .. "_" .. table.concat(version.parse(from).numbers, ".") end

--- The content of a file; nil: there is none.
function Program:text(file) return self.machine:text(self:path(file)) end

--- Where a file of the version before an upgrade is, also after the folder was moved. `from`: that version.
function Program:path_before(file, from)
  local old = self:old_folder(from)
  return (self.machine:exists(old) and old or self.folder) .. "/" .. file
end

--- The content of a file as it was before an upgrade from this version.
function Program:text_before(file, from) return self.machine:text(self:path_before(file, from)) end

--- The texts of all files whose settings are carried over, by file name, as they were before an upgrade from this
--- version.
function Program:texts_before(from)
  local texts = {}
  for _, about in ipairs(site.settings[self.kind]) do texts[about.file] = self:text_before(about.file, from) end
  return texts
end

--- The settings of a text of the file `file`, by key: `settings(text, "conf/server.xml"):get("haState")`.
function Program:settings(text, file)
  for _, about in ipairs(site.settings[self.kind]) do
    if about.file == file then return settings_file.read(about, text, file .. " of " .. self.name) end
  end
  error(("hotdb.site.settings has no file %s of the %s"):format(file, self.title), 0)
end

--- The ports that the configuration sets, by their names in `site.ports`: {service = 3323, manager = 3325, ...}.
function Program:ports()
  local ports, files = {}, {}
  for name, place in pairs(self.about.ports) do
    local file, key = place[1], place[2]
    files[file] = files[file] or self:settings(self:text(file), file)
    local value = files[file]:get(key) or ""
    ports[name] = value == "" and site.ports[name] or tonumber(value)
      or error(("%s in %s of %s is %q; set it to a port number"):format(key, file, self.name, value), 0)
  end
  return ports
end

--- The manager port of a compute node, as `hotdb.lib.manager`. `port`: where the configuration may be moved away
--- already.
function Program:manager(port)
  self.open_manager = self.open_manager or manager.open(self.machine, port or self:ports().manager)
  return self.open_manager
end

local function is_inside(path, folder) return path == folder or path:sub(1, #folder + 1) == folder .. "/" end

-- Linux before 4.2 shows no more of a command line, so a long class path hides the class after it.
local LONGEST_COMMAND = 4095

-- Whether the command line is that of a program: by its class, else by its jar or a path in its folder.
local function names_program(about, command)
  if about.process then
    -- A class may have its package in front: org.example.HotdbStartup.
    if (" " .. command .. " "):find("[ .]" .. about.process .. " ") then return true end
    if #command < LONGEST_COMMAND then return false end
  end
  local name = "[ /:]" .. about.folder:gsub("%p", "%%%0"):gsub("%%[-_]", "[-_]")
  local arguments = command:match("^%S*java( .*)") or ""
  return (arguments:find(name .. "/") or arguments:find(name .. "%.jar") or arguments:find(name .. "%-%d%S*%.jar"))
    ~= nil
end

-- A program keeps its working folder when that is renamed.
local function is_of(self, process)
  if names_program(self.about, process.command) then return true end
  if self.about.process then return false end
  -- Another program may have been started from this folder.
  for _, about in pairs(site.programs) do
    if names_program(about, process.command) then return false end
  end
  local folder = process.folder:gsub(" %(deleted%)$", "")
  return is_inside(folder, self.folder) or folder:sub(1, #self.folder + 1) == self.folder .. "_"
end

--- The processes of the program: a list of {pid, user, folder, command}.
function Program:processes()
  return ops.list.filter(self.machine:java_programs(), function(process) return is_of(self, process) end)
end

--- The version that answers at the manager port of a compute node; nil and the reason if none does.
function Program:running_version(port)
  local text, failure = ops.try(function() return self:manager(port):version() end, manager.SILENT)
  return text, failure and failure.message
end

--- Whether two versions are the same, with their build dates if both have one.
function M.is_same_version(one, other)
  local a, b = version.parse(one), version.parse(other)
  local dates = not a.build_date or not b.build_date or a.build_date:sub(1, 8) == b.build_date:sub(1, 8)
  return dates and table.concat(a.numbers, ".") == table.concat(b.numbers, ".")
end

--- Whether two versions are surely the same build: without both build dates nobody can tell.
function M.is_same_build(one, other)
  return version.parse(one).build_date ~= nil and version.parse(other).build_date ~= nil
    and M.is_same_version(one, other)
end

--- The sizes of all logs, by file name. `log_errors` takes them.
function Program:log_sizes()
  local sizes = {}
  local folder = self:path("logs")
  if not self.machine:exists(folder) then return sizes end
  for _, file in ipairs(self.machine.ssh:list(folder, { match = "*.log", as_user = self.machine.root })) do
    sizes[file.name] = file.size
  end
  return sizes
end

-- Arguments: the folder, then the names and sizes of the logs.
local ERRORS = [[
[ $# = 1 ] || cd "$1/logs" || exit
shift
while [ $# -gt 0 ]; do
  tail -c 1 "$1" >/dev/null || exit
  tail -c "+$(($2 + 1))" "$1" | grep -aE 'ERROR|FATAL|Exception|^Error:' | tail -n 5
  shift 2
done
echo end]]

--- The output of a shell script that gets the folder, then the name of each log and its size in `since`.
function Program:read_logs(script, since)
  local command = { "sh", "-c", script, "sh", self.folder }
  for name, size in pairs(self:log_sizes()) do
    command[#command + 1] = name
    -- A log that is shorter now was begun anew.
    command[#command + 1] = ("%d"):format(since[name] and since[name] <= size and since[name] or 0)
  end
  return self.machine:read(command).stdout
end

--- What the logs call an error since they had the sizes `since`, as one text; nil: nothing.
function Program:log_errors(since)
  local what = "the search for errors in " .. self:path("logs")
  local lines = output.lines(self.name, what, self:read_logs(ERRORS, since))
  if lines[#lines] ~= "end" then output.unknown(self.name, what, lines[#lines]) end
  return #lines > 1 and table.concat(lines, "\n", 1, #lines - 1) or nil
end

return M
