-- A check is repeated after the script has gone on. It has to see its variables as they were at its place, and must not
-- fill a list a second time. If it now finds another name, such as that of the leader, the script has used the old one.
local native = ...

local script_state = native.internal("procedure/records/script_state")
local source_text = native.internal("procedure/records/source_text")
local variables = native.internal("procedure/past/variables")

local MOST_VALUES = 20000

--- Call it when the script passes the check.
---@param path string  under which its variables are stored
---@param fn function  of the script
---@param ask fun(): boolean, any
---@return fun(): boolean, any
return function(path, fn, ask)
  if native.is_plan() or not source_text.is_of_site(fn) then return ask end
  local at_its_place = script_state.take_within({ fn }, 0, function(other) return other == fn end)
  local sets_variables = native.recorded("mark", variables.mark_path(path)) ~= nil
  at_its_place.tables = {}
  return function()
    local later = script_state.writes(at_its_place)
    script_state.restore(at_its_place)
    local before = sets_variables and script_state.take_within({ fn }, MOST_VALUES, source_text.is_of_site)
    local ok, holds, seen = native.pcall(ask)
    for _, write in ipairs(before and script_state.writes(before) or {}) do
      if ok and holds and type(write.old) == "string" and type(write.key) == "string" then
        holds, seen = false, ("it now gives `%s` another value"):format(write.key)
      end
      script_state.set(write.holder, write.key, write.old)
    end
    for _, write in ipairs(later) do script_state.set(write.holder, write.key, write.new) end
    if not ok then error(holds, 0) end
    return holds, seen
  end
end
