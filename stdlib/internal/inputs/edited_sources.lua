-- What a resume does about edited sources: it asks before it begins, and names the steps with old content at its end.
local native = ...

local run = native.internal("procedure/run")
local source_history = native.internal("inputs/source_history")
local sources = native.internal("inputs/sources")
local text = native.internal("front/text")

local edited_sources = {}

local MOST_LISTED = 20
--- host/cli/run/failure_report.cpp reads this fact for --json.
local OLD_CONTENT = "steps with old content"

---@param outdated inputs.Outdated[]
---@param most number  steps for each file
---@param remark fun(use: inputs.Outdated): string?
---@return string
local function listing(outdated, most, remark)
  local by_file, lines = {}, {}
  for _, use in ipairs(outdated) do
    by_file[use.file] = by_file[use.file] or {}
    local host = use.host and not use.path:find(use.host, 1, true) and "on " .. use.host
    table.insert(by_file[use.file], "    " .. native.printable(text.join(" ", use.path, host,
      use.group and "(if it uses the rendered text)" or remark(use))))
  end
  for _, file in ipairs(text.keys(by_file)) do
    lines[#lines + 1] = "  " .. native.printable(file)
    text.append(lines, by_file[file], most)
    if #by_file[file] > most then lines[#lines + 1] = ("    and %d more"):format(#by_file[file] - most) end
  end
  return table.concat(lines, "\n")
end

---@param outdated inputs.Outdated[]
local function confirm(outdated)
  local message = "These sources were edited after finished steps had used them:\n"
    .. listing(outdated, MOST_LISTED, function(use)
      if not use.can_repeat then return "(would keep the old content)" end
      return use.has_later_changes and "(would run again, unless its target has changed since)" or "(would run again)"
    end)
  local answer = native.ask_yes_or_no(message .. "\nResume with the edited sources?")
  if answer == nil then
    error(native.new_error("answer.needed", message
      .. "\nThere is no terminal to confirm this; restore the sources, or resume with --edited"), 0)
  end
  if not answer then error(native.new_error("procedure.refused", "not resumed with edited sources"), 0) end
end

--- Raises unless the operator accepts the edits. Sets run.outdated, and writes nothing.
---@param records inputs.Use[]  all of the run
---@param is_accepted boolean?
---@return inputs.Use[]  the records that spare the next resume this question
function edited_sources.check(records, is_accepted)
  local accepted, is_read = {}, {}
  for _, record in ipairs(records) do
    local file = not is_read[record.file] and sources.read(record.file)
    is_read[record.file] = true
    if file then sources.latest[record.file] = { sha256 = file.sha256, modified = file.modified } end
    local differs = source_history.other_version(record) ~= nil
    sources.may_differ = sources.may_differ or differs
    if not record.path and not record.group then accepted[record.file] = not differs end
  end
  local unconfirmed = text.map(sources.may_differ and source_history.outdated() or {}, function(use)
    if not use.group then run.outdated[use.path] = use end
    return not accepted[use.file] and use
  end)
  if unconfirmed[1] and not is_accepted then confirm(unconfirmed) end
  return text.map(unconfirmed, function(use)
    if accepted[use.file] then return nil end
    accepted[use.file] = true
    return { file = use.file, version = use.present }
  end)
end

--- Names the steps that keep old content.
function edited_sources.report()
  for _, path in ipairs(text.keys(run.outdated)) do
    local use = run.outdated[path]
    if use.can_repeat and use.readers[1] then
      native.warn(('the step "%s" has the new content, but these finished steps after it were not repeated. If they use'
        .. " its file, start a new run: %s"):format(path, table.concat(use.readers, ", ")))
    end
  end
  local outdated = sources.may_differ and source_history.outdated() or {}
  if not outdated[1] and not native.recorded("fact", OLD_CONTENT) then return end
  native.record_value("fact", { path = OLD_CONTENT }, text.map(outdated, function(use)
    return { path = use.path, host = use.host, source = use.file }
  end), true)
  if not outdated[1] then return end
  native.warn("these steps keep the old content of edited sources; a new run will update them:\n"
    .. listing(outdated, math.huge, function(use)
      return use.can_repeat and (run.outdated[use.path] or use).can_repeat and "(unless a resume repeats it)" or nil
    end))
end

return edited_sources
