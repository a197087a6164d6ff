-- A run that has moved to another checkout, which host/cli/run/checkout.cpp has chosen. It is `run.checkout`.
local native = ...

local facts = native.internal("process/step_facts")
local notes = native.internal("journal/notes")
local text = native.internal("front/text")

---@alias inputs.Move { from: string, to: string }

local MOST_LISTED = 20
local THIS_MACHINE = "this machine"

local checkout = {
  --- The move of this process, for its `session` record.
  ---@type inputs.Move?
  new_move = nil,
  --- The ready steps that have changed a file in an earlier checkout. They have no undo in this one.
  ---@type table<string, true?>
  left_steps = {},
}

---@type inputs.Move[]
local moves = {}
--- The recorded paths of steps, facts and groups that contain the directory of a checkout, one a line.
local recorded_names = ""

---@param path string
---@param directory string
---@return boolean
local function is_below(path, directory) return text.starts(path .. "/", directory .. "/") end

---@param path string
---@param move inputs.Move
---@return string
local function after_move(path, move)
  -- The new checkout can be inside the old one.
  local has_arrived = is_below(move.to, move.from) and is_below(path, move.to)
  return is_below(path, move.from) and not has_arrived and move.to .. path:sub(#move.from + 1) or path
end

--- Where a recorded path is now.
---@param path string
---@return string
function checkout.here(path)
  for _, move in ipairs(moves) do path = after_move(path, move) end
  return path
end

--- The name as the journal has it. Otherwise a step such as "upload /new/app.tar" would seem new, and run again.
---@param name string
---@return string
function checkout.recorded_name(name)
  local earlier = name
  for i = recorded_names == "" and 0 or #moves, 1, -1 do
    earlier = earlier:gsub(moves[i].to:gsub("%p", "%%%0"), (moves[i].from:gsub("%%", "%%%%")))
    if earlier ~= name and recorded_names:find(earlier, 1, true) then return earlier end
  end
  return name
end

--- The parameters with their paths in this checkout.
---@param definition table
---@param p table
---@return table
function checkout.parameters(definition, p)
  local moved = {}
  for name, value in pairs(p) do
    moved[name] = (definition.params[name] or {}).kind == "path" and checkout.here(value) or value
  end
  return moved
end

--- The absolute paths that a change on this machine has written; nil: it is a command.
---@param history history.Run
---@param change table
---@return string[]?
---@return boolean? is_of_ready_step
local function written_paths(history, change)
  local ready = notes.state_left(change.step):read()
  local before = facts.read(change.step, "before")
  if ready and ready.value.subjects then
    return text.map(ready.value.subjects, function(subject) return subject.is_path and subject.names[1] end), true
  elseif type(before) == "table" and before.path then
    return { before.path }, true
  end
  local path, cwd = change.subject:match("^" .. THIS_MACHINE .. " > (.+)"), history.start.cwd or ""
  if not path then return nil end
  for _, session in ipairs(history.sessions) do
    local move = session.first.t <= change.time and (session.first.setup or {}).move
    if move then cwd = after_move(cwd, move) end
  end
  return { native.absolute_path(path:find("^/") and path or cwd .. "/" .. path) }
end

--- Sets checkout.left_steps.
---@param history history.Run
---@return string[] files  changed in the checkout that this process leaves, each with its step
---@return string[] commands  the steps that have run one on this machine
local function find_local_changes(history)
  local files, commands, move = {}, {}, checkout.new_move
  for _, change in ipairs(history.changes) do
    local step = history.step[change.step]
    if step and step.changed and not (step.is_undo or step.undone)
      and text.starts(change.subject or "", THIS_MACHINE) then
      local paths, is_ready = written_paths(history, change)
      if not paths then table.insert(commands, step.path) end
      for _, path in ipairs(paths or {}) do
        if is_ready and checkout.here(path) ~= path then checkout.left_steps[step.path] = true end
        if move and after_move(path, move) ~= path then table.insert(files, ("%s (%s)"):format(path, step.path)) end
      end
    end
  end
  for _, record in ipairs(history:records_of("download")) do
    if move and after_move(record.file, move) ~= record.file then
      table.insert(files, ("%s (%s)"):format(record.file, text.join(" in ", "downloaded", record.step)))
    end
  end
  return text.unique(files), text.unique(commands)
end

---@param heading string
---@param lines string[]
---@return string?
local function listing(heading, lines) return lines[1] and heading .. text.listing(lines, MOST_LISTED) end

--- A later step or an undo with a relative path would take the checkout's file for the one that the run has changed.
---@param move inputs.Move
---@param files string
local function confirm(move, files)
  local answer = native.ask_yes_or_no(("%s\nContinue in %s?"):format(files, native.printable(move.to)))
  if answer == nil then
    local option = "--checkout " .. native.shell_word(move.to)
    error(native.new_error("answer.needed", ("%s\nThere is no terminal to confirm this; restore %s, or add %s")
      :format(files, move.from, option), { detail = { option = option } }), 0)
  end
  if not answer then error(native.new_error("procedure.refused", "not continued in another checkout"), 0) end
end

--- Raises unless the operator accepts the move. Writes nothing to the journal.
---@param request table  that of main.run
function checkout.enter(request)
  moves = request.moves
  local move, history = request.has_new_move and moves[#moves] or nil,
    native.internal("journal/run").read(native.run_folder())
  checkout.new_move = move
  -- Only a process that may be held to a saved plan has this function.
  for _, one in ipairs(native.move_saved_plan and moves or {}) do native.move_saved_plan(one.from, one.to) end
  recorded_names = table.concat(text.map(history.records, function(record)
    return type(record.path) == "string"
      and text.map(moves, function(one) return record.path:find(one.from, 1, true) end)[1] and record.path
  end), "\n")
  local changed, commands = find_local_changes(history)
  if not move then return end
  local files = listing(("The run has changed these files in %s. They are not restored there, and your own steps and"
    .. " undos would use the same relative paths in %s:"):format(move.from, move.to), changed)
  local asks = files and not request.has_named_checkout and not native.is_plan()
  if files and asks then confirm(move, files) end
  native.warn(text.join("\n", ("the run has worked in %s, and continues in the checkout %s"):format(move.from, move.to),
    not asks and files, listing("These steps have run local commands, which may have left files there:", commands)))
end

return checkout
