-- Shared state of the current procedure; only one in a process.
--   mode      "run"; "settle": replay, then only clean-ups and undos; "plan"
--   resuming  the journal has records of an earlier process
--   options   from the command line: yes, in_doubt, reopened, in_try, answers, until, on_failure
--   changes   it may make changes, so it locks its hosts
--   undos     path -> the step with its `undo`
--   handlers  those that the procedure has reached (handler.lua)
--   procedure its absolute path, or its name for `require`
--   aborted   the stop with which a person ended the run at a failed step; its `failure` is that of the step
--   found     the error with all problems of ctx:found, for the end of the run
--   skipped_handlers  those that had nothing to do; skipped_verify  the path of such a step (earlier_run.lua)
--   is_unlocked  a new run or plan that may make changes, and locks no host
--   shardable the rules of a shardable procedure (shardable.lua); nil: it is none
--   shard     in a pod of a fleet: what its coordinator has assigned; given_secrets: what it has read, by reference
--   site      the table of site.lua; hooks: its field of that name
--   fleet     the coordinator, if shards do the work (fleet/coordinator.lua)
return { mode = "run", resuming = false, options = {}, undos = {}, handlers = {}, claimed = {}, hooks = {},
  skipped_handlers = {}, site = {} }
