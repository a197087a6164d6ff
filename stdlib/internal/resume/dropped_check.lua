-- What a resume does about steps with changes that the edited script no longer reaches. A step on a path is named at
-- the end. Any other finished step needs a confirmation: under a new name it would make its changes a second time.
local native = ...

local Turns = native.internal("turns")
local abandon_advice = native.internal("operator/abandon_advice")
local answers = native.internal("operator/questions/answers")
local command = native.internal("operator/command")
local dropped = native.internal("resume/dropped_steps")
local frames = native.internal("process/frame")
local handler_rounds = native.internal("journal/handler_rounds")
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
local LARGEST_SCRIPT = 16 * 1024 * 1024

---@type procedure.RecordedStep[]  for the last lines
local left = {}
--- path of a frame -> its steps that need a confirmation if they are dropped
---@type table<string, procedure.RecordedStep[]>?
local by_parent
--- The result of has_lost_name for those steps.
---@type table<procedure.RecordedStep, boolean?>
local is_nameless = {}
--- The operator has confirmed at the terminal, which also covers the other hosts.
local is_confirmed = false
local turns = Turns.new()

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

--- Returns the error that ends the resume; nil: the operator has confirmed.
---@param steps procedure.RecordedStep[]
---@param frame table
---@return table?
local function ask(steps, frame)
  local message = "these steps have made changes, but the edited script has not reached them:"
    .. text.listing(text.map(steps, function(step) return step.path end), MOST_NAMED)
    .. "\nIf you have renamed such a step, restore its name: under a new name it runs again."
  if frame.forbid_skips then
    return native.new_error("procedure.refused", ("%s\nThe procedure allows no skips: %s. Restore the steps, and resume"
      .. " with --edited. Or finish the work by hand. %s afterwards")
      :format(message, frame.forbid_skips, abandon_advice.sentence()))
  end
  -- One answer covers the step of that name on all hosts.
  local keys = text.unique(text.map(steps, function(step) return step.name .. " (dropped)" end))
  local missing_options = text.map(keys, function(key)
    return answers.given(key) ~= "continue" and command.answer(key, "continue")
  end)
  if is_confirmed or not missing_options[1] then return nil end
  if not native.has_terminal() then
    return native.new_error("answer.needed", ("%s\nThere is no terminal to confirm this. If you do, the run continues"
      .. " without them on all hosts, and their changes stay"):format(message),
      { detail = { option = command.options_text(missing_options) } })
  end
  is_confirmed = native.internal("operator/questions/question").choose_at_terminal(text.capitalized(message)
    .. "\nContinue without them, on all hosts? Their changes stay.", { "continue", "stop" }) == "continue"
  return not is_confirmed and native.new_error("procedure.refused", "not resumed without the steps that the edited"
    .. " script no longer reaches") or nil
end

--- Ends the whole run if question(...) returns an error. Raising that would count as the failure of one item.
---@param question fun(...): table?
---@param ... any
local function abort_unless_confirmed(question, ...)
  turns:await("", "the answer about the edited script")
  if run.aborted then error(run.aborted, 0) end
  local _, failure = frames.catch(turns.take, turns, "", "the answer about the edited script", question, ...)
  if failure then run.refuse("the edited script needs a confirmation", failure) end
end

---@param steps procedure.RecordedStep[]
---@param frame table
local function confirm(steps, frame)
  if steps[1] then abort_unless_confirmed(ask, steps, frame) end
  for _, step in ipairs(steps) do notes.dropped_step(step.path):set() end
end

---@type table<string, string?>
local contents = {}

--- True if a string of the source is the name, or a part of it from which the script builds it.
---@param source string
---@param name string
---@return boolean
local function has_name(source, name)
  for before, _, literal, after in source:gmatch("(%.?%.?) *([\"'])([^\n]-)%2 *([.:)]?[.:]?)") do
    local is_part = before == ".." or after == ".." or after == "):"
    local part = is_part and literal:match("[^%%][^%%][^%%]+")
    if literal == name or part and name:find(part, 1, true) then return true end
  end
  return false
end

--- True if the file that had the step is edited, and no longer has its name.
---@param step procedure.RecordedStep
---@return boolean
function check.has_lost_name(step)
  local own = (step.at or ""):match("([^/]+):%d+$")
  for _, file in ipairs(dropped.files) do
    if file:match("[^/]*$") == own then
      contents[file] = contents[file] or native.file_bytes(file, 0, LARGEST_SCRIPT) or ""
      if not has_name(contents[file], step.name) then return true end
    end
  end
  return false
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
      is_nameless[step] = is_own_step and check.has_lost_name(step)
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

--- The operator has accepted that a further host is in a block.
local accepts_second_host = false

---@param block procedure.Block
---@param item table  the frame of its host
---@param other string  the host whose block is in effect
---@return table?
local function ask_about_second_host(block, item, other)
  local message = ('the edited script has work for the finished host %s inside "%s", but that block is still in effect'
    .. " for %s"):format(item.path:match("[^/]*$"), block.name, other)
  local key = ("%s (beside %s)"):format(block.name, other)
  local is_given = answers.given(key) == "continue"
  if is_given and not accepts_second_host then native.warn(message .. "; it now holds for both") end
  accepts_second_host = accepts_second_host or is_given
  if accepts_second_host then return nil end
  local resume = command.with(answers.resume_command(), "--in-doubt", run.options.in_doubt)
  local prefix = item.path:match("^(.-)[^/]*$")
  local finished = text.map(dropped.finished_items, function(path)
    return text.starts(path, prefix) and path:sub(#prefix + 1):match("^[^/]+$")
  end)
  local first = (block.frame.forbid_skips or not finished[1]) and ""
    or ("To finish %s first, and the finished hosts in a further resume:\n  %s\n"):format(other,
      command.line(command.with(resume, "--skip-host", finished)))
  if not native.has_terminal() then
    local both = command.plus(resume, { command.answer(key, "continue") })
    return native.new_error("answer.needed", ("%s.\n%sTo continue with both hosts in the block:\n  %s\nThere is"
      .. " no terminal to confirm this"):format(message, first, command.line(both)))
  end
  local question = native.internal("operator/questions/question")
  accepts_second_host = question.choose_at_terminal(("%s.\n%sContinue with both hosts in"
    .. " the block?"):format(text.capitalized(message), first), { "continue", "stop" }) == "continue"
  return not accepts_second_host and native.new_error("procedure.refused", message) or nil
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
      abort_unless_confirmed(ask_about_second_host, block, item, other)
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
