-- The last lines about the blocks that stay in effect because runs of other state directories have entered them.
-- locks/other_runs/foreign_blocks.lua records them.
local native = ...

local command = native.internal("operator/command")
local notes = native.internal("journal/notes")
local text = native.internal("front/text")

---@param run history.Run
---@param ended_as string?
---@return procedure.ForeignBlock[]
local function blocks_of(run, ended_as)
  return text.map(notes.foreign_blocks:values_in(run)[1] or {}, function(one)
    return ended_as == (one.is_of_rollback and "rolled_back" or "done") and one
  end)
end

---@param run history.Run
---@param facts ending.Facts
---@return string[]
return function(run, facts)
  local lines, answers = {}, {}
  for _, one in ipairs(blocks_of(run, facts.ended_as)) do
    local line = ('opshost: "%s" is still in effect: %s has entered it, and has not finished.')
      :format(native.printable(one.block), one.owner)
    if one.is_unreached then
      line = ('opshost: "%s" may still be in effect: %s has entered it, and has not finished. This run has not reached'
        .. " that block. End it by hand; then a new run with --if-locked replace:%s forgets it.")
        :format(native.printable(one.block), one.owner, one.run)
    elseif one.can_take_over then
      table.insert(answers, "replace:" .. one.run)
    else
      line = line .. " End it by hand, because its `leave` needs a value that only that run has."
    end
    table.insert(lines, line)
  end
  if not answers[1] then return lines end
  local options = command.options("--if-locked", text.unique(answers))
  -- The command of a resume would begin no new run.
  local how = run.sessions[2] and " with a new run that has " .. command.options_text(options)
    or ": " .. command.line(command.plus(facts.own, options))
  table.insert(lines, "If that run is over, take its blocks over and end them" .. how)
  return lines
end
