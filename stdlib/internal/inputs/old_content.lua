-- Finished steps whose inputs have changed since. A resume asks before it continues with them, and names at its end
-- those that keep the old content.
local native = ...

local Turns = native.internal("turns")
local edits = native.internal("inputs/edits")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local points = native.internal("process/points")
local text = native.internal("front/text")

---@class inputs.OldStep
---@field path string
---@field host string?
---@field source string?  the edited file; nil: the step wants another state for any other reason
---@field group string?  the step may not use the source

local old_content = {}

local MOST_LISTED = 20
local OTHER_INPUTS = "a value of the script, of its settings or of its environment"

---@type ensure.Ready[]
local outdated = {}
--- The first ones of them are accepted.
local accepted_count = 0
local turns = Turns.new()

---@param steps inputs.OldStep[]
---@param most number  for each source
---@return string
local function listing(steps, most)
  local by_source, lines = {}, {}
  for _, step in ipairs(steps) do
    local source, host = step.source or OTHER_INPUTS, step.host and not step.path:find(step.host, 1, true)
    by_source[source] = text.append(by_source[source] or {}, { "    " .. native.printable(text.join(" ", step.path,
      host and "on " .. step.host, step.group and "(if it uses the rendered text)")) })
  end
  for _, source in ipairs(text.keys(by_source)) do
    lines[#lines + 1] = "  " .. native.printable(source)
    text.append(lines, by_source[source], most)
    if #by_source[source] > most then lines[#lines + 1] = ("    and %d more"):format(#by_source[source] - most) end
  end
  return table.concat(lines, "\n")
end

--- Returns the error that ends the resume; nil: the operator has accepted the edits.
---@param steps inputs.OldStep[]
---@param ask (fun(question: string): boolean?)?  see edits.confirm
---@return table?
function old_content.ask(steps, ask)
  local message = "These inputs have changed after finished steps had used them:\n" .. listing(steps, MOST_LISTED)
    .. "\nA resume applies your edit only where the step's handler is unfinished. The other steps need a new run."
  return edits.confirm(message, ask)
end

---@param ready ensure.Ready
---@return inputs.OldStep
local function entry_of(ready) return { path = ready.step.path, host = ready.target.name } end

---@param ready ensure.Ready
---@return notes.Entry
local function acceptance(ready) return notes.accepted_edit(ready.outdated_by, ready.step.path) end

--- Notes a finished step that wants another state now. The question waits until a step is to begin, so that it can name
--- all such steps before that one.
---@param ready ensure.Ready
---@param is_repeated boolean
function old_content.add(ready, is_repeated)
  ready.outdated_by = ready.wanted_now()
  table.insert(outdated, ready)
  -- A step after a fan-out may use its results, which the resume itself has just completed.
  if native.internal("engine/step").has_begun and not ready.frame.item and not is_repeated then
    acceptance(ready):set()
  end
  if edits.are_accepted then old_content.confirm() end
end

--- Ends the whole run, unless the operator accepts the edits. An error would count as the failure of one item.
function old_content.confirm()
  if accepted_count == #outdated then return end
  local what = "the answer about edited inputs"
  turns:await("", what)
  local new = text.map(table.move(outdated, accepted_count + 1, #outdated, 1, {}), function(ready)
    return not acceptance(ready):read() and ready
  end)
  if new[1] and not edits.are_accepted and not run.aborted then
    local _, failure = native.pcall(turns.take, turns, "", what, old_content.ask, text.map(new, entry_of))
    if native.is_stop(failure) then error(failure, 0) end
    if failure then run.refuse("the inputs of the run have changed", failure) end
  end
  if new[1] and run.aborted then error(run.aborted, 0) end
  for i = accepted_count + 1, #outdated do acceptance(outdated[i]):set() end
  accepted_count = #outdated
end

--- True if the step was finished with other inputs, and has not run since.
---@param ready ensure.Ready
---@return boolean
local function keeps_old(ready)
  return native.step_state(ready.step.path).finished and ready.wanted_before() ~= ready.outdated_by
end

--- Names the steps that keep old content.
---@param of_sources inputs.OldStep[]
---@return table<string, true?>  their paths
function old_content.report(of_sources)
  local earlier, steps, paths = notes.old_content():read(), {}, {}
  for _, step in ipairs(of_sources) do steps[#steps + 1], paths[step.path] = step, true end
  local others = text.map(outdated, function(ready) return keeps_old(ready) and entry_of(ready) end)
  -- This process may have ended before it reached them.
  text.append(others, text.map(earlier and earlier.value or {}, function(step)
    return not step.source and not run.claimed["step:" .. step.path] and step
  end))
  for _, step in ipairs(others) do
    if not paths[step.path] then steps[#steps + 1], paths[step.path] = step, true end
  end
  -- The coordinator names those of all shards.
  if run.shard or not steps[1] and not earlier then return paths end
  notes.old_content():record_value(text.map(steps, function(step)
    return { path = step.path, host = step.host, source = step.source }
  end), true)
  native.internal("journal/left").set("old_content", steps[1]
    and "these steps keep the old content of edited inputs; a new run will update them:\n" .. listing(steps, math.huge))
  return paths
end

points.plug("inputs/old_content", { before_work = old_content.confirm })

return old_content
