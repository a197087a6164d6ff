-- Shared state of the current procedure; only one in a process.
--   mode      "run"; "settle": replay, then only clean-ups and undos; "plan"
--   resuming  the journal has records of an earlier process
--   options   from the command line: yes, in_doubt, reopened, answers, until, on_failure
--   changes   it may make changes, so it locks its hosts
--   undos     path -> the step with its `undo`
--   aborted   the stop with which a person ended the run at a failed step; its `failure` is that of the step
--   found     the error with all problems of ctx:found, for the end of the run
return { mode = "run", resuming = false, options = {}, undos = {}, claimed = {}, hooks = {} }
