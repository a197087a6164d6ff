-- Steps of the journal that an edited script no longer reaches: their path was corrected, or they were renamed or
-- deleted. This module follows the script, and finds where such a step belongs. It is active only after an
-- edit, or in a rollback. dropped_check.lua decides for a resume, and dropped_undos.lua for a rollback.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local points = native.internal("process/points")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

--- A step that an earlier process has begun.
---@class procedure.RecordedStep
---@field path string
---@field first_begun integer
---@field finished boolean
---@field changed boolean
---@field is_of_block boolean
---@field handlers string[]
---@field subjects string[]
---@field counts boolean  it is a step of the script, and has sent a change
---@field process integer  the one that has begun it; 0: the first
---@field name string
---@field parent string  the path of its frame
---@field at string?  "deploy.lua:12"
---@field has_undo boolean
---@field is_guarded boolean?  its undo needs a lock or a guard

local dropped = {
  LARGEST_SCRIPT = 16 * 1024 * 1024,
  is_active = false,
  ---@type procedure.RecordedStep[]  those that have sent a change
  changed = {},
  ---@type string[]  all files and built-in libraries that have changed since the run began
  files = {},
  ---@type string[]  the paths of the items that an earlier process has finished
  finished_items = {},
}

---@type string?
local edit_id

--- Differs for each edit, so that an answer about one does not hold for the next.
---@return string
function dropped.edit_id()
  edit_id = edit_id or table.concat(text.map(dropped.files, function(file)
    return native.sha256(native.file_bytes(file, 0, dropped.LARGEST_SCRIPT) or file)
  end))
  return edit_id
end

--- The first format in which every journal shows which steps have an undo.
local FORMAT_WITH_UNDOS = 5

---@type table<string, procedure.RecordedStep?>
local by_path = {}
---@type table<string, procedure.RecordedStep[]?>
local by_handler = {}
--- path -> the frame, also after its end
---@type table<string, table?>
local reached = {}
--- path of a frame -> its steps, handlers, locks and guards in the order of the script. Recorded steps have an `order`.
---@type table<string, { view: table, order: integer? }[]>
local trails = {}
--- a process and the path of a frame -> the last of its steps in there that the script has reached again
---@type table<string, integer?>
local latest = {}

--- The paths of the steps are those of `native.recorded_steps`, which also has the shards in the plan of a fleet.
---@param records table[]
local function read_steps(records)
  local first, shows_undos = {}, (records[1].format or 0) >= FORMAT_WITH_UNDOS
  local process_of, process = {}, 0
  for _, record in ipairs(records) do
    if record.k == "session" then process = process + 1 end
    if record.k == "step" then
      process_of[record.path] = process_of[record.path] or process
      first[record.path] = first[record.path] or record
      first[record.path].undo, shows_undos = first[record.path].undo or record.undo, shows_undos or record.undo
    end
  end
  for _, step in ipairs(native.recorded_steps("")) do
    local record, path = first[step.path] or { undo = true }, step.path
    -- The first `enter` stands for the whole block.
    local block, round = step_kind.block_of(path, "enter")
    step.counts = step.changed and not step_kind.reverts(path) and (not step.is_of_block or block and round == 1)
    step.name = record.parts and record.parts[#record.parts] or path:match("[^/]*$")
    step.parent, step.at, step.is_guarded = path:sub(1, -#step.name - 2), record.at, record.guarded
    step.has_undo, step.process, by_path[path] = record.undo or not shows_undos, process_of[path] or 0, step
    if step.counts then
      table.insert(dropped.changed, step)
      for _, handler in ipairs(step.handlers) do
        by_handler[handler] = text.append(by_handler[handler] or {}, { step })
      end
    end
  end
  table.sort(dropped.changed, function(one, other) return one.first_begun < other.first_begun end)
end

---@param view table  the current frame
---@param path string?  of the step
local function note_position(view, path)
  local step = by_path[path]
  table.insert(trails[view.path], { view = view, order = step and step.first_begun })
  for _, frame in ipairs(text.chain(step and view, "parent")) do
    local key = step.process .. " " .. frame.path
    latest[key] = math.max(latest[key] or 0, step.first_begun)
  end
end

---@param frame table
---@param is_view boolean?  the script enters a handler, a lock or a guard
local function note_frame(frame, is_view)
  if is_view then note_position(frame, nil) end
  -- A rollback has a root frame of its own, which has none of the script's state.
  if not reached[frame.path] then reached[frame.path], trails[frame.path] = frame, {} end
end

--- Call it before a resume or a replay runs the script. It follows the script, if the run was edited or rolls back.
function dropped.begin()
  dropped.is_edited = run.is_edited or notes.script_edited():read() ~= nil
  -- The half-made change of a failed step can lead the replay past that step, and the rollback has to work then, too.
  if not dropped.is_edited and not run.rolls_back then return end
  local records = native.read_run(native.run_folder()).records
  for _, record in ipairs(records) do
    if record.k == "session" then text.append(dropped.files, record.edited or {}) end
    if record.k == "item" then table.insert(dropped.finished_items, record.path) end
  end
  dropped.finished_items = text.unique(dropped.finished_items)
  -- Without an edited file, a step that a resume misses shows that the script has taken another branch. A rollback only
  -- restores, so --edited is enough for it. A plan writes no session record.
  if not dropped.files[1] and not run.rolls_back and not native.is_plan() then return end
  if dropped.files[1] and (run.is_edited or not notes.script_edited():read()) then notes.script_edited():set() end
  read_steps(records)
  -- The undo of a dropped step wants the script's connection, to which nothing else may refer any more.
  if run.rolls_back then setmetatable(native.internal("connections"), nil) end
  dropped.is_active = true
  points.plug("resume/dropped_steps",
    { frame_begins = note_frame, step_reached = function(step) note_position(step.frame, step.path) end })
end

--- What to do if a rollback refuses because of a step that it has not reached.
---@return string
function dropped.advice()
  local command, id = native.internal("operator/command"), native.run_folder().id
  if not dropped.is_active and not run.definition.forbid_skips then
    return ("No file was edited, so a value that decides which steps follow was probably not read with ctx:fact. To"
      .. " undo what the journal can undo, run `%s`")
      :format(command.line(command.with(command.rollback(id), "--edited", true)))
  end
  return ("Use the files with which the run began, or undo the changes by hand. %s afterwards")
    :format(native.internal("operator/abandon_advice").sentence())
end

--- True if the script has reached a step that came after this one. Only the steps of one process show an order.
---@param step procedure.RecordedStep
---@return boolean
function dropped.is_passed(step) return step.first_begun < (latest[step.process .. " " .. step.parent] or 0) end

---@param path string
---@return procedure.RecordedStep?
function dropped.recorded(path) return by_path[path] end

---@param step procedure.RecordedStep
---@return boolean
function dropped.is_missing(step) return not run.claimed["step:" .. step.path] end

--- True for any round of a handler whose body has sent a change.
---@param step procedure.RecordedStep
---@return boolean
function dropped.is_handler(step)
  return (by_handler[step.path] or by_handler[step.path:gsub(" %(%d+%)$", "")]) ~= nil
end

--- The missing steps with changes in a frame and in the frames inside it.
---@param frame table
---@return procedure.RecordedStep[]
function dropped.within(frame)
  return text.map(native.recorded_steps(frame.path == "" and "" or frame.path .. "/"), function(found)
    local step = by_path[found.path]
    return step and step.counts and dropped.is_missing(step) and step
  end)
end

--- The innermost frame around a step that the script has reached, and the paths that may be frames inside that one.
---@param step procedure.RecordedStep
---@return table
---@return string[]
function dropped.frame_of(step)
  local path, between = step.parent, {}
  while not reached[path] do
    table.insert(between, path)
    path = path:match("^(.*)/") or ""
  end
  return reached[path], between
end

--- The views of the frame from the recorded step before this one to the recorded step after it.
---@param step procedure.RecordedStep
---@return table[]
function dropped.views_around(step)
  local frame = dropped.frame_of(step)
  local views, is_past = { frame }, false
  for _, entry in ipairs(trails[frame.path]) do
    if entry.order and entry.order < step.first_begun then views, is_past = {}, false end
    if not is_past then table.insert(views, entry.view) end
    is_past = is_past or entry.order ~= nil and entry.order > step.first_begun
  end
  return views
end

--- A handler also follows the changes of its dropped steps: after a rename, the new step finds nothing to change. Call
--- it when its body has ended.
---@param handler procedure.Handler
function dropped.add_to(handler)
  for _, step in ipairs(by_handler[handler.path] or {}) do
    if dropped.is_missing(step) and not text.find(handler.steps, step.path) then
      table.insert(handler.steps, step.path)
    end
  end
end

return dropped
