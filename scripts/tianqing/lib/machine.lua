-- One machine of a Tianqing site, reached by ssh.
local machine = require "local"
local ops = require "ops"
local service = require "ops.service"
local shared = require "shared.machine"

local M = {}
local Machine = shared.new_class()

--- `host`: a record from the inventory. Returns a machine as `shared.machine` has it, with `address`: as the cluster
--- knows it.
function M.open(host)
  local one = shared.open(Machine, host)
  one.address = host.vars.tianqing_address or host.address
  return one
end

--- The state of a systemd unit ("running", "stopped", "failed", "changing"); nil: there is no such unit.
function Machine:unit(name)
  local status = ops.try(function() return service.status(self.ssh, name) end, { "service.not_found" })
  return status and status.state
end

--- Lets a unit start again after a crash loop.
function Machine:reset_start_limit(name) service.reset_start_limit(self.ssh, name, { as_user = self.root }) end

local function unknown_output(program, text)
  error(("the output of %s has an unknown format: %q"):format(program, text:sub(1, 200)), 0)
end

--- Reads the output of "ss -ltnp": a list of {port, program}, each port once. Raises for any other text, which must not
--- count as "nothing listens".
function M.listeners(text)
  local list, known = {}, {}
  local rows = text:match("^State%s+Recv%-Q[^\n]*\n(.*)$")
  if not rows or not text:find("\n$") then unknown_output("ss", text) end
  for line in rows:gmatch("[^\n]+") do
    local port = tonumber(line:match("^LISTEN%s+%d+%s+%d+%s+%S+:(%d+)%s")) or unknown_output("ss", line)
    if not known[port] then
      list[#list + 1] = { port = port, program = line:match('users:%(%("([^"]+)"') or "unknown" }
      known[port] = true
    end
  end
  table.sort(list, function(one, other) return one.port < other.port end)
  return list
end

--- What listens on TCP ports, in the form of `M.listeners`.
function Machine:listeners() return M.listeners(self:read({ "ss", "-ltnp" }).stdout) end

--- How many containers a list of processes has ("STATE WORDS..."), by their shims. These survive Docker.
function M.containers(text)
  if not text:find("^STAT%s+COMMAND *\n.*\n$") then unknown_output("ps", text) end
  local count = 0
  for line in text:gmatch("[^\n]+") do
    if line:find("^[^Z%s]%S*%s+%S*containerd%-shim") then count = count + 1 end
  end
  return count
end

--- How many containers run, also without Docker. A client of Docker would start it.
function Machine:containers() return M.containers(self:read({ "ps", "-eo", "stat,args", "-ww" }).stdout) end

--- Whether it answers by ssh. Returns a boolean and what was seen.
function Machine:answers()
  local answers, failure = ops.try(function() return self.ssh:alive() end, { "ssh.unreachable" })
  if failure then return false, ("%s cannot be reached: %s"):format(self.name, failure.message) end
  return answers, self.name .. (answers and " answers" or " does not answer")
end

--- Reads the answer of `docker info` for LiveRestoreEnabled.
function M.has_live_restore(text)
  if text ~= "true\n" and text ~= "false\n" then unknown_output("docker info", text) end
  return text == "true\n"
end

--- Whether containers run on when Docker stops. Docker has to run: a client would start it.
function Machine:has_live_restore()
  return M.has_live_restore(self:read({ "docker", "info", "--format", "{{.LiveRestoreEnabled}}" }).stdout)
end

--- How far its clock is from that of this machine, in seconds, how exact that is, and its time zone: "+0800".
function Machine:clock()
  local function own() return tonumber(machine.read({ "date", "+%s.%N" }).stdout) end
  local before = own()
  local seconds, zone = self:read({ "date", "+%s.%N %z" }).stdout:match("^(%S+) (%S+)")
  local after = own()
  return tonumber(seconds) - (before + after) / 2, (after - before) / 2, zone
end

return M
