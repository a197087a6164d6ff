-- Finds the edited sources of a run before a resume begins, and asks about them. ensure/resume/recheck.lua decides
-- about each step when the resume reaches it.
local native = ...

local edits = native.internal("inputs/edits")
local old_content = native.internal("inputs/old_content")
local run = native.internal("process/run")
local source_history = native.internal("inputs/source_history")
local sources = native.internal("inputs/sources")
local text = native.internal("front/text")

local edited_sources = {}

---@param use inputs.Outdated
---@return inputs.OldStep
local function as_step(use) return { path = use.path, host = use.host, source = use.file, group = use.group } end

--- Raises unless the operator accepts the edits. Sets edits.outdated and edits.rewritten, and writes nothing.
---@param records inputs.Use[]  all of the run
---@return inputs.Use[]  the records that spare the next resume this question
function edited_sources.check(records)
  local accepted, is_read = {}, {}
  for _, record in ipairs(records) do
    record.file = sources.here(record.file)
    local may_read = not run.fetched or run.fetched.is_in_checkout(record.file)
    local file = may_read and not is_read[record.file] and sources.read(record.file)
    is_read[record.file] = true
    if file then sources.latest[record.file] = { sha256 = file.sha256, modified = file.modified } end
    local differs = source_history.other_version(record) ~= nil
    sources.may_differ = sources.may_differ or differs
    if not record.path and not record.group then accepted[record.file] = not differs end
  end
  local outdated = {}
  if sources.may_differ then outdated, edits.rewritten = source_history.outdated() end
  local unconfirmed = text.map(outdated, function(use)
    if not use.group then edits.outdated[use.path] = use end
    return not accepted[use.file] and use
  end)
  local refusal = unconfirmed[1] and not edits.are_accepted
    and old_content.ask(text.map(unconfirmed, as_step), native.ask_yes_or_no)
  if refusal then error(refusal, 0) end
  return text.map(unconfirmed, function(use)
    if accepted[use.file] then return nil end
    accepted[use.file] = true
    return { file = use.file, version = use.present }
  end)
end

--- The finished steps that have used another version of their source.
---@return inputs.OldStep[]
function edited_sources.old_steps() return text.map(sources.may_differ and source_history.outdated() or {}, as_step) end

return edited_sources
