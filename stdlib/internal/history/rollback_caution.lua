-- What a rollback says before it begins, if it would go past a finished step without an undo.
local native = ...

---@param folder { id: string, path: string }
---@return string  empty: there is no such step
return function(folder)
  local run = native.internal("history/run").read(folder)
  for _, mark in ipairs(run:records_of("mark")) do
    -- The rollback has a question of its own (procedure/rollback/irreversible.lua).
    local step = run.step[mark.path:match("^irreversible: (.*)") or false]
    if step then step.is_harmless = true end
  end
  local caution = native.internal("history/open_questions").rollback_caution(run)
  return caution and ("%s, but the rollback undoes the steps before that."):format(caution) or ""
end
