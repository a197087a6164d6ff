-- Declares ctx:batches, a step whose function is engine/batches.lua.
local native = ...

local hooked = native.internal("engine/hooked")

---@param name string
---@param options table  BatchesOptions
---@return table  StepResult
local function run(name, options)
  options.command_timeout, options.timeout = options.timeout, options.timeout or 60
  -- The changes of its undo are not repeatable just because those of a batch are.
  local step = { for_undo = options, repeatable = true, batches = { from = options.from, pause = options.pause } }
  for field, value in pairs(options) do step[field] = value end
  return hooked.step(name, step)
end

---@param module table  ops.procedure, while it is declared
---@param method function  declares a method of Context
return function(module, method)
  module.record("BatchesOptions", "A step in batches", {
    { "run", "function", "called as run(cursor, s): makes one batch, and returns the next cursor; nil or false ends the"
      .. " step. A batch must be safe to send twice", required = true },
    { "from", "any", "the first cursor. A cursor is plain data without a secret, and is recorded and shown" },
    { "pause", "duration", "the time between two batches", default = "0s" },
    { "verify", "function", "called as verify(s) after the last batch. Returns a boolean and the observed state" },
    { "undo", "function", "called once as undo(value, s) in a rollback. The value is the cursor of the last batch, or"
      .. " nil if the step has not reached it" },
    { "verify_undo", "function", "called as verify_undo(value, s) after `undo`: is the old state back?" },
    { "needs_no_undo", "boolean", "true: its changes do no harm after a rollback" },
    { "irreversible", "string", "what no rollback can restore" },
    { "timeout", "duration", "how long to wait for `verify`; default 60s. It also raises the default timeout of the"
      .. " step's commands" },
    { "every", "duration", "pause between two checks of `verify`", default = "1s" },
    { "key", "string", "its name in the journal, if the name itself may differ in a resume" },
    { "title", "string", "its line on the plan page, in place of its name and its calls" },
    { "impact", "string", "what clients notice, for the plan page" },
    { "host", "string|boolean", "the name of the host that it changes, for step hooks; false: it has none" },
    { "sensitive", "boolean", "true: arguments and results of its changes are neither recorded nor shown in plans",
      default = false },
  })
  method { "batches",
    params = { { "name", "string", "its name" }, { "options", "BatchesOptions", "one batch, and the first cursor" } },
    returns = "StepResult", returns_doc = "its value is the cursor of the last batch", waits = true,
    raises = { "procedure.goal", "procedure.not_boolean", "procedure.not_data", "procedure.secret",
      "procedure.step_in_step", "procedure.path_used" },
    doc = "Make many batches as one step. A resume continues at the recorded cursor: `opshost help batches`",
    run = run }
end
