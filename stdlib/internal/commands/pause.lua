-- opshost pause RUN: asks the process of a run to end between two steps (operator/questions/pause.lua).
local native = ...

local REFUSED = 5

---@param arguments string[]
---@return integer
return function(arguments)
  local folder = native.find_unfinished_run(arguments[1])
  local run = native.internal("journal/run").read(folder, 0)
  local start = run.start or {}
  local reason = not run.is_running and "its state is " .. run.state_text
    or run.is_copy and "this journal is a copy; pause it on " .. run.machine
    or (start.script == true or start.fleet) and ("it is a %s; interrupt its process instead")
      :format(start.fleet and "fleet" or start.prompt and "prompt" or "plain script")
  if reason then
    native.say(("opshost: cannot pause the run %s: %s\n"):format(run.id, reason))
    return REFUSED
  end
  native.request_pause(folder.path, native.person())
  native.write(("The run %s pauses after its current step or batch. `opshost watch %s` waits for that.\n")
    :format(run.id, run.id))
  return 0
end
