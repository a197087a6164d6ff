-- The state in which a ready step leaves its subject, in a form that a journal may store.
local native = ...

local states = native.internal("ensure/paths/states")

---@class ensure.Outcome
---@field subject string  an absolute path with links resolved, or a name such as "service shop"
---@field state table<string, string>
---@field is_incomplete boolean?  an equal state does not prove equal content

local outcome = {}

--- The checksum of a private or secret text is left out, because it would allow guessing the text.
---@param path string
---@param state ensure.State|ensure.Wanted
---@param is_sensitive boolean?
---@return ensure.Outcome
function outcome.of_path(path, state, is_sensitive)
  local digest = states.digest(state)
  local is_hidden = state.type == "file"
    and (is_sensitive or digest ~= state.detail:sub(1, 16) or not state.mode:find("[4-7]$"))
  return { subject = path, is_incomplete = is_hidden or nil, state = { type = state.type,
    mode = state.inherits ~= "acl" and state.mode or nil, uid = state.uid, gid = state.gid,
    content = not is_hidden and digest or nil } }
end

return outcome
