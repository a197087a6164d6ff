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

---@class procedure.Run
---@field mode procedure.Mode
---
--- Fixed before the script starts:
---@field resuming boolean  the journal has records of an earlier process
---@field rolls_back boolean?  this process was started to roll back, or to plan that
---@field options procedure.Options
---@field id string?  once it has a journal
---@field start table<string, any>?  its first record, if this process has begun the run
---@field procedure string?  its absolute path, or its name for `require`
---@field default_timeout number?  the procedure's `command_timeout`
---@field on_failure string?  the option, or else that field of the procedure
---@field forbid_skips string?
---@field targets table<string, true>  the hosts in its parameters
---@field has_step_after table<string, true?>  the points of no return after which a step has begun
---@field changes boolean?  it may make changes, so it locks its hosts
---@field is_unlocked boolean?  a run or plan that may make changes, and locks no host
---@field locks_hosts boolean?  those of its parameters, or of a loop
---@field is_replaceable boolean?
---@field records_inputs boolean?  false in the plan of a new run, which has no journal
---@field has_old_rules boolean?  it can only roll back, and has no script (rollback/old_run.lua)
---@field is_edited boolean?  the operator has accepted edited Lua files
---@field until_at number?  the time of --until
---@field site table<string, any>  the table of site.lua
---@field hooks table<string, function>  its field of that name
---@field shard table<string, any>?  in a pod of a fleet: what its coordinator has assigned
---@field given_secrets table<string, string>?  what that coordinator has read, by reference
---
--- What the script has reached:
---@field claimed table<string, true>  by "KIND:PATH"
---@field undos table<string, table>  the steps with an `undo`, by path
---@field without_undo table<string, table?>  the options of the others, if they are `irreversible` or `needs_no_undo`
---@field blocks procedure.Block[]
---@field handlers table[]
---@field skipped_handlers table[]  those that had nothing to do
---@field skipped_verify string[]  the paths of the steps with `verify` that had nothing to do
---@field ready_steps table[]  for the last comparison
---@field loop { path: string, names: string[], done: table<string, true>, are_hosts: boolean }?  the last outermost one
---@field has_lanes boolean?  the script runs in lanes (lanes.lua)
---@field has_begun boolean?  this process has begun or continued a step
---@field follows_skip boolean?  a fan-out has ended without a host, so the script may act on its incomplete result
---
--- Edited and lost inputs:
---@field has_sources boolean?  the journal has the sources of steps (inputs/)
---@field outdated table<string, table>  the finished steps whose source was edited since, by path
---@field rewritten table<string, true>  the steps whose source the run itself has changed since
---@field accepts_edits boolean?
---@field confirm_edits fun()?  the question about them, if it is still to be asked
---@field confirm_variables fun()?  the same for lost variables. Clean-ups wait for it
---
--- How it ends:
---@field aborted table?  the stop with which a person or a question has ended it; its `failure` is the error to report
---@field awaits_reopened boolean?  it has stopped to ask about a finished step. That is no reason to roll back
---@field forbids_own_rollback boolean?  the script has a newer value of a fact than its undos must get
---@field unleft table?  in `opshost cleanup`: the first error that has kept a block in effect
---@field found table?  the error with all problems of ctx:found
---
--- Modules that only some runs load, and functions of higher layers:
---@field resume_plan table?  plans/resume_plan.lua, if this process plans a resume
---@field dropped table?  present/dropped_steps.lua, if the script has been edited
---@field unused_secret table?  steps/unused_secret.lua, once the procedure has called ctx:secret
---@field follows_test_repair boolean?  a crash test has ended a block by hand, so its site answers the repeated steps
---@field shardable table?  the rules of a shardable procedure
---@field fetched table?  team/fetched.lua, if the journal has come from another machine
---@field checkout table?  inputs/checkout.lua, if the run has moved to another checkout
---@field host_records table?  others/host_records.lua, if the run keeps records on its ssh hosts
---@field record_setup others.RecordSetup?  what they say about it
---@field record_key string?  of their files; a plan has it too
---@field accounts table<string, string?>  by host: the account of its ready steps
---@field has_replaced boolean?  this process has replaced a run of its state directory
---@field has_claimed_host boolean?  this process has gone on to a change after writing one
---@field departed_hosts table?  inputs/departed_hosts.lua, if hosts have left the inventory
---@field lost_variables table?  past/lost_variables.lua, if a rollback lacks some
---@field has_inherited boolean?  it has blocks of a run that it has replaced
---@field hook_errors table?  steps/hook_errors.lua, if a hook of the site has failed
---@field fleet table?  fleet/coordinator.lua, if shards do the work
---@field load_path_steps (fun(): table)?  returns ensure/resume/recorded_step.lua
---@field compare fun(with_old_content: table?)?  makes the last comparison; the first ready step sets it
---@field forget_model fun()?  ends the plan with which a rollback looks ahead
local run = { mode = "run", resuming = false, options = {}, undos = {}, handlers = {}, claimed = {}, hooks = {},
  skipped_verify = {},
  skipped_handlers = {}, site = {}, outdated = {}, rewritten = {}, ready_steps = {}, targets = {},
  blocks = {}, has_step_after = {}, without_undo = {}, accounts = {} }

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

--- Adds a function that gets the name and the arguments of each change, before the gate sees them.
---@param fn fun(change: string, ...: any)
function run.before_each_change(fn)
  local earlier = native.before_change
  function native.before_change(...)
    if earlier then earlier(...) end
    fn(...)
  end
end

return run
