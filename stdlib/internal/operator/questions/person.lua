-- The person at the terminal is asked one thing at a time: a question, or the decision about a failed step.
local native = ...

local run = native.internal("process/run")
local step_kind = native.internal("step_kind")

local raw_error = error

local person = {}

-- What the person is asked now: { latch =, what =, is_decision =, began = }; nil: nothing.
local asked

-- The time does not count against the fiber's deadlines.
local function await_answer()
  local began = native.now()
  native.wait_latch(asked.latch, asked.what, true)
  native.move_deadlines(native.now() - began)
end

-- After abort() nothing new begins but clean-ups and what they ask.
local function check_goes_on()
  if not run.aborted then return end
  local step = native.step_path()
  if not step_kind.is_cleanup(step) then raw_error(run.aborted, 0) end
end

--- While a person decides about a failed step, no other step begins. Raises after abort().
function person.await_decision()
  while asked and asked.is_decision do await_answer() end
  check_goes_on()
end

--- Waits until nothing else is asked. Call give_back() after the answer. `what` is for messages.
function person.take(what, is_decision)
  while asked do await_answer() end
  check_goes_on()
  asked = { latch = native.latch(), what = what, is_decision = is_decision, began = native.now() }
end

--- The person has answered. Fibers that wait for others get the time back; the one that asked moves its own deadlines.
function person.give_back()
  local this = asked
  asked = nil
  native.prolong_joins(native.now() - this.began)
  native.open_latch(this.latch)
end

return person
