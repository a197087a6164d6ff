-- Finds what a step writes to the variables of the script, and stores it for variables.lua. It compares snapshots
-- whenever another fiber gets its turn, so each write belongs to the step that has made it.
local native = ...

local frames = native.internal("process/frame")
local lanes = native.internal("process/lanes")
local notes = native.internal("journal/notes")
local script_state = native.internal("journal/script_state")
local source_text = native.internal("journal/source_text")
local text = native.internal("front/text")
local variables = native.internal("engine/replay/variables")

--- In values. Tables beyond a small state are watched only if the code may change a table.
local SMALL, LARGEST = 300, 200000
--- The values that one step compares before its changes, in all. A loop over a long list would take quadratic time.
local MOST_COMPARED = 2000000
local UNKNOWN = "(tables that are too large to watch)"

local function writes() return native.internal("journal/writes") end

---@class procedure.Tracker
---@field path string
---@field roots table<string, function>
---@field is_sensitive boolean?
---@field snapshot procedure.Snapshot
---@field most integer  values in a snapshot
---@field compared integer
---@field is_narrowed boolean?  its snapshots have only the fields that the code names
---@field only_reads_tables boolean?
---@field restoration procedure.Restoration?  until `run` has replaced what it has restored
---@field mark table  as it is to be recorded
---@field batches string[]  that are not stored yet
---@field is_dirty boolean?  the mark has changed
---@field made procedure.VariableWrite[]  by `run`
---@field conflicts string[]
---@field is_in_run boolean?
---@field batch_number integer?  in ctx:batches: of the current call of `run`
---@field rewound { made: procedure.VariableWrite[], mark: table }?  until the new call of `run` has an effect
local Tracker = {}
Tracker.__index = Tracker

--- The tracker of the code that has run last. What differs from its snapshot is the work of its step.
---@type procedure.Tracker?
local owner

---@param field "names"|"lost"|"skipped"
---@param name string
function Tracker:note(field, name)
  self.mark[field] = self.mark[field] or {}
  if not text.find(self.mark[field], name) then table.insert(self.mark[field], name) end
  self.is_dirty = true
end

---@return nil
function Tracker:refresh()
  self.snapshot = script_state.take_within(self.roots, self.most, source_text.is_of_site,
    self.is_narrowed and source_text.keys_used or nil)
  if not self.snapshot.is_partial then return end
  if not self.is_narrowed then
    self.is_narrowed = true
    return self:refresh()
  end
  if self.most == LARGEST then return self:note("lost", UNKNOWN) end
  if self.only_reads_tables == nil then
    self.only_reads_tables = not source_text.may_change_tables(source_text.of(self.snapshot.functions))
  end
  if self.only_reads_tables then return end
  self.most = LARGEST
  self:refresh()
end

---@param batch procedure.VariableWrite[]
function Tracker:add(batch)
  for _, write in ipairs(self.is_in_run and batch or {}) do
    write.is_of_run, write.batch_number = true, self.batch_number
    table.insert(self.made, write)
  end
  local encoded, lost = writes().encode(batch, self.snapshot, self.is_sensitive)
  self.batches[#self.batches + 1] = encoded
  for _, write in ipairs(encoded and batch or {}) do self:note("names", write.name) end
  for _, name in ipairs(lost) do self:note("lost", name) end
end

---@return boolean  true: the snapshot is outdated
function Tracker:collect()
  -- A plan has unknown values, and stores nothing.
  local found = native.is_plan() and {} or script_state.writes(self.snapshot)
  if not found[1] then return false end
  -- The loop also reaches the writes into a new table, which are added to the list.
  local others = {}
  for _, write in ipairs(found) do
    local creation = writes().as_creation(write, self.snapshot)
    if creation then
      self:add { creation }
      text.append(found, script_state.add_table(self.snapshot, write))
    else
      table.insert(others, write)
    end
  end
  self:add(writes().describe(others, self.snapshot))
  return true
end

--- Setting a flag that another step has set leaves no difference, and that step may never finish.
function Tracker:claim_flags()
  local flags = text.map(lanes.current().parent and self.snapshot.cells or {}, function(cell)
    return cell.value == true and cell.index and source_text.assigned_by(cell.holder)[cell.key]
      and { holder = cell.holder, key = cell.key, old = true, new = true }
  end)
  flags = text.map(flags, function(flag) return writes().is_written(flag) and flag end)
  if flags[1] then self:add(writes().describe(flags, self.snapshot)) end
end

--- Call it if the operator skips the rest of `run`, which would have set these variables.
function Tracker:note_skipped()
  for name in pairs(self.roots.run and source_text.assigned_by(self.roots.run) or {}) do
    if not text.find(self.mark.names or {}, name) then self:note("skipped", name) end
  end
end

---@param tracker procedure.Tracker?
local function hand_over(tracker)
  if owner then owner:collect() end
  owner = tracker
  if tracker then tracker:refresh() end
end

local function on_turn()
  local tracker = lanes.current().tracker
  if tracker ~= owner then frames.shielded(hand_over, tracker) end
end

--- Call it before the journal says that the step has finished.
---@param is_durable boolean?
function Tracker:store(is_durable)
  if self:collect() then self:refresh() end
  if self.rewound then self.rewound, self.restoration, self.is_dirty = nil, nil, true end
  if not self.is_dirty then return end
  local mark = self.mark
  if self.batches[1] and not mark.is_unstored and not native.is_plan() then
    local failure
    mark.entry, failure = native.internal("process/private_file").add(variables.FILE,
      (mark.entry or "") .. " " .. table.concat(self.batches), is_durable)
    if failure then variables.warn_of_unstored(self.path, failure) end
    mark.is_unstored = not mark.entry or nil
  end
  self.batches, self.is_dirty = {}, nil
  notes.variables(self.path):append(mark, true)
end

--- An undo may need what the function had set when its process was killed.
function Tracker:before_change()
  if self.compared > MOST_COMPARED then return end
  self:store()
  self.compared = self.compared + math.max(self.snapshot.size - SMALL, 0)
  if self.compared <= MOST_COMPARED then return end
  notes.variables(self.path):append { lost = { UNKNOWN } }
  self.is_dirty = true
end

--- A new call of `run` will make its writes again, so those of the last call are taken back.
---@param has_lost_past boolean?
function Tracker:rewind(has_lost_past)
  local old, restoration, kept = self.mark, self.restoration, self.batch_number and self.batch_number - 1
  self.rewound, self.mark = { made = self.made, mark = old }, {}
  local is_readable = not restoration or restoration.stored and restoration.position > #restoration.stored
  if is_readable and old.entry then
    self.mark.entry, self.mark.names, self.batches = old.entry, old.names, { writes().rewind_mark(kept) }
    self.mark.earlier = has_lost_past and (old.earlier or self.made[1] and old.entry) or nil
  end
  variables.rewind(self, kept)
  self:refresh()
end

--- If the new call has ended before it had any effect, an undo still needs the values of the last one.
---@param has_returned boolean
function Tracker:end_run(has_returned)
  if not self.is_in_run then return end
  local rewound = not has_returned and self.rewound
  if rewound then
    self:collect()
    variables.rewind(self)
    for _, write in ipairs(rewound.made) do writes().apply(write) end
    self.made, self.mark, self.batches, self.rewound, self.is_dirty = rewound.made, rewound.mark, {}, nil, nil
    self:refresh()
  end
  if has_returned then self:claim_flags() end
  self:store(true)
  self.is_in_run = nil
end

--- Call it before the step's `run`, and end_run after it.
---@param has_lost_past boolean?  it starts afresh after a change that has taken effect
---@param was_stopped boolean?  the engine has stopped its last call. The option `retry` keeps the writes instead
function Tracker:begin_run(has_lost_past, was_stopped)
  if not self.roots.run then return end
  self:store()
  if self.restoration or was_stopped and self.made[1] then self:rewind(has_lost_past) end
  self.is_in_run = true
  if self.conflicts[1] then variables.ask_about(self.path, { conflicts = self.conflicts }) end
  self.conflicts = {}
end

--- In place of begin_run for ctx:batches. The writes of the finished batches stay.
---@param count integer  of these batches
function Tracker:begin_batches(count)
  -- No later call sets them again.
  if count > 0 then variables.require_complete(self.restoration) end
  self.batch_number = count + 1
  self:begin_run(false, true)
end

--- Call it before the cursor is recorded.
function Tracker:end_batch()
  self:store(true)
  self.batch_number = self.batch_number + 1
end

---@param path string
---@param roots table<string, function>
---@param is_sensitive boolean?
---@return procedure.Tracker
local function new_tracker(path, roots, is_sensitive)
  local restoration = variables.begin_restoration(path, roots)
  local mark = restoration and notes.variables(path):read() or {}
  mark.record = nil
  return setmetatable({ path = path, roots = roots, is_sensitive = is_sensitive, most = SMALL, compared = 0,
    batches = {}, made = restoration and restoration.made or {}, conflicts = {}, restoration = restoration,
    mark = mark }, Tracker)
end

--- Calls fn(tracker), and stores what the site's functions in `options` write meanwhile.
---@param path string
---@param options table  of a step, or the like
---@param fn fun(tracker: procedure.Tracker?): any ...
---@return any ...
return function(path, options, fn)
  local roots = not native.step_path() and not native.is_read_only() and variables.roots_of(options)
  if not roots then return fn(nil) end
  local lane, self = lanes.current(), new_tracker(path, roots, options.sensitive)
  local outer = lane.tracker
  local function finish(ok, ...)
    local is_stored, failure = true, nil
    -- A failed check starts afresh, so "quiet since" of a wait must not outlive it. end_run has stored the rest.
    if ok then is_stored, failure = native.pcall(frames.shielded, self.store, self, true) end
    lane.tracker = outer
    on_turn()
    if not ok then
      variables.note_incomplete(self.restoration)
      error((...), 0)
    end
    if not is_stored then error(failure, 0) end
    variables.require_complete(self.restoration)
    if self.mark.skipped then variables.ask_about(path, { skipped = self.mark.skipped }) end
    if self.mark.earlier then variables.reconcile_attempts(path, roots) end
    return ...
  end
  lane.tracker, native.on_turn = self, on_turn
  on_turn()
  return finish(native.pcall(fn, self))
end
