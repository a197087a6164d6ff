-- A check is repeated after the script has gone on. It has to see its variables as they were at its place, and must not
-- fill a list a second time. If it now finds another name, such as that of the leader, the script has used the old one.
local native = ...

local notes = native.internal("journal/notes")
local script_state = native.internal("journal/script_state")
local source_text = native.internal("journal/source_text")
local text = native.internal("front/text")
local variables = native.internal("engine/replay/variables")

local MOST_VALUES = 20000

--- Restores the variables of a recorded check. Call it when the script passes the check.
---@param path string  under which its variables are stored
---@param options { done: function, roots: { done: function }? }
---@param ask fun(): boolean, any
---@param has_run boolean?  this process has just made the check, so its variables are set
---@return fun(): boolean, any  for each poll of the new check
return function(path, options, ask, has_run)
  local fn = (options.roots or options).done
  local is_watched = not native.internal("engine/plans/planned").lists_changes() and source_text.is_of_site(fn)
  local own_view = is_watched and script_state.take_within({ fn }, 0, function(other) return other == fn end)
  if not has_run then variables.restore(path, options) end
  if not own_view then return ask end
  own_view.tables = {}
  local restored = script_state.writes(own_view)
  local sets_variables = notes.variables(path):read() ~= nil
  --- What the earlier polls have written, such as the time since which a server is quiet.
  local of_polls = {}
  return function()
    local later = script_state.writes(own_view)
    script_state.restore(own_view)
    local before = sets_variables and script_state.take_within({ fn }, MOST_VALUES, source_text.is_of_site)
    for _, write in ipairs(of_polls) do script_state.set(write.holder, write.key, write.new) end
    local ok, holds, seen = native.pcall(ask)
    of_polls = script_state.writes(before or own_view)
    for _, write in ipairs(of_polls) do
      local used = (text.find(restored, write.key, "key") or { new = write.old }).new
      if ok and holds and type(used) == "string" and type(write.key) == "string" and write.new ~= used then
        holds, seen = false, ("it now gives `%s` another value"):format(write.key)
      end
      script_state.set(write.holder, write.key, write.old)
    end
    for _, write in ipairs(later) do script_state.set(write.holder, write.key, write.new) end
    if not ok then error(holds, 0) end
    return holds, seen
  end
end
