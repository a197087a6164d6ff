-- One run of a case: its files in a folder, its journal beside them, and opshost on both.
local data = require "data"
local http = require "http"
local machine = require "local"
local ops = require "ops"

local world = {}
world.__index = world

-- In memory where there is room: a killed process loses nothing it has written, and thousands of runs sync less slowly.
local PARENT = machine.exists "/dev/shm" and "/dev/shm" or nil
local root, last = nil, 0

--- Calls fn(root) with a web server for the folders of all worlds, which are in `root`.
function world.serving(program, fn)
  root = machine.temp { parent = PARENT }
  local port_file = root .. "/port"
  local results = ops.group(function(group)
    group:spawn(function() machine.read({ "python3", program, root, port_file }, { timeout = "30m" }) end)
    group:spawn(function()
      ops.wait_until(function() return machine.exists(port_file) ~= nil, "no port yet" end, { every = "20ms" })
      world.address = "http://127.0.0.1:" .. machine.read_file(port_file)
      local ok, failure = pcall(fn, root)
      http.post(world.address .. "/quit", { proxy = "none" })
      if not ok then error(failure, 0) end
    end)
  end, { on_error = "collect" })
  machine.delete(root, { recursive = true })
  if not results[2].ok then error(results[2].error, 0) end
end

local own
--- The opshost that runs this.
function world.binary()
  if not own then
    local pid = machine.read_file("/proc/self/stat"):match("^%d+")
    own = machine.read({ "readlink", "/proc/" .. pid .. "/exe" }).stdout:gsub("\n", "")
  end
  return own
end

--- With the case's files as they are before the run, and none of its gates. `write` makes those beside them, name ->
--- text, of where these are: { folder =, web = the address at which a server has them }.
function world.new(case, write)
  last = last + 1
  local name = tostring(last)
  local self = setmetatable({ case = case, folder = root .. "/" .. name }, world)
  machine.mkdir(self.folder)
  machine.mkdir(self.folder .. "/work")
  local place = { folder = self.folder .. "/work/", web = world.address .. "/" .. name .. "/work/" }
  for file, text in pairs(write(place)) do
    machine.write_file(self.folder .. "/" .. file, text, { parents = true })
  end
  for file, content in pairs(case.files) do self:write(file, content) end
  return self
end

function world:delete()
  machine.delete(self.folder, { recursive = true })
end

function world:write(file, text) machine.write_file(self.folder .. "/work/" .. file, text) end
--- Makes what the gate looks for: the fault is repaired.
function world:open(gate) self:write(gate, "") end

--- Runs opshost with these words; `env` beside the test's own.
function world:opshost(words, env)
  local all = { OPSHOST_STATE = self.folder .. "/state", PROPERTY_ZK = self.case.zk,
    PROPERTY_LOCKS = "/property" .. self.folder .. "/" }
  -- Only what begins a run names the site's folder: a resume has to find it through the journal.
  if words[1] ~= "resume" and not words.of_run then words = { words[1], "--scripts", "../site", unpack(words, 2) } end
  for name, value in pairs(env or {}) do all[name] = value end
  local result = machine.read({ world.binary(), unpack(words) },
    { env = all, cwd = self.folder .. "/work", accept = "any", timeout = "2m" })
  self.last = result
  return result
end

-- A command goes on where opshost was killed; it works in this folder.
local SOMEONE_WORKS = 'for folder in /proc/[0-9]*/cwd; do [ "$folder" -ef "$1" ] && exit 0; done; exit 1'

--- Waits for what a killed opshost left running.
function world:wait_for_the_rest()
  local words = { "sh", "-c", SOMEONE_WORKS, "sh", self.folder .. "/work" }
  ops.wait_until(function() return machine.read(words, { accept = "any" }).exit_code == 1, "a command runs" end,
    { every = "10ms" })
end

--- name -> text of the case's files; another file that is there, too, but for the gates.
function world:files()
  local files = {}
  for _, file in ipairs(machine.list(self.folder .. "/work")) do
    if not file.name:find("^ok%d$") then files[file.name] = machine.read_file(file.path) end
  end
  return files
end

--- True if a file of the journals has this text.
function world:has_recorded(text)
  if not self:has("state") then return false end
  return machine.read({ "grep", "-rqF", text, self.folder .. "/state" }, { accept = { 0, 1 } }).exit_code == 0
end

function world:has(name) return machine.exists(self.folder .. "/" .. name) ~= nil end
--- As if no run had been.
function world:forget() machine.delete(self.folder .. "/state", { recursive = true }) end

--- The run's records; none where it never began.
function world:records()
  local records = {}
  if not machine.exists(self.folder .. "/state/runs") then return records end
  for _, run in ipairs(machine.list(self.folder .. "/state/runs")) do
    for line in machine.read_file(run.path .. "/journal.jsonl"):gmatch("([^\n]+)\n") do
      records[#records + 1] = data.from_json(line)
    end
  end
  return records
end

return world
