-- A site with two rooms: the center serves the clients, and the recovery room can take over from it. The conditions
-- work on states from `hotdb.lib.snapshot`, so they can be tested without servers. Each returns a boolean and what it
-- saw.
local M = {}

--- Whether the nodes with these states are in two rooms, and in both of them.
function M.are_both(states)
  local count = { center = 0, recovery = 0 }
  for _, state in ipairs(states) do
    if not state.room then
      if not state.running and state.problem then return false, ("%s: %s"):format(state.name, state.problem) end
      return false, state.name .. " is in no room (haMode in its server.xml); use the upgrade for nodes of its form"
    end
    count[state.room] = count[state.room] + 1
  end
  return count.center > 0 and count.recovery > 0, ("nodes in the center: %d, in the recovery room: %d"):format(
    count.center, count.recovery)
end

--- Whether all nodes of the center run, and clients are served there alone. After a switch of the rooms that is the
--- recovery room, whose nodes may be switched off until then.
function M.has_service_in_center(states)
  local serving
  for _, state in ipairs(states) do
    if state.running and not state.version then return false, ("%s: %s"):format(state.name, state.problem) end
    if not state.running and state.room == "center" then
      return false, state.name .. " is stopped, and it is in the center; start it first"
    end
    if state.status == "ON" and state.room == "recovery" then
      return false, state.name .. " serves, and it is in the recovery room; switch the rooms back first"
    end
    if state.status == "ON" then serving = serving or state.name end
  end
  return serving ~= nil, serving and serving .. " serves" or "no node of the center serves"
end

return M
