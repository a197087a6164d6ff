-- A resume does not call the functions of finished steps, so it restores what they have put in the variables of the
-- script. tracker.lua stores the values in a private file. The journal has `notes.variables`.
local native = ...

local doubt = native.internal("operator/questions/doubt")
local lanes = native.internal("process/lanes")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local source_text = native.internal("journal/source_text")
local text = native.internal("front/text")

local variables = {
  FILE = "variables",
  --- True while the question about lost variables is still to be asked. Clean-ups wait for it.
  has_open_question = false,
}

-- Most steps set no variable, and need neither of these.
local function private_file() return native.internal("process/private_file") end
local function writes() return native.internal("journal/writes") end

--- The functions of a step that the site has written; nil: it has none.
---@param options table  with `roots`, if the engine has wrapped them
---@return table<string, function>?
function variables.roots_of(options)
  local roots, own = nil, options.roots or options
  for _, name in ipairs { "run", "done", "verify" } do
    if own[name] and source_text.is_of_site(own[name]) then
      roots = roots or {}
      roots[name] = own[name]
    end
  end
  return roots
end

local has_warned = false

---@param path string  of the step
---@param failure string
function variables.warn_of_unstored(path, failure)
  if has_warned then return end
  has_warned = true
  native.warn(('the variables of "%s" could not be stored in %s: %s. The run continues, but a resume or rollback will'
    .. " lack them, and perhaps those of later steps"):format(path, native.run_folder().path, failure))
end

--- The stored writes of one step, and how far they are restored.
---@class procedure.Restoration
---@field path string
---@field mark table
---@field roots table<string, function>
---@field stored string?  nil: the file does not have them
---@field position integer
---@field made procedure.VariableWrite[]  those of `run`
---@field conflicts string[]

--- Those that are incomplete. One may need a table that a parallel step creates.
---@type procedure.Restoration[]
local incomplete = {}
local accepts_losses = false

---@param entry string?
---@return string?
local function read_chain(entry)
  local reversed, parts = {}, {}
  while entry and entry ~= "" do
    local content = private_file().get(variables.FILE, entry)
    if not content then return nil end
    entry, reversed[#reversed + 1] = content:match("^(%S*) (.*)$")
  end
  for i = #reversed, 1, -1 do parts[#parts + 1] = reversed[i] end
  return table.concat(parts)
end

--- Takes back the writes of `run`.
---@param self { made: procedure.VariableWrite[], conflicts: string[] }
---@param kept integer?  in ctx:batches: the writes up to this batch stay
function variables.rewind(self, kept)
  local count = #self.made
  while count > 0 and (self.made[count].batch_number or math.huge) > (kept or 0) do
    if not writes().revert(self.made[count]) then table.insert(self.conflicts, self.made[count].name) end
    count = count - 1
  end
  self.made = table.move(self.made, 1, count, 1, {})
end

--- Restores as much as it can.
---@param self procedure.Restoration
---@return string? loss  what is missing, and why
local function advance(self)
  local function loss(names, reason) return ("%s: %s"):format(table.concat(text.unique(names), ", "), reason) end
  if not self.stored then return loss(self.mark.names, "the run's private file is missing, or is another user's") end
  while self.position <= #self.stored do
    local batch, next_position = writes().decode(self.stored, self.position, self.roots)
    if not next_position then return loss(self.mark.names, "the script now has other variables or lists") end
    if batch.rewinds then variables.rewind(self, batch.kept) end
    for _, write in ipairs(batch) do
      if not writes().apply(write, batch.order) then
        table.insert(self.conflicts, write.name)
      elseif write.is_of_run then
        table.insert(self.made, write)
      end
    end
    self.position = next_position
  end
  if self.conflicts[1] then return loss(self.conflicts, "steps that now run in another order set it, too") end
  if self.mark.skipped then return loss(self.mark.skipped, "the skipped part of the step sets it") end
  return self.mark.lost and loss(self.mark.lost, "not stored, because it is secret, too long, or no plain data")
end

---@param path string
---@param roots table<string, function>
---@return procedure.Restoration?
function variables.begin_restoration(path, roots)
  local mark = notes.variables(path):read()
  if not mark then return nil end
  local self = { path = path, mark = mark, roots = roots, position = 1, made = {}, conflicts = {},
    stored = not mark.is_unstored and read_chain(mark.entry) or nil }
  advance(self)
  return self
end

--- Notes the lost variables for a rollback, which may also follow a failure of this process.
---@param restoration procedure.Restoration
local function note_for_rollback(restoration)
  local mark = restoration.mark
  local is_restored = restoration.stored and restoration.position > #restoration.stored
  local lost = text.append({}, is_restored and restoration.conflicts or mark.names or {})
  native.internal("engine/replay/lost_variables").add(restoration.roots,
    text.append(text.append(lost, mark.skipped or {}), mark.lost or {}))
end

--- A run that is done without a change has no use for its variables, so they are deleted.
---@return boolean
local function has_nothing_to_undo()
  return run.rolls_back == true and not native.manual_tasks()[1]
    and native.internal("journal/run").read(native.run_folder(), 0).change_count == 0
end

--- Ends the run if a variable is lost, unless the operator accepts that.
function variables.confirm()
  if not variables.has_open_question then return end
  for _, one in ipairs(incomplete) do advance(one) end
  while incomplete[1] do
    local one = incomplete[1]
    local loss = advance(one)
    if loss then note_for_rollback(one) end
    accepts_losses = accepts_losses or loss ~= nil and has_nothing_to_undo()
    if loss and not accepts_losses then
      local question = doubt.about("variables", { path = one.path, subject = loss,
        text = ('"%s" has set variables that cannot be restored:\n  %s\nLater steps, undos and clean-ups would use'
          .. " the values from before it. Continue as the user and on the machine that began the run, or set the values"
          .. " in the script and add --edited.\n"):format(one.path, loss),
        choices = { "continue" }, in_tests = "continue" })
      if run.rolls_back and not native.is_plan() and not doubt.given_for(question) then
        native.internal("engine/replay/lost_variables").refuse(text.map(text.keys(run.undos), function(path)
          return run.undos[path]
        end), native.internal("operator/command").answer(question.key, "continue"))
      end
      doubt.halt(question)
      accepts_losses = true
    end
    if incomplete[1] == one then table.remove(incomplete, 1) end
  end
  variables.has_open_question = false
end

--- If a variable is lost, clean-ups stay pending, and the next step or undo asks.
---@param restoration procedure.Restoration?
---@return boolean is_incomplete
function variables.note_incomplete(restoration)
  if not restoration or not advance(restoration) then return false end
  if accepts_losses then
    note_for_rollback(restoration)
    return false
  end
  table.insert(incomplete, restoration)
  variables.has_open_question = true
  return true
end

--- Asks at once, because the code after the step may use the variable.
---@param restoration procedure.Restoration?
function variables.require_complete(restoration)
  for _, other in ipairs(incomplete) do advance(other) end
  if not restoration or not variables.note_incomplete(restoration) then return end
  local may_complete = restoration.stored and restoration.position <= #restoration.stored and lanes.current().parent
  if not may_complete then variables.confirm() end
end

--- Asks about variables that this process has lost.
---@param path string
---@param names { conflicts: string[]?, skipped: string[]? }
function variables.ask_about(path, names)
  variables.require_complete { path = path, mark = { skipped = names.skipped }, roots = {}, stored = "", position = 1,
    made = {}, conflicts = names.conflicts or {} }
end

--- The writes of the last call of `run` in a chain, each with a text that is equal for equal ones.
---@param entry string
---@param roots table<string, function>
---@return { write: procedure.VariableWrite, text: string }[]
local function writes_of_run(entry, roots)
  local stored, position, all = read_chain(entry) or "", 1, {}
  while position <= #stored do
    local batch, next_position = writes().decode(stored, position, roots)
    if not next_position then break end
    all, position = batch.rewinds and {} or all, next_position
    for _, write in ipairs(batch) do
      local parts = { write.name, write.kind ~= "append" and write.key, write.amount or write.new }
      all[#all + 1] = write.is_of_run and write.kind ~= "create"
        and { write = write, text = native.internal("inputs/digest").unkeyed(parts) } or nil
    end
  end
  return all
end

--- The writes of the earlier attempt that the last one has not made.
---@param mark table
---@param roots table<string, function>
---@return procedure.VariableWrite[]
local function unrepeated_writes(mark, roots)
  local is_repeated = {}
  for _, one in ipairs(writes_of_run(mark.entry, roots)) do is_repeated[one.text] = true end
  return text.map(writes_of_run(mark.earlier, roots), function(one) return not is_repeated[one.text] and one.write end)
end

--- A function that has started afresh has read what its own changes had made: `old` is now the new release.
---@param path string
---@param roots table<string, function>
function variables.reconcile_attempts(path, roots)
  local mark = notes.variables(path):read()
  local differing = mark and mark.earlier and unrepeated_writes(mark, roots) or {}
  if not differing[1] then return end
  local names = text.unique(text.map(differing, function(write) return write.name end))
  local answer = doubt.ask("stale", { path = path, record = mark.record,
    text = ('The step "%s" has run twice, and the second time it has given these variables other values, perhaps'
      .. " because of its own changes: %s\n"):format(path, table.concat(names, ", ")),
    choices = { "keep", "follow" }, in_tests = "keep",
    meanings = { keep = "keep the first values; counters and lists get those of both attempts" } })
  for _, write in ipairs(answer == "keep" and differing or {}) do writes().apply(write) end
end

--- Call it where the script would call these functions, but an earlier process has.
---@param path string
---@param options table  of a step, or the like
function variables.restore(path, options)
  if options.is_ready_step then return end
  local roots = variables.roots_of(options) or {}
  local restoration = variables.begin_restoration(path, roots)
  variables.require_complete(restoration)
  if restoration then variables.reconcile_attempts(path, roots) end
end

return variables
