-- The end of `opshost abandon`: colleagues must not be stopped by a run that is over.
local native = ...

---@param folder history.Folder
return function(folder)
  local given_up = native.internal("locks/other_runs/given_up")
  local history = native.internal("journal/run").read(folder, 0)
  local records = native.internal("locks/other_runs/host_record").of_journal(history)
  given_up.end_records(native.internal("front/text").append(records, given_up.replaced_records(history)), folder.id)
end
