-- The later runs that would block the next commands of a stopped run, for `show` and the report.
local native = ...

local command = native.internal("operator/command")
local next_commands = native.internal("operator/next_commands")
local text = native.internal("front/text")

--- Adds --ignore-later-runs to those of `run.commands` that they block.
---@param run history.Run
---@return string[]  those runs, each with a change
return function(run)
  local lines, by_direction = {}, {}
  for _, one in ipairs(not run.is_running and run.commands or {}) do
    local direction = next_commands.direction_of(run, one)
    if one.verb == "resume" then
      by_direction[direction] = by_direction[direction] or text.map(native.internal("journal/other_runs/stored_runs")(
        { id = run.id, path = run.path }, { rolls_back = direction == "rollback" }), function(other)
        return other.blocks and other.text
      end)
      local is_missing = by_direction[direction][1] and not command.has(one, "--ignore-later-runs")
      if is_missing then command.end_with(one, "--ignore-later-runs") end
      text.append(lines, by_direction[direction])
    end
  end
  return text.unique(lines)
end
