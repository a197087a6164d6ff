-- What a resume does about steps with changes that the edited script no longer reaches. A step on a path is named at
-- the end. Any other finished step needs a confirmation: under a new name it would make its changes a second time.
local native = ...

local abandon_advice = native.internal("operator/abandon_advice")
local doubt = native.internal("operator/questions/doubt")
local dropped = native.internal("resume/dropped_steps")
local frames = native.internal("process/frame")
local handler_rounds = native.internal("journal/handler_rounds")
local has_lost_name = native.internal("resume/lost_name")
local late_work = native.internal("resume/late_work")
local notes = native.internal("journal/notes")
local recorded_step = native.internal("ensure/resume/recorded_step")
local run = native.internal("process/run")
local points = native.internal("process/points")
local ready_steps = native.internal("process/ready_steps")
local skips = native.internal("operator/questions/skips")
local text = native.internal("front/text")

local check = {}

local MOST_NAMED = 20

---@type procedure.RecordedStep[]  for the last lines
local left = {}
--- path of a frame -> its steps that need a confirmation if they are dropped
---@type table<string, procedure.RecordedStep[]>?
local by_parent
--- The result of has_lost_name for those steps.
---@type table<procedure.RecordedStep, boolean?>
local is_nameless = {}

---@param step procedure.RecordedStep
---@return boolean
local function is_explained(step) return skips.steps_of_items[step.path] or late_work.follows_skip(step.path) end

--- True if the script has also lost a handler that has yet to follow the step's change.
---@param step procedure.RecordedStep
---@return boolean
local function has_lost_handler(step)
  return text.map(step.handlers, function(path)
    local round = handler_rounds.last_round(path)
    return not run.claimed["handler:" .. path] and not (round and round.finished)
  end)[1] ~= nil
end

---@param step procedure.RecordedStep
---@return boolean
local function needs_confirmation(step)
  return (step.finished and not recorded_step.read(step) or has_lost_handler(step))
    and not notes.dropped_step(step.path):read()
end

--- One question covers the steps that the same line of the script has made, on all hosts.
---@param step procedure.RecordedStep
---@return procedure.Asked
local function question_about(step)
  local alike = text.map(dropped.changed, function(other)
    local is_of_same_line = other.at == step.at and (other.name == step.name or has_lost_name(other))
    return is_of_same_line and other
  end)
  local missing = text.map(alike, function(other)
    return not run.claimed["step:" .. other.path] and not notes.dropped_step(other.path):read() and other.path
  end)
  return doubt.about("not reached", { path = alike[1].path, subject = dropped.edit_id(), choices = { "continue" },
    text = "These steps have made changes, but the edited script has not reached them:"
      .. text.listing(missing, MOST_NAMED)
      .. "\nIf you have renamed such a step, restore its name: under a new name it runs again.\n",
    meanings = { continue = "continue without them, on all hosts; their changes stay" } })
end

---@param steps procedure.RecordedStep[]
---@param frame table
local function confirm(steps, frame)
  if not steps[1] then return end
  if frame.forbid_skips then
    local message = ("%sThe procedure allows no skips: %s. Restore the steps, and resume with --edited. Or finish the"
      .. " work by hand. %s afterwards"):format(question_about(steps[1]).text:gsub("^T", "t"), frame.forbid_skips,
      abandon_advice.sentence())
    run.refuse("the edited script lacks steps", native.new_error("procedure.refused", message))
  end
  local questions = {}
  for _, step in ipairs(steps) do
    local question = question_about(step)
    if not text.find(questions, question.key, "key") then table.insert(questions, question) end
  end
  native.internal("resume/ask_first").ask(text.map(questions, function(one) return { question = one } end))
  for _, step in ipairs(steps) do notes.dropped_step(step.path):set() end
end

---@param step procedure.RecordedStep
---@return boolean
local function is_of_changed_library(step)
  local library = (step.at or ""):match("^scripts/([^/]+)/")
  return library ~= nil and text.find(dropped.files, "the built-in library " .. library) ~= nil
end

--- Finds dropped steps before their frame ends, so that no further host is changed and no renamed step runs again. The
--- script may yet reach a step that it has moved, so there have to be two signs: the name is gone from the file, and
--- the script has reached a later step, or is about to run a new one beside it. For a changed built-in library the new
--- step is enough, because its files may have moved, and the operator has not seen the change.
---@param _ string
---@param is_new boolean
---@param options table?  of a step
local function before_work(_, is_new, options)
  local is_new_command = is_new and options and not options.is_ready_step and not options.is_wait
  if not by_parent then
    by_parent = text.grouped(dropped.changed, function(step)
      local is_own_step = step.finished and not recorded_step.read(step)
      is_nameless[step] = is_own_step and has_lost_name(step)
      return (is_nameless[step] or is_own_step and is_of_changed_library(step)) and step.parent
    end)
  end
  local current = frames.current()
  for _, frame in ipairs(text.chain(current, "parent")) do
    -- The fibers of a ctx:group reach their steps in any order.
    local is_ordered = frame.collects == nil and not frame.settled
    confirm(text.map(by_parent[frame.path] or {}, function(step)
      local is_passed = is_ordered and is_nameless[step] and dropped.is_passed(step)
      local is_replaced = is_new_command and frame == current and not step.subjects[1] and not step.is_of_block
        and (is_ordered or is_nameless[step])
      return (is_passed or is_replaced) and dropped.is_missing(step) and not is_explained(step)
        and needs_confirmation(step) and step
    end), frame)
  end
end

--- Call it before a change that repeats the work of these missing steps.
---@param steps procedure.RecordedStep[]
---@param frame table
function check.before_repetition(steps, frame)
  confirm(text.map(steps, function(step)
    return not is_explained(step) and not notes.dropped_step(step.path):read() and step
  end), frame)
end

--- For a block that has ended, and is entered again. The host at which a ctx:rolling has failed comes later, and
--- may still be out of its pool: with this one, more hosts would be out than `serial` allows.
---@param block procedure.Block
local function before_reentry(block)
  if block:phase() ~= "ended" then return end
  local item = block.frame.in_batch and block.options.on_failure ~= "leave" and block.frame
  if not item then return end
  while item.parent.in_batch do item = item.parent end
  local prefix, inner = item.path:match("^(.-)[^/]*$"), block.leave_path:sub(#item.path + 1)
  for _, path in ipairs(native.owed_cleanups()) do
    local other = text.starts(path, prefix) and path:sub(-#inner) == inner and path:sub(#prefix + 1, -#inner - 1)
    if other and not run.claimed["group:" .. prefix .. other] and not skips.hosts[other] then
      local finished = text.map(dropped.finished_items, function(done)
        return text.starts(done, prefix) and done:sub(#prefix + 1):match("^[^/]+$")
      end)
      local cause = ("The edited script has work for the finished host %s, but %s is still out of service.")
        :format(item.path:match("[^/]*$"), other)
      native.internal("operator/questions/hosts_out").confirm(block, { other }, cause, finished,
        block.name .. dropped.edit_id())
      return
    end
  end
end

--- Call it when the body of a frame has returned.
---@param frame table
function check.end_frame(frame)
  local own = text.map(dropped.within(frame), function(step)
    local is_missed = dropped.frame_of(step) == frame and not skips.steps_of_items[step.path]
    return is_missed and not late_work.note_missed(step.path) and step
  end)
  confirm(text.map(own, function(step) return needs_confirmation(step) and step end), frame)
  text.append(left, own)
end

--- Names what the dropped steps have left.
local function report()
  if not left[1] then return end
  local successors = {}
  for _, ready in ipairs(ready_steps.all) do
    for _, subject in ipairs(ready.subjects) do successors[subject] = ready.step.path end
  end
  local lines = text.map(left, function(step)
    local recorded, successor = recorded_step.read(step), successors[step.subjects[1] or ""]
    return ('"%s" %s%s'):format(step.path, recorded and recorded_step.describe(recorded, step.finished)
      or step.finished and "made changes" or "did not finish, but has sent changes",
      successor and ('; the script now has "%s" for it'):format(successor) or "")
  end)
  left = {}
  native.warn("the edited script no longer reaches these steps, and what they left stays as it is:"
    .. text.listing(lines, MOST_NAMED))
end

points.plug("resume/dropped_check", {
  before_work = before_work,
  block_needed = before_reentry,
  frame_ends = function(frame)
    if not frame.parent then frames.shielded(report) end
  end,
})

return check
