-- Injects the fault of one point of a failure test into the replies of a site.
local native = ...

local answers = native.internal("test/site/answers")
local declared_in = native.internal("test/seam/declared")
local replies = native.internal("test/site/replies")
local stubs = native.internal("test/site/stubs")

---@alias test.FaultKind "error"|"lost_reply"|"unreachable"|"pause"

---@class test.Fault
---@field point test.FailurePoint
---@field occurrences integer
---@field call test.Call? the change, once the fault is injected
---@field server test.Server? of that change
---@field server_name string?
---@field is_down boolean?
---@field has_hit_resume boolean? a resume or rollback has called the unreachable server
local Fault = {}
Fault.__index = Fault

--- By module. The others, such as keepalived and ops.service, work through ssh.
local CODES = {
  docker = { error = "docker.server", lost_reply = "docker.connection_lost", unreachable = "docker.unreachable" },
  http = { error = "http.status", lost_reply = "http.connection_lost", unreachable = "http.unreachable" },
  k8s = { error = "k8s.server", lost_reply = "k8s.connection_lost", unreachable = "k8s.unreachable" },
  ["local"] = { error = "local.system", lost_reply = "local.timeout", unreachable = "local.unreachable" },
  mysql = { error = "mysql.statement", lost_reply = "mysql.lost", unreachable = "mysql.unreachable" },
  ssh = { error = "ssh.channel", lost_reply = "ssh.lost", unreachable = "ssh.unreachable" },
  zk = { error = "zk.server", lost_reply = "zk.connection_lost", unreachable = "zk.unreachable" },
}
CODES["ops.container"] = CODES.docker
local MESSAGES = { error = "the failure test has injected an error",
  lost_reply = "the failure test has dropped the reply",
  unreachable = "the failure test has made this server unreachable" }
--- These return false for a server that is down.
local PROBES = { alive = true, answers = true, port_answers = true }

---@param point test.FailurePoint
---@return test.Fault
function Fault.new(point) return setmetatable({ point = point, occurrences = 0 }, Fault) end

--- Finds a change again in another pass, whatever the order of parallel steps is. nil: the call is no change.
---@param call test.Call
---@return string?
function Fault.identity(call) return call.change and call.part .. "\n" .. call.on .. "\n" .. call.call or nil end

--- True during the run that gets the fault.
---@param site test.Site
---@return boolean
function Fault:is_due(site) return #site.history + 1 == self.point.position end

---@param call test.Call
---@param kind test.FaultKind
---@return test.Reply
local function error_reply(call, kind)
  return { error = { code = (CODES[call.module] or CODES.ssh)[kind], message = MESSAGES[kind],
    retryable = kind == "unreachable", maybe_applied = kind == "lost_reply" or nil } }
end

---@param site test.Site
---@param call test.Call
---@return test.Reply?
function Fault:reply_while_down(site, call)
  if not declared_in(call.module)[call.call].waits or not site.servers:needs(call, self.server) then return nil end
  self.has_hit_resume = self.has_hit_resume or site.resumes
  if call.change then replies.note_change(site, call, false) end
  return PROBES[stubs.method(call)] and { result = false } or error_reply(call, "unreachable")
end

---@param site test.Site
---@param call test.Call
---@param undisturbed fun(site: test.Site, call: test.Call): test.Reply applies the change
---@return test.Reply? nil: the fault does not affect this call
function Fault:reply(site, call, undisturbed)
  if self.is_down then return self:reply_while_down(site, call) end
  if not self:is_due(site) or Fault.identity(call) ~= self.point.change then return nil end
  self.occurrences = self.occurrences + 1
  if self.occurrences ~= self.point.occurrence then return nil end
  local kind = self.point.kind
  self.call, self.server, self.is_down = call, site.servers:of(call), kind == "unreachable"
  self.server_name = self.server and site.servers:name_of(self.server)
  if kind == "error" or kind == "unreachable" then
    replies.note_change(site, call, false)
    return kind == "error" and answers.failed_result(call, MESSAGES.error) or error_reply(call, kind)
  end
  local reply = undisturbed(site, call)
  if kind == "lost_reply" then return error_reply(call, kind) end
  -- A copy, because the site gives the reply of a job again in a resume.
  local pausing = { pauses = true }
  for name, value in pairs(reply) do pausing[name] = value end
  return pausing
end

function Fault:reconnect() self.is_down, self.has_hit_resume = false, false end

--- The result of site:fault.
---@return table?
function Fault:describe()
  return self.call and { kind = self.point.kind, step = self.call.part,
    host = self.server and self.server.is_host and self.server_name }
end

--- A last line for the message of a failed point.
---@return string
function Fault:hint()
  return self.has_hit_resume and ("\n%s is still unreachable. Call site:reconnect() first, or pass skip_host or "
    .. "skip_step."):format(self.server_name) or ""
end

return Fault
