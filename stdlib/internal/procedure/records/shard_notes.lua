-- What a shard tells the coordinator of its fleet beside its result: the marks "for the coordinator: NAME".
local native = ...

local shard_notes = {}

local PREFIX = "for the coordinator: "

--- Call it in a shard.
---@param name "decision"|"hooks"
---@param value any
function shard_notes.add(name, value) native.append("mark", { path = PREFIX .. name, note = value }) end

--- The latest note of a shard.
---@param number integer
---@param name "decision"|"hooks"
---@param of_last_process boolean?  ignores those of its earlier processes
---@return any
function shard_notes.read(number, name, of_last_process)
  local state, note = native.shard_state(number), nil
  for _, record in ipairs(state.records > 0 and native.read_run({ id = state.id, path = state.path }).records or {}) do
    if of_last_process and record.k == "session" then note = nil end
    if record.k == "mark" and record.path == PREFIX .. name then note = record.note end
  end
  return note
end

return shard_notes
