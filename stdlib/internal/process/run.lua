-- The state of the current procedure; a process has only one. docs/internals/engine.md draws its modes.
local native = ...

--- What the script is executed for. Only main.lua changes it.
---@alias procedure.Mode
---| "run"       makes changes, or plans those of a resume
---| "settle"    replays the journal, to find the undos and to run the pending clean-ups
---| "rollback"  calls the undos
---| "plan"      lists the changes of a new run or of the undos

--- The options of the command line that most files read; host/cli/run adds further ones.
---@class procedure.Options: table<string, any>
---@field answers table<string, string>?
---@field skip_hosts string[]?
---@field skip_steps string[]?
---@field obstacles string?  "postpone" in the shard of an automatic rollback

--- What all parts of the engine share. A rule keeps its own state in its module (rules.lua).
---@class procedure.Run
---@field mode procedure.Mode
---
--- Fixed before the script starts:
---@field definition procedure.Definition  empty in a plain script
---@field options procedure.Options
---@field id string?  once it has a journal
---@field targets table<string, true>  the hosts in its parameters
---@field resuming boolean  the journal has records of an earlier process
---@field rolls_back boolean?  this process was started to roll back, or to plan that
---@field on_failure string?  the option, or else that field of the procedure
---@field is_edited boolean?  the operator has accepted edited Lua files
---
--- Only in some kinds of processes:
---@field resume_plan table?  procedure/start/resume_plan.lua, if this process plans a resume
---@field fleet table?  fleet/coordinator.lua, if shards do the work
---@field shard table<string, any>?  in a pod of a fleet: what its coordinator has assigned
---@field checkout table?  inputs/checkout.lua, if the run has moved to another checkout
---@field fetched table?  team/fetched.lua, if the journal has come from another machine
---
--- What the script has reached:
---@field claimed table<string, true>  by "KIND:PATH"
---@field undos table<string, table>  the steps with an `undo`, by path
---@field blocks procedure.Block[]
---@field handlers procedure.Handler[]
---
--- How it ends:
---@field aborted table?  the stop with which a person or a question has ended it; its `failure` is the error to report
---@field found table?  the error with all problems of a run that is done all the same
local run = { mode = "run", definition = {}, options = {}, targets = {}, resuming = false, claimed = {}, undos = {},
  blocks = {}, handlers = {} }

--- Ends the whole run with this error, and starts no rollback. It raises a stop: an error would count as the failure of
--- one host, or be caught by the script.
---@param failure table
function run.abort(failure)
  if not run.aborted then
    run.aborted = native.new_stop("procedure.aborted", "the run needs a decision")
    run.aborted.failure, run.aborted.is_refusal, run.aborted.is_question = failure, true, true
  end
  error(run.aborted, 0)
end

--- Like `abort`, but the steps that it ends count as interrupted, also those that had failed before.
---@param reason string  of the stop
---@param failure table
function run.refuse(reason, failure)
  run.aborted = native.new_stop("procedure.aborted", reason)
  run.aborted.failure, run.aborted.is_refusal = failure, true
  error(run.aborted, 0)
end

--- Adds a line to the problems of the run, which ends with exit code 2.
---@param code string  counts only for the first line
---@param line string
function run.add_finding(code, line)
  local earlier = run.found
  run.found = native.new_error(earlier and earlier.code or code, earlier and earlier.message .. "\n" .. line or line)
end

return run
