-- Finds the finished steps of the current run that have used another version of a source than the present one.
local native = ...

local notes = native.internal("journal/notes")
local sources = native.internal("inputs/sources")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@class inputs.Outdated: inputs.Use
---@field path string
---@field present string  the version that the file has now

local source_history = {}

--- Notes that the run itself writes a file that its own steps send. Such a change is no edit.
---@param file string  absolute
function source_history.mark_generated(file) notes.generated_file(file):set() end

---@param file string  absolute
---@return boolean
function source_history.is_generated(file) return notes.generated_file(file):read() ~= nil end

--- The version that the file has now; nil: it has that of the record, or cannot be read.
---@param use inputs.Use
---@return string?
function source_history.other_version(use)
  local file = sources.latest[use.file]
  local present = file and sources.version(file, text.starts(use.version, "modified "))
  return present ~= use.version and present or nil
end

--- Reads the journal, and the last version of each file that each step has used.
---@return history.Run
---@return table<string, table>  by step and file
local function read()
  local history = native.internal("journal/run").read(native.run_folder(), 0)
  local uses, rendered = {}, {}
  for _, record in ipairs(history.records) do
    if record.k == "source" then record.file = sources.here(record.file) end
    if record.k == "source" and record.path then
      uses[record.path .. "\n" .. record.file] = record
    elseif record.k == "source" and record.group then
      rendered[record.group] = rendered[record.group] or {}
      rendered[record.group][record.file] = record
    elseif (record.k == "attempt" or record.k == "end" and record.state == "already") and next(rendered)
      and not step_kind.is_cleanup(record.path) then
      for slash in ("/" .. record.path):gmatch("()/") do
        for file, use in pairs(rendered[record.path:sub(1, math.max(slash - 2, 0))] or {}) do
          uses[record.path .. "\n" .. file] = setmetatable({ path = record.path }, { __index = use })
        end
      end
    end
  end
  return history, uses
end

---@param call string
---@param file string  absolute
---@return boolean
local function names_file(call, file)
  if not call:find(file:match("[^/]*$"), 1, true) then return false end
  for _, word in ipairs(text.append(text.words(call, "[^%s\"';<>|&=]+"), text.words(call, '"([^"]*)"'))) do
    if native.absolute_path(word) == file then return true end
  end
  return false
end

--- The record that ended the last step which has written the source itself; 0: none. Such a change is no edit.
---@param history history.Run
---@param file string
---@return number
local function last_own_write(history, file)
  local last = 0
  for _, change in ipairs(history.changes) do
    local step = history.step[change.step]
    local subjects = step and history.first_record[step.path].subjects
    local writes = false
    for _, subject in ipairs(subjects or {}) do
      writes = writes or text.starts(subject, "local ") and native.absolute_path(subject:sub(#"local " + 1)) == file
    end
    local only_sends = sources.SENDING_CHANGES[change.call:match("^[%w_.:]*")]
    if step and not subjects and not only_sends and names_file(change.call, file) then
      -- The call may only have read the file. A test has virtual times.
      local answered = not history.start.mock and change.answered_at and native.parse_timestamp(change.answered_at)
      writes = not answered or sources.latest[file].modified <= answered + 0.001
    end
    if writes then last = math.max(last, step.finished and step.ended or math.huge) end
  end
  return last
end

--- True if a resume would not read the source for this step again.
---@param history history.Run
---@param use table
---@return boolean
local function has_used(history, use)
  local step = history.step[use.path]
  if not step then return false end
  if step.finished then return step.state ~= "skipped" end
  -- Unlike a ready step, another one whose `run` has returned may only wait for its goal.
  return step.reopened and (history.last_end[use.path] or 0) > use.n
    or step.acted and not history.first_record[use.path].subjects and step.state == "begun"
end

--- Compares the journal with sources.latest.
---@return inputs.Outdated[]  sorted by step
---@return table<string, true?>  the paths of the steps whose source the run itself has changed
function source_history.outdated()
  local history, uses = read()
  local own_writes, rewritten = {}, {}
  return text.map(text.keys(uses), function(key)
    local use = uses[key]
    use.present = source_history.other_version(use)
    if not use.present or not has_used(history, use) then return nil end
    if source_history.is_generated(use.file) and not (history.first_record[use.path] or {}).subjects then return nil end
    -- The files of a test's model have no lasting time.
    if history.start.mock and text.starts(use.version, "modified ") then return nil end
    own_writes[use.file] = own_writes[use.file] or last_own_write(history, use.file)
    if own_writes[use.file] > use.n then
      rewritten[use.path] = true
      return nil
    end
    return use
  end), rewritten
end

return source_history
