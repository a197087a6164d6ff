-- What a rollback says before it begins, if it would go past a finished step without an undo.
local native = ...

local notes = native.internal("journal/notes")

---@param folder { id: string, path: string }
---@return string  empty: there is no such step
return function(folder)
  local run = native.internal("journal/run").read(folder, 0)
  -- The rollback has a question of its own about these (rollback/irreversible.lua).
  for _, path in ipairs(notes.irreversible:keys_in(run)) do
    if run.step[path] then run.step[path].is_harmless = true end
  end
  local caution = native.internal("operator/open_questions").rollback_caution(run)
  return caution and ("%s, but the rollback undoes the steps before that."):format(caution) or ""
end
