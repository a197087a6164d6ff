-- The runs of opshost that have changed a host or a cluster. They come from the state directory of this machine.
local list, procedure = require "ops.list", require "ops.procedure"

local runs = {}

local LOOPBACK = { "127.0.0.1", "::1", "localhost" }
-- The runs of these commands have no procedure.
local COMMANDS = { ["shared.hosts"] = "hosts run", repl = "repl", eval = "eval", sql = "sql" }

--- The state directory may have runs of other sites, whose hosts have the same names. So addresses decide.
---@param sent ops.procedure.SentChange
---@param host triage.Host
---@return boolean
local function is_on(sent, host)
  local address, name = host.address:lower(), host.name:lower()
  if sent.is_local or list.contains(LOOPBACK, sent.address) and not sent.host then return host.is_local end
  if list.contains(LOOPBACK, sent.address) then return sent.host == host.name end
  return sent.address == address or address == name and (sent.host or ""):lower() == name
end

---@param all ops.procedure.SentChange[]
---@param matches fun(sent: ops.procedure.SentChange): boolean
---@return triage.Change[]  one for each run
local function changes_of(all, matches)
  local found, is_listed = {}, {}
  for _, sent in ipairs(all) do
    if not is_listed[sent.run] and matches(sent) then
      is_listed[sent.run] = true
      local what = ("opshost %s, by %s"):format(COMMANDS[sent.procedure] or ("run " .. sent.procedure), sent.by)
      found[#found + 1] = { time = sent.time, kind = "run", name = sent.run, verb = "of " .. what,
        text = ("%s: %s (run %s)"):format(what, sent.state, sent.run) }
    end
  end
  return found
end

--- Reads the journals of a period, in seconds.
runs.read = procedure.sent_changes

---@param all ops.procedure.SentChange[]
---@param host triage.Host
---@return triage.Change[]
function runs.on_host(all, host) return changes_of(all, function(sent) return is_on(sent, host) end) end

---@param all ops.procedure.SentChange[]
---@param context string
---@return triage.Change[]
function runs.on_cluster(all, context) return changes_of(all, function(sent) return sent.cluster == context end) end

return runs
