-- The blocks in effect according to a host's records, for ops.procedure.open_blocks.
local native = ...

local connections = native.internal("connections")
local logins = native.internal("ssh/logins")
local text = native.internal("front/text")
local unfinished = native.internal("locks/other_runs/unfinished")

---@param other others.RecordedRun
---@return string
local function advice(other)
  if unfinished.local_folder(other.id) and not other.ending then
    return ("`%s` lists the commands that end it"):format(native.internal("operator/command").plain("show", other.id))
  end
  return not other.ending and unfinished.takeover(other)
    or ("if that run is over, a new one with --if-locked replace:%s ends the block"):format(other.id)
end

---@param handle any
---@return table[]?  OpenBlock of ops.procedure
return function(handle)
  if not connections[handle] then
    text.fail("usage.argument", "open_blocks: expected a host from ssh.connect, got %s", native.describe(handle))
  end
  if not native.internal("locks/other_runs/record_setup").is_on() then return nil end
  local found = {}
  for _, account in ipairs { false, connections[handle].as_user or nil } do
    local runs, failure = unfinished.on_host(handle, "*", account or nil)
    if failure then error(failure, 0) end
    for _, other in ipairs(runs) do
      for _, name in ipairs(other.blocks) do
        local path = unfinished.block_path(name, logins.name_of(handle))
        found[other.id .. " " .. path] = { path = path, run = other.id, time = other.last.time, advice = advice(other),
          procedure = other.last.procedure or "a procedure", by = other.last.user .. " on " .. other.last.machine }
      end
    end
  end
  return text.map(text.keys(found), function(key) return found[key] end)
end
