-- What the areas postgresql and redis share: each server of a host is read once for all checks.
local list, ops = require "ops.list", require "ops"

local datastores = {}

---@class triage.Datastore
---@field name string  with the port or socket, if that is not the usual one
---@field subjects string[]
---@field is_read boolean
---@field failure string?  why it was not read, or what it answers to clients
---@field next triage.Next?  for a server that refuses clients

---@class triage.DatastoreKind
---@field name string
---@field find fun(host: triage.Host): triage.Listener[], string  one for each server, and why there may be none
---@field read fun(host: triage.Host, listener: triage.Listener): triage.Datastore
---@field refusals string[][]  the failures that clients get too: a Lua pattern, the stage, and the finding's text

---@param kind triage.DatastoreKind
---@param host triage.Host
---@return triage.Datastore[]
local function all_of(kind, host)
  return host:once(kind, function()
    local found = {}
    ops.each((kind.find(host)), function(listener, index) found[index] = kind.read(host, listener) end)
    return found
  end)
end

--- The check that reports the servers that refuse clients, and notes those that were not read.
---@param kind triage.DatastoreKind
---@return fun(host: triage.Host, report: triage.Report)
function datastores.status(kind)
  return function(host, report)
    local all, has_read = all_of(kind, host), false
    if not all[1] then report:unchecked(kind.name, (select(2, kind.find(host)))) end
    for _, server in ipairs(all) do
      local refusal = list.filter(kind.refusals, function(one) return (server.failure or ""):find(one[1]) end)[1]
      has_read = has_read or server.is_read
      if refusal then
        report:problem { stage = refusal[2], cause = refusal[2] == "resource" and "connections" or nil, harms = true,
          text = server.name .. " " .. refusal[3], evidence = { server.failure }, subjects = server.subjects,
          next = server.next }
      elseif server.failure then
        report:unchecked(server.name, server.failure)
      end
    end
    report.is_skipped = not has_read and not report.findings[1]
  end
end

--- A check of each server that was read.
---@param kind triage.DatastoreKind
---@param fn fun(server: any, report: triage.Report, host: triage.Host)
---@return fun(host: triage.Host, report: triage.Report)
function datastores.check(kind, fn)
  return function(host, report)
    local answering = list.filter(all_of(kind, host), function(server) return server.is_read end)
    report.is_skipped = not answering[1]
    for _, server in ipairs(answering) do fn(server, report, host) end
  end
end

return datastores
