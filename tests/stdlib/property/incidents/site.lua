-- The directory of one incident. Only shell lines change it, so their transcript reproduces the incident.
--
--   hosts/HOST/     the files of a host          backups/hosts/HOST/STEP/   the backups of a ready step
--   flags/HOST/     dead, unhealthy, and the maintenance flags
--   effects         the log of transport.sh for the latest command
local data = require "data"
local machine = require "local"
local model = require "stdlib.property.incidents.model"
local source = require "stdlib.property.incidents.source"
local t = require "testing"
local world = require "stdlib.property.world"

local site = {}
site.__index = site

local ENVIRONMENT = 'export SITE="$PWD" PATH="$PWD/bin:$PATH" OPSHOST_STATE="$PWD/state" NEW_VALUE=' .. model.PASSWORD

local function set_up(case)
  local here = machine.read({ "realpath", t.path "stdlib/property/incidents" }).stdout:gsub("\n", "")
  local directories, files = { "bin", "backups" }, {}
  for _, host in ipairs(model.all_hosts(case)) do
    directories[#directories + 1] = ("hosts/%s flags/%s"):format(host, host)
  end
  for path, content in pairs(model.first_files(case)) do
    if content == model.DIRECTORY then
      directories[#directories + 1] = "hosts/" .. path
    elseif content:find("^%-> ") then
      files[#files + 1] = ("ln -s %s hosts/%s"):format(content:sub(4), path)
    else
      files[#files + 1] = ("printf '%s' >hosts/%s"):format(model.escaped(content), path)
    end
  end
  table.sort(files)
  return ("umask 022; mkdir -p %s\n%s\n"):format(table.concat(directories, " "), table.concat(files, "; "))
    .. ("ln -s '%s' bin/opshost; ln -s '%s/transport.sh' bin/sh; cp '%s/parts.lua' .")
      :format(world.binary(), here, here)
end

function site.new(case)
  local folder = machine.temp { parent = machine.exists "/dev/shm" and "/dev/shm" or nil }
  local self = setmetatable({ folder = folder, work = folder .. "/work",
    transcript = { 'cd "$(mktemp -d)" || exit', ENVIRONMENT } }, site)
  machine.mkdir(self.work)
  self:shell(set_up(case))
  local procedure, hooks = source.procedure(case)
  self:write("deploy.lua", procedure)
  if hooks then self:write("site.lua", hooks) end
  self:write_template(1)
  return self
end

site.delete = world.delete

function site:note(line) table.insert(self.transcript, line) end

function site:shell(line)
  self:note(line)
  machine.run({ "sh", "-ec", line }, { cwd = self.work })
end

function site:write(path, text)
  self:note(("cat >%s <<'END'\n%sEND"):format(path, text))
  machine.write_file(self.work .. "/" .. path, text)
end

function site:write_template(version) self:write("conf.j2", ("template %d for {{ step }}\n"):format(version)) end

function site:has_flag(host, name) return machine.exists(("%s/flags/%s/%s"):format(self.work, host, name)) ~= nil end

function site:has_saved(content)
  for _, file in ipairs(machine.list(self.work .. "/backups", { recursive = true })) do
    if file.type == "file" and machine.read_file(file.path) == content then return true end
  end
  return false
end

--- The files of all hosts, in the form of the model.
function site:files()
  local files, top = {}, self.work .. "/hosts"
  for _, file in ipairs(machine.list(top, { recursive = true })) do
    local path = file.path:sub(#top + 2)
    files[path] = path:find("/") and (file.type == "directory" and model.DIRECTORY
      or file.type == "file" and machine.read_file(file.path) or "-> " .. file.target)
  end
  return files
end

local function read_calls(self)
  local calls = {}
  for line in machine.read_file(self.work .. "/effects"):gmatch("[^\n]+") do
    local host, id, verb, applied, fault, flags = line:match("^(%w+) (%S+) (%l+) (%l+) (%S+) (.*)$")
    assert(host, "transport.sh does not understand a command: " .. line)
    calls[#calls + 1] = { host = host, id = id, verb = verb, applied = applied == "yes", flags = flags,
      fault = fault ~= "none" and fault or nil }
  end
  return calls
end

--- Runs a command line of opshost. `exit_code` of the result is nil after a kill; `report` is the JSON output.
function site:opshost(line, fault)
  local prefix = ": >effects; " .. (fault and "FAULT='" .. fault .. "' " or "")
  local ended = machine.run({ "sh", "-c", ENVIRONMENT .. "; " .. prefix .. "exec " .. line },
    { cwd = self.work, env = { run = self.run or "" }, accept = "any" })
  if ended.signal or ended.exit_code > 128 then world.wait_for_the_rest(self) end
  local json = line:find("--json", 1, true) and ended.stdout:match("^[{[].*")
  local result = { line = line, exit_code = ended.exit_code, calls = read_calls(self),
    report = json and data.from_json(json) or {}, text = (json and "" or ended.stdout) .. ended.stderr }
  result.code = type(result.report.error) == "table" and result.report.error.code or nil
  self:note(("%s%s </dev/null  # %s %s"):format(prefix, self.run and line:gsub(self.run:gsub("%p", "%%%0"), "$run")
    or line, ended.exit_code or ended.signal, result.code or ""))
  local sent = {}
  for _, call in ipairs(result.calls) do
    if call.verb ~= "read" or call.fault then
      sent[#sent + 1] = table.concat({ call.host, call.verb, call.id, call.fault }, " ")
    end
  end
  for i = 1, #sent, 6 do self:note("#   " .. table.concat(sent, ", ", i, math.min(i + 5, #sent))) end
  if result.text ~= "" then self.last_output = result.text end
  return result
end

--- Sets $run to the latest run.
function site:follow_latest_run()
  local runs = machine.list(self.work .. "/state/runs")
  self.run = runs[#runs].name
  self:note('export run="$(ls state/runs | tail -n 1)"')
end

return site
