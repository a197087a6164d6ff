-- --on-failure repl: a failed step opens a prompt, with the values that the script had and its live connections. The
-- run waits until the person decides: retry(), skip() or abort().
local native = ...

local run = native.internal("process/run")
local frames = native.internal("process/frame")
local person = native.internal("operator/questions/person")
local get_info, get_local, get_upvalue = native.get_info, native.get_local, native.get_upvalue

local raw_pcall, raw_error = native.pcall, error

local repair = {}

-- Values -------------------------------------------------------------------------------------------------------------

-- Path of a step, and number of its fiber -> what its attempt raised: error -> the values that the script had then. An
-- error that is only a text is a key, too, so each attempt has its own table: two hosts may raise the same text.
local attempts = setmetatable({}, { __mode = "v" })

local function is_of_script(info)
  return info.what ~= "C" and info.source:sub(1, 10) ~= "=[opshost]"
end

local function add(values, own)
  for name, value in pairs(own) do
    if values[name] == nil and name:find("^[%a_]") then values[name] = value end
  end
end

-- The locals of a function on the stack; of two with the same name the inner one, which comes later.
local function locals_at(level)
  local own = {}
  for i = 1, math.huge do
    local name, value = get_local(level + 1, i)
    if not name then return own end
    own[name] = value
  end
end

local function upvalues_of(fn)
  local own = {}
  for i = 1, math.huge do
    local name, value = get_upvalue(fn, i)
    if not name then return own end
    own[name] = value
  end
end

-- False for an error that the standard library only passes on.
local function is_raised_by_script()
  -- Inside are this function, keep_values and the handler of native.pcall.
  for level = 4, math.huge do
    local info = get_info(level, "S")
    if not info or info.what ~= "C" then return info ~= nil and is_of_script(info) end
  end
end

--- Called while the functions that raised the error are still on the stack. Values of inner functions come first.
local function keep_values(failure)
  local raised = attempts[native.step_path() or native.fiber()] or attempts[native.fiber()]
  if failure == nil or not raised or raised[failure] and not is_raised_by_script() then return end
  local values, functions = {}, {}
  for level = 2, math.huge do
    local info = get_info(level, "Sf")
    if not info then break end
    if is_of_script(info) then
      add(values, locals_at(level))
      functions[#functions + 1] = info.func
    end
  end
  for _, fn in ipairs(functions) do add(values, upvalues_of(fn)) end
  raised[failure] = values
end

--- Call it at the start of a run with --on-failure repl.
function repair.prepare()
  native.keep_values = keep_values
end

--- Call it before each attempt of a step: values of earlier ones are dropped.
function repair.begin_attempt(step)
  if run.options.on_failure ~= "repl" then return end
  step.raised = {}
  attempts[step.path], attempts[native.fiber()] = step.raised, step.raised
end

-- The prompt ---------------------------------------------------------------------------------------------------------

-- What the prompt is about: { step =, failure =, latch =, answer =, value =, stopped = }; nil: it is closed. `stopped`:
-- the step does not wait any more, and the prompt is about to close.
local open

--- True if the step's failure opens the prompt: not one that a `ctx:try` around it expects.
function repair.is_wanted(failure)
  return run.options.on_failure == "repl" and run.mode == "run" and not native.is_stop(failure)
    and not frames.is_caught(failure, false)
end

-- Without a failure, the prompt takes no decision.
local function talk(step, failure)
  person.take('the decision about the step "' .. step.path .. '"', true)
  open = { step = step, failure = failure, latch = native.latch() }
  local this, began = open, native.now()
  native.open_repair_prompt()
  local ok, stop = raw_pcall(native.wait_latch, this.latch, "a person's decision", true)
  if not ok then
    this.stopped = true
    native.close_repair_prompt(true)
    raw_error(stop, 0)
  end
  native.move_deadlines(native.now() - began)
  return this
end

--- Opens the prompt, and returns when it is closed.
function repair.look_around(step) talk(step, nil) end

--- Opens the prompt and waits for the decision: "retry", "skip" and the step's value, or "abort".
function repair.ask(step, failure)
  local this = talk(step, failure or "the step has failed")
  native.record("decided", { path = step.path, answer = this.answer, by = native.person() })
  return this.answer, this.value
end

local function decide(answer, value)
  if not open or open.answer or open.stopped then
    frames.fail("usage.argument", "the decision is already made; the run continues")
  end
  open.answer, open.value = answer, value
  native.close_repair_prompt()
end

-- A stop, because no pcall and no fan-out may take it for one more failed host.
local function abort(this)
  run.aborted = native.new_stop("procedure.aborted", 'the run was ended at the step "' .. this.step.path .. '"')
  run.aborted.failure = this.failure
end

--- The prompt has closed: the run goes on, or ends.
function repair.go_on()
  local this = open
  if not this then return end
  open = nil
  this.answer = this.answer or "abort"
  if this.answer == "abort" and this.failure and not this.stopped then abort(this) end
  native.open_latch(this.latch)
  person.give_back()
end

--- A line for the shell is about to run.
function repair.record_shell_line(line)
  native.record("shell", { path = open.step.path, line = line })
end

local function names_of(values) return table.concat(native.internal("front/text").keys(values), ", ") end

--- Fills the environment of the prompt. Returns what it is about; nil: the run was stopped meanwhile.
function repair.fill(environment)
  if not open or open.stopped then return nil end
  if not open.failure then
    local options = open.step.options or {}
    local fn = open.step.is_undo and options.undo or (options.roots or options).run
    local values = fn and is_of_script(get_info(fn, "S")) and upvalues_of(fn) or {}
    for name, value in pairs(values) do rawset(environment, name, value) end
    return (next(values) and "Values: " .. names_of(values) .. "\n" or "") .. "Ctrl-D returns to the question.\n"
  end
  local is_undo = run.mode == "rollback"
  local forbids_skip = is_undo and open.step.frame.forbid_skips
  local values = open.step.raised[open.failure] or {}
  for name, value in pairs(values) do rawset(environment, name, value) end
  rawset(environment, "retry", function() decide("retry") end)
  rawset(environment, "skip", function(value)
    if forbids_skip then
      frames.fail("procedure.refused", native.internal("operator/questions/skips").forbidden_text(forbids_skip))
    end
    if value ~= nil then value = native.plain_data(value) end
    decide("skip", value)
  end)
  rawset(environment, "abort", function() decide("abort") end)
  local failure = native.to_error(open.failure)
  local sent = native.attempt_text(open.step.path)
  return 'The step "' .. open.step.path .. '" failed, and the run waits:\n  ' .. tostring(failure):gsub("\n", "\n  ")
    .. "\n" .. (sent == "" and "It sent no change.\n" or "It sent:\n" .. sent)
    .. "Values: " .. names_of(values) .. "\n"
    .. "retry() checks its goal and runs it again,"
    .. (forbids_skip and "" or is_undo and " skip() leaves it pending," or " skip() marks it as done,")
    .. "\nabort() ends the run here.\n"
end

return repair
