-- Shared state of the current procedure; only one in a process.
--   mode      "run"; "settle": replay, then only clean-ups and undos; "plan"
--   resuming  the journal has records of an earlier process
--   options   from the command line: yes, in_doubt, reopened, in_try, answers, until, on_failure, skip_hosts,
--             skip_steps, ignore_later_runs, obstacles ("postpone" in the shard of an automatic rollback)
--   resume_plan  resume_plan.lua, if this process plans a resume; the mode is "run" then
--   rolls_back  this process was started to roll back, or to plan that
--   on_failure  the option, or else that field of the procedure
--   forbid_skips  that field of the procedure; targets  name -> true for the hosts in its parameters
--   changes   it may make changes, so it locks its hosts
--   undos     path -> the step with its `undo`
--   api       that field of the procedure
--   records_inputs  the run has begun with journal format 7; has_lanes: it has reached a frame with those rules
--   confirm_variables  the question about lost variables, if it is still to be asked. Clean-ups wait for it
--   unused_secret  unused_secret.lua, once the procedure has called ctx:secret
--   is_edited the operator has accepted edited files
--   dropped   dropped_steps.lua, if the script of the run has been edited
--   load_path_steps  returns ensure/resume/recorded_step.lua, which is in a higher layer
--   blocks    the ctx:during blocks that the procedure has reached (block.lua)
--   unleft    in `opshost cleanup`: the first error that has kept a block in effect
--   handlers  those that the procedure has reached (handler.lua)
--   procedure its absolute path, or its name for `require`
--   aborted   the stop with which a person ended the run at a failed step; its `failure` is that of the step
--   awaits_reopened  it has stopped at a finished step, for the answer of --reopened. That is no reason to roll back
--   follows_skip  a fan-out has ended without a host, so the script may act on its incomplete result
--   found     the error with all problems of ctx:found, for the end of the run
--   skipped_handlers  those that had nothing to do; skipped_verify  the path of such a step (earlier_run.lua)
--   is_unlocked  a new run or plan that may make changes, and locks no host
--   shardable the rules of a shardable procedure (shardable.lua); nil: it is none
--   shard     in a pod of a fleet: what its coordinator has assigned; given_secrets: what it has read, by reference
--   outdated  path -> the finished step whose source was edited since; has_sources: the journal has sources (inputs/)
--   rewritten path -> true for the steps whose source the run itself has changed since
--   accepts_edits  the operator has; confirm_edits: the question about them, if it is still to be asked
--   has_begun  this process has begun or continued a step
--   ready_steps  those that the procedure has reached, for the last comparison
--   compare  makes that comparison; the first ready step sets it
--   forget_model  ends the plan with which a rollback looks ahead; ensure/model.lua sets it
--   loop      the last outermost ctx:each or ctx:rolling, for the state of the hosts in ending/hosts.lua
--   id        of the run, once it has a journal; start: the fields of its first record, if this process has begun it
--   site      the table of site.lua; hooks: its field of that name
--   checkout  inputs/checkout.lua, if the run has moved to another checkout
--   fleet     the coordinator, if shards do the work (fleet/coordinator.lua)
local native = ...

local run = { mode = "run", resuming = false, options = {}, undos = {}, handlers = {}, claimed = {}, hooks = {},
  skipped_handlers = {}, site = {}, outdated = {}, rewritten = {}, ready_steps = {}, targets = {}, api = 1,
  blocks = {} }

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

return run
