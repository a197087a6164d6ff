-- The list of runs: reading it, and showing it as a table or as JSON.
local native = ...

local text = native.internal("front/text")

---@class history.Summary
---@field folder history.Folder
---@field start table  the first record
---@field state string
---@field unfinished boolean
---@field owed string[]  paths of clean-ups
---@field pending table[]  see history.Run
---@field last_time string
---@field last_order_time string
---@field who table?  of its last process, unless the run has ended
---@field who_text string?
---@field process { pid: integer, host: string, user: string }?  of a live run

local list = {}

--- Another process may prune runs while this one lists them.
---@param folder history.Folder
---@return boolean
local function is_deleted(folder)
  return not native.path_exists(folder.path) and native.path_exists(folder.path:match("^.*/") .. ".")
end

--- Calls `visit` for each run, and warns of each one that cannot be read.
---@param next_folder fun(): history.Folder?
---@param visit fun(run: history.Summary): boolean?  true ends the list
---@return integer  the number of damaged runs that were abandoned; they get no warning
---@return boolean  true: this account may not read one of the runs
function list.each(next_folder, visit)
  local abandoned, is_denied = 0, false
  for folder in next_folder do
    local ok, failure = native.pcall(function()
      local run = native.run_summary(folder)
      -- A run may be killed before its first record.
      if not run then return end
      run.folder = folder
      if run.state == "running" or run.state == "rolling back" then run.process = run.who end
      return visit(run)
    end)
    if ok and failure then break end
    if not ok and (not native.is_error(failure) or native.is_stop(failure)) then error(failure, 0) end
    if not ok and not is_deleted(folder) then
      is_denied = is_denied or failure.code == "journal.not_readable"
      if native.is_given_up(folder) then abandoned = abandoned + 1 else native.warn(failure.message) end
    end
  end
  return abandoned, is_denied
end

local MEMBERS = { "run", "procedure", "state", "unfinished", "targets", "target_list", "began", "last", "who",
  "now_with", "owed", "process", "pending", "refused" }

---@param run history.Summary
---@return table
local function fields_of(run)
  local start = run.start
  local targets = start.targets and start.targets[1] and start.targets or native.parse_json("[]")
  local skipped = native.internal("journal/run").pending_lines(run)
  local now_with = run.unfinished and run.who_text ~= "" and run.who_text ~= start.who_text and run.who_text or nil
  return { run = run.folder.id, procedure = start.procedure, state = run.state, unfinished = run.unfinished,
    targets = table.concat(targets, " "), target_list = targets, began = start.t, last = run.last_time,
    who = start.who_text or "", now_with = now_with, owed = run.owed, process = run.process,
    by = text.join(", now ", start.who_text or "", now_with),
    refused = run.state ~= "done" and native.internal("operator/refusals").of(run.folder) or nil,
    pending = run.pending[1] and run.pending, owes = table.concat(text.append(skipped, run.owed), ", ") }
end

---@param run history.Summary
---@return string  an object
function list.json(run) return text.json_object(fields_of(run), MEMBERS) end

--- Much smaller than the summary.
---@param run history.Summary
---@return table
function list.row(run)
  local fields = fields_of(run)
  local state = run.process and ("%s (pid %s on %s)"):format(run.state, run.process.pid, run.process.host) or run.state
  return { run = fields.run, state = run.unfinished and { warning = state } or state, procedure = fields.procedure,
    owes = fields.owes, targets = fields.targets, by = fields.by }
end

--- A terminal gets the important columns first, and no empty ones.
---@param rows table[]  from list.row
---@return string
function list.table(rows)
  local screen = native.screen()
  local titles = screen and { "run", "state", "procedure", "owes", "targets", "by" }
    or { "run", "procedure", "targets", "state", "owes", "by" }
  local columns = text.map(titles, function(title, i)
    if not screen or i <= 2 then return { title = title } end
    return text.map(rows, function(row) return row[title] ~= "" end)[1]
      and { title = title, left = true, shrinks = true }
  end)
  local shown = native.fitted_table(columns, text.map(rows, function(row)
    return text.map(columns, function(column) return row[column.title] end)
  end), screen and screen.width)
  if #shown.left_out == 0 then return shown.text end
  local note = "(no room for: " .. table.concat(shown.left_out, ", ") .. "; --json has all)"
  return shown.text .. (screen.color and native.styled(note, "faint") or note) .. "\n"
end

return list
