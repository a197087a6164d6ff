-- Fault recovery guide 4.1 and 4.2, for control and business databases: start every copy of the data read-only, decide
-- the roles, restore the redundancy. The two procedures have the steps of their servers, and choose the primary.
local replication = require "ark.steps.replication"
local server_text = require "shared.lib.server.text"

local M = {}

---@class ark.PairMember
---@field name string
---@field role "RW"|"RO"|nil  nil: it does not answer, or lacks its data
---@field start fun()  steps that start it with the data that it has
---@field fence fun(is_started: boolean?)  a step that keeps it from being a second primary
---@field server fun(): any  see ark.lib.recovery.database_server
---@field failure string?  why its start has failed
---@field is_started boolean?
---@field replicates boolean?

---@class ark.Pair
---@field own ark.PairMember  on the host that the procedure is for
---@field other ark.PairMember
---@field names string[]  of both, for messages
---@field starts ark.PairMember[]  those that are down and have their data, while there is no primary
---@field is_switched? fun(): boolean  waits for an automatic switch
---@field decide_roles fun()
---@field bring_back fun()  steps that start its own server, or have it rebuilt
---@field primary ark.PairMember?
---@field is_back boolean?
---@field is_fenced boolean?

---@param ctx any
---@param pair ark.Pair
function M.fail_two_writers(ctx, pair)
  ctx:fail(("%s and %s are both writable, and their data diverges. Find out which one the clients use, make the "
    .. "other read-only (SET GLOBAL read_only = 1), and run this again"):format(unpack(pair.names)))
end

-- Errors after which a server counts as not started.
local NOT_STARTED = { "procedure.goal", "procedure.failed", "docker.*", "ssh.*", "mysql.*" }

--- Gives the clients a primary.
---@param ctx any
---@param pair ark.Pair
function M.serve(ctx, pair)
  if pair.own.role == "RW" and pair.other.role == "RW" then M.fail_two_writers(ctx, pair) end
  if pair.is_switched and pair.is_switched() then return end
  -- A replica that is promoted beside a stopped primary lacks that primary's last writes, and later overwrites them.
  for _, member in ipairs(pair.starts) do
    local _, failure = ctx:try("read " .. member.name, member.start, NOT_STARTED)
    -- Outside of the `try`: two primaries end the recovery.
    if not failure then ctx:group("read-only " .. member.name, function() member.fence(true) end) end
    member.role, member.is_started = not failure and "RO" or nil, not failure
    member.failure = failure and server_text.message(failure.message)
    if failure then ctx:log(("%s did not start: %s"):format(member.name, failure.message)) end
  end
  pair.decide_roles()
end

--- Brings its own server back, once. Unless that is the primary, it stays read-only.
---@param ctx any
---@param pair ark.Pair
---@param fences boolean
function M.bring_back(ctx, pair, fences)
  -- A plan has not started it, and would list its start twice.
  if pair.own.is_started and ctx.planning then return end
  if not pair.is_back then pair.bring_back() end
  if fences and not pair.is_fenced and pair.primary ~= pair.own then pair.own.fence() end
  pair.is_back, pair.is_fenced = true, pair.is_fenced or fences
end

--- Makes a member replicate from its partner, once. `on_delay`: see ark.steps.replication.
---@param ctx any
---@param pair ark.Pair
---@param member ark.PairMember
---@param on_delay function?
function M.replicate(ctx, pair, member, on_delay)
  if member.replicates then return end
  member.replicates = true
  local partner = member == pair.other and pair.own or pair.other.role and pair.other
  replication.restore(ctx, member.server(), partner and partner.server(), on_delay)
end

--- Restores the redundancy: each server replicates from the other.
---@param ctx any
---@param pair ark.Pair
function M.complete(ctx, pair)
  M.bring_back(ctx, pair, true)
  M.replicate(ctx, pair, pair.own)
  if pair.other.role then M.replicate(ctx, pair, pair.other) end
end

return M
