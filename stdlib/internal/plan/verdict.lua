-- For `opshost plan` (host/cli/plan/plan.cpp): the errors that make the plan fail. certain.lua has the rules.
local native = ...

local certain = native.internal("plan/certain")
local file_effects = native.internal("file_effects")
local text = native.internal("front/text")

--- The changes that would fail for a missing file. `put` has raised that itself, so that the script can catch it.
---@return string[]
local function missing_files()
  return text.map(native.plan_table().entries, function(change)
    return change.missing_file and not change.unless_so and file_effects.of(change.operation).action ~= "upload"
      and not certain.may_be_created(change.missing_file, change.number)
      and text.join(": ", change.at, change.operation, change.missing_file .. " is missing on this machine")
  end)
end

---@param ending { code: string?, message: string? }  the error that has ended the plan; empty: none
---@return { errors: string[] }
return function(ending)
  if ending.code then return { errors = { certain.is(ending) and ending.message or nil } } end
  return { errors = text.unique(text.append(missing_files(), certain.passed)) }
end
