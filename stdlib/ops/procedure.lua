-- Procedures: runbooks that can be planned, resumed and rolled back.
local native = ...

local declare = native.internal("declare")
local definitions = native.internal("process/definitions")
local hooked = native.internal("engine/hooked")
local main = native.internal("procedure/main")
local params = native.internal("library/params")
local recorded = native.internal("ctx/recorded")
local run = native.internal("process/run")
local try = native.internal("engine/try")
local group = native.internal("engine/group")
local cleanup = native.internal("engine/cleanup")
local frames = native.internal("process/frame")

-- Already now, because a script may read at its top level.
native.internal("inputs/script_reads").watch()

-- Fleets are a layer above procedures.
function main.load_fleet() return native.internal("fleet/coordinator") end

local module = declare.module("ops.procedure", "Runbooks that can be planned, resumed and rolled back", {
  doc = [[
A file that returns `procedure.define{...}` is a procedure. `opshost run` runs it with flags and a journal, `opshost
plan` lists its changes, and `opshost resume` continues it after an interruption. Introduction: `opshost help
procedures`.]],
  example = [[
local procedure = require "ops.procedure"
local machine = require "local"
local param = procedure.param

return procedure.define {
  summary = "Write a greeting",
  params = { path = param.string { default = "greeting", doc = "the file" } },
  uses = { ["local"] = "change" },
  run = function(ctx, p)
    ctx:step("write the greeting", {
      done = function() return machine.exists(p.path) ~= nil end,
      run = function() machine.write_file(p.path, "hello\n") end,
    })
  end,
}]],
})

-- Errors ------------------------------------------------------------------------------------------------------------

for _, entry in ipairs {
  { "procedure.definition", "the definition of a procedure is invalid", "correct the field the message names" },
  { "procedure.outside", "a method of ctx was called outside of a running procedure",
    "call it from the procedure's `run`" },
  { "procedure.name", "a name that would differ in a resume", "build names only from values that stay the same" },
  { "procedure.path_used", "two names have the same path", "give one of them another name or key" },
  { "procedure.step_in_step", "a step or group is nested in a step", "put one after the other" },
  { "procedure.step_in_look", "a step, clean-up or question inside a read-only function",
    "put it before or after the fact, guard or step" },
  { "procedure.not_boolean", "a function that must return a boolean returned something else",
    "return true or false, and the observed state" },
  { "procedure.not_data", "a value that cannot be kept for a resume",
    "keep plain data, such as names and numbers; no handles or functions" },
  { "procedure.secret", "a value to be kept for a resume contains a secret",
    "keep only what later steps need (a digest, a version, the path of a backup); ask a person with ops.secret.input;"
    .. " pass text that is only shown through ops.secret.mask_message" },
  { "procedure.no_value", "a script read the value of a step that has none", "return it from `run`, or use a fact" },
  { "procedure.value_too_long", "a value too long to be kept for a resume",
    "keep only the part that later steps need" },
  { "procedure.goal", "a step's goal was not reached in time",
    "repair the cause, then {resume}: a step whose goal is not reached runs again, or you are asked" },
  { "procedure.in_effect", "the state of a ctx:during block stays in effect after a failure",
    "repair the cause, then {resume}; a rollback and `opshost cleanup` leave it if its `verify` passes" },
  { "procedure.require", "a precondition does not hold",
    "find out why before you correct it, then {resume} or run again" },
  { "procedure.guard", "a guard does not allow the next change", "make its condition true, then {resume}" },
  { "procedure.refused", "the procedure or a person refused to continue",
    "remove the reason in the message, then run or {resume} it" },
  { "procedure.no_return", "a rollback was refused, because the run has passed a point of no return",
    "go forward: resume the run if it is unfinished, or repair its targets with a new run or by hand" },
  { "procedure.skipped", "the result of an item that the operator has left out with --skip-host",
    "{resume} the run when the host is back" },
  { "procedure.paused", "the run has ended between two steps or batches, because of `opshost pause`", "{resume} it" },
  { "script.site", "site.lua or a copy of a settings file is invalid",
    "edit the file in the message, then run `opshost check` on its directory" },
  { "procedure.failed", "the procedure found a problem", "repair the problem in the message, then {resume}" },
  { "procedure.differs", "the run or rollback is finished, but a target is not as it has left it",
    "find out who has changed it; start a new run, or after a rollback restore it by hand" },
  { "procedure.found", "the run is done, and found a problem", "see to the problem in the message; the run is done" },
  { "procedure.tolerated", "some hosts failed, not more than max_fail allows", "repair them, then {resume}" },
  { "procedure.unvisited", "a resumed run did not reach a step that is already done",
    "read values that decide which steps follow with ctx:fact; correct the script, then {resume}" },
  { "procedure.unfinished", "the target has an unfinished run, or one that has a pending clean-up",
    "resume that run, run its clean-ups with `opshost cleanup`, or `opshost abandon` it" },
  { "procedure.target_busy", "another run is using the target", "wait until it has ended" },
  { "procedure.unreachable", "the name of a host in the parameters cannot be resolved",
    "correct the name, then run it again" },
  { "procedure.run_busy", "another process is using the run", "wait until it has ended" },
  { "procedure.nothing_to_do", "the run has nothing to resume", "`opshost show RUN` shows its state" },
  { "procedure.never_began", "a command from the interrupted run never started",
    "no action needed: it counts as not sent" },
  { "procedure.goes_on", "the job from the interrupted run still exists",
    "no action needed: the step finds it by its name" },
  { "procedure.edited", "files of the run were edited since it began",
    "check the differences, then {resume} with --edited" },
  { "journal.not_writable", "the journal's folder cannot be used", "free disk space, or set another folder with"
    .. " OPSHOST_STATE" },
  { "journal.not_readable", "a run's journal cannot be read", "use the account that began the run, or root" },
  { "journal.full", "the journal's disk is full; nothing was sent", "free disk space there, then {resume}" },
  { "journal.broken", "the journal could not be written; no further change is sent", "repair the disk, then {resume}" },
  { "journal.no_copy", "the copy of the journal cannot be made; the run was not begun",
    "check that `ssh MACHINE opshost version` works without a prompt, or run without a copy: --journal-copy none" },
  { "journal.copy_lost", "the copy of the journal does not get its records; no further change is sent",
    "{resume} the run when that machine answers, or without the copy: --journal-copy none" },
  { "journal.copy_taken", "the run was continued from the copy of its journal; no further change is sent from here",
    "`opshost show RUN` has its latest journal. A run that was resumed on the copy's machine itself continues only"
    .. " there; abandon it here" },
  { "journal.damaged", "a journal was altered or damaged", "restore it, or abandon the run" },
  { "journal.newer", "a newer opshost wrote the journal", "{resume} the run with that version of opshost, or a newer"
    .. " one" },
  { "fleet.refused", "the user may not run a fleet in that namespace", "use another context or namespace, or ask for"
    .. " these rights" },
  { "fleet.supplies", "a file or variable cannot be given to the pods of a fleet",
    "check the file or variable in the message, then run it again" },
  { "fleet.image", "the pods of a fleet cannot run this version of opshost",
    "{resume} with another --image or --pod-template; `opshost help fleets` says what it needs" },
  { "fleet.no_pod", "the cluster does not start a pod for a shard", "repair the cause in the message, then {resume}" },
  { "fleet.pod", "opshost cannot work in a pod of a fleet", "correct the pod's settings, then {resume} with"
    .. " --pod-template" },
  { "fleet.lost", "a shard lost its pod or its connection repeatedly",
    "check the nodes and the memory limit of the pods, then {resume}" },
  { "fleet.in_doubt", "a shard may still run in a pod that does not answer",
    "make sure that its node is off, delete the pod by force, then {resume}" },
  { "fleet.protocol", "a pod of a fleet sent an invalid message",
    "check that the program in the image is opshost itself and prints nothing before it" },
  { "usage.parameter", "a procedure's parameter is missing or wrong", "`opshost describe PROCEDURE` lists the"
    .. " parameters" },
  { "usage.option", "an option of the command line is wrong", "`opshost COMMAND --help` lists the options" },
  { "usage.procedure", "the file is not a procedure", "return procedure.define{...} from it" },
} do
  module.error(entry[1], entry[2], entry[3])
end

-- Parameters --------------------------------------------------------------------------------------------------------

module.record("ParamOptions", "One parameter", {
  { "doc", "string", "its description, for help" },
  { "default", "any", "its value if none is given" },
  { "optional", "boolean", "true: without a value it is nil", default = false },
  { "choices", "string[]", "for param.choice: the allowed values" },
  { "lock", "boolean", "for param.host and param.hosts. false: the procedure only reads these hosts, so a run neither"
    .. " locks them nor waits for their locks" },
  { "lock_as", "function", "for param.host, called as lock_as(p). If it returns a name, the run locks only that part of"
    .. " the host, and so blocks only runs with the same name" },
})

local KINDS = {
  { "host", "the name of a host, for `ssh.connect{host = NAME}`, which finds it in the inventory or in ssh_config; "
    .. "only one run at a time may use it" },
  { "hosts", "names of hosts, separated by commas or repeated" },
  { "string", "text" },
  { "strings", "several texts, separated by commas or repeated" },
  { "path", "a file or directory of this machine. The procedure sees it as an absolute path, resolved against the"
    .. " operator's working directory" },
  { "integer", "a whole number" },
  { "number", "a number" },
  { "boolean", "a flag: --name or --no-name" },
  { "duration", "\"30s\"; the procedure sees seconds" },
  { "size", "\"70GiB\"; the procedure sees bytes" },
  { "choice", "one of `choices`" },
}
local param_method, param_methods = module.object("Params", "The kinds of parameters: `procedure.param`")
for _, kind in ipairs(KINDS) do
  param_method { kind[1],
    params = { { "options", "ParamOptions?", "its description and default" } },
    returns = "any",
    returns_doc = "for the field `params` of procedure.define",
    doc = "Declare a parameter: " .. kind[2],
    run = function(options) return params.new(kind[1], options) end,
  }
  -- Without a colon: `param.host{...}`.
  local method = param_methods[kind[1]]
  local all = param_methods
  param_methods[kind[1]] = function(...) return method(all, ...) end
end
module.exports.param = param_methods

-- Definition --------------------------------------------------------------------------------------------------------

module.record("Urgency", "An urgent procedure passes other runs, except urgent ones and those with a block in effect", {
  { "except", "string[]", "further procedures that it never passes, by their library names: those that change the same"
    .. " roles. A procedure that calls one of them counts, too" },
})
module.record("Procedure", "A procedure", {
  { "summary", "string", "one line, for lists", required = true },
  { "source", "string", "the manual and chapter that describe it" },
  { "api", "integer", "not needed; only 2 is accepted" },
  { "command_timeout", "duration", "the default timeout of a command that a step runs, in place of one hour; at least"
    .. " 60s. It does not apply to the site's hooks" },
  { "params", "any", "name -> parameter: the flags on the command line" },
  { "uses", "any", 'module -> "observe", "change" or "destroy": the strongest effect that is allowed; enforced',
    required = true },
  { "on_failure", '"stop"|"ask"|"rollback"',
    "after a failure: stop (it can be resumed), ask, or roll back", default = "stop" },
  { "shardable", "boolean", "true: it handles each host independently, so it may run as a fleet: `opshost help fleets`",
    default = false },
  { "forbid_skips", "string", "why --skip-host and --skip-step are refused, such as the risk of two primaries" },
  { "forbid_until", "string", "why --until is refused, such as a program that must not be ended midway" },
  { "replaceable", "boolean", "true: a new run is safe wherever this one has stopped. Without hosts, it then needs no"
    .. " --if-locked; with hosts, --if-locked also works after an unrepeatable change", default = false },
  { "needs_journal_copy", "boolean", "false: the run continues if the machine of `journal_copy` does not answer",
    default = true },
  { "urgent", "Urgency", "for a failover: other runs and other libraries' settings do not stop it. It implies"
    .. " needs_journal_copy = false" },
  { "after_rollback", "function(any)", "gets the parameters, and returns a warning for the end of a rollback: what the"
    .. " operator has to do, if the undos do not bring the site back" },
  { "run", "function(Context, any)", "the procedure itself, called as run(ctx, p)", required = true },
})

--- The bindings' own default, which a procedure can only raise.
local SHORTEST_DEFAULT_TIMEOUT = 60

local function check_definition(definition)
  local refusal = native.internal("procedure/start/api_refusal")(definition.api)
  if refusal then frames.fail("procedure.definition", refusal) end
  if definition.command_timeout and definition.command_timeout < SHORTEST_DEFAULT_TIMEOUT then
    frames.fail("procedure.definition", "`command_timeout` is " .. native.duration_text(definition.command_timeout)
      .. ", and must be at least 60s. For a shorter limit, give the command itself a `timeout`")
  end
  definition.params = definition.params or {}
  if definition.urgent then definition.needs_journal_copy = false end
  for name, param in pairs(definition.params) do
    params.check_name(name)
    if not params.is_param(param) then
      frames.fail("procedure.definition", 'the parameter "' .. name .. '" is ' .. type(param)
        .. ", expected param.string{...} or another kind of procedure.param")
    end
  end
  native.push_scope { uses = definition.uses }
  native.pop_scope()
  if definition.shardable then native.internal("engine/shardable").parameter(definition) end
  return definition
end

module.fn { "define",
  params = { { "definition", "Procedure", "its description and functions" } },
  returns = "any",
  returns_doc = "the procedure, for its file to return",
  doc = "Define a procedure; its name is the path of its file",
  run = function(definition)
    local procedure = native.mark_procedure({})
    definitions.keep(procedure, check_definition(definition))
    return procedure
  end,
}

module.record("UnfinishedRun", "A run that locks its hosts", {
  { "run", "string", "its id", required = true },
  { "procedure", "string", "the name of its procedure", required = true },
  { "state", "string", "as `opshost runs` shows it", required = true },
  { "note", "string", "the text of --note with which it began" },
})
module.fn { "unfinished",
  params = { { "hosts", "string[]", "names of hosts" },
    { "urgent", "Urgency?", "list only the runs that a procedure with this option would not pass" } },
  returns = "UnfinishedRun[]",
  returns_doc = "the runs, latest first",
  doc = "List the unfinished runs that lock one of these hosts, for a script that advises a command",
  example = [[
for _, run in ipairs(require("ops.procedure").unfinished { "web1" }) do print(run.run, run.state) end]],
  run = function(hosts, urgent)
    local is_test = native.seam and not native.is_recording
    urgent = urgent and urgent.except and urgent
    if is_test or not native.copy_target then return native.internal("journal/locking_runs")(hosts, urgent) end
    return native.internal("team/runs").locking(hosts, urgent)
  end,
}
module.fn { "command_line",
  params = { { "command", "string", 'of opshost, such as "run" or "resume"' },
    { "words", "string[]", "what follows" } },
  returns = "string[]", returns_doc = "the program and its arguments, for `local.run`",
  doc = "Make a command line of this opshost, for a plain script that starts a procedure. `run` and `plan` get the"
    .. " script's project, inventory, limit, sudo user and script directories",
  example = [[
print(table.concat(require("ops.procedure").command_line("run", { "mysql_ha.status" }), " "))]],
  run = function(command, words)
    local argv = native.internal("procedure/start/command_line")(command)
    return table.move(words, 1, #words, #argv + 1, argv)
  end,
}
module.record("Refusal", "Why a plain script does not act", {
  { "procedure", "string", "the name of the script", required = true },
  { "summary", "string", "one line about the script", required = true },
  { "error", "string", "the reason", required = true },
  { "hosts", "string[]", "the hosts that it concerns", required = true },
  { "uses", "any", "as of a procedure: what `on_finish` may do beyond the `uses` of site.lua" },
})
module.fn { "notify",
  params = { { "refusal", "Refusal", "what to report" } },
  returns = "boolean", returns_doc = "false: `on_finish` has failed, or this is a plan or --observe-only",
  doc = "Call `on_finish` of site.lua as for a refused run, for a plain script that a timer runs",
  example = [[
require("ops.procedure").notify { procedure = "watch", summary = "Watch the shop", hosts = {}, error = "it is down" }]],
  run = function(refusal) return native.internal("procedure/start/notifications").refuse(refusal) end,
}
module.fn { "run_id",
  params = {},
  returns = "string", returns_doc = 'the id, or "RUN" without a run, as in its plan',
  doc = "Return the id of the current run, for a message that advises a command. `last` may be another run by then",
  example = [[
print("continue with: opshost resume " .. require("ops.procedure").run_id())]],
  run = function() return run.id or "RUN" end,
}
module.fn { "abandon_advice",
  params = { { "reason", "string", "for --reason" } },
  returns = "string", returns_doc = "\"End this run with `opshost abandon RUN --reason REASON`\"",
  doc = "Return the sentence for a run that can neither finish nor roll back. If the run fails with it, the report"
    .. " offers no resume",
  example = [[
print("db2 is the primary now. " .. require("ops.procedure").abandon_advice "outdated")]],
  run = function(reason) return native.internal("operator/abandon_advice").sentence(reason) end,
}
module.record("LastOptions", "Which runs count", { { "target", "string", "only runs on this host" } })
module.fn { "last",
  params = { { "name", "string", "the procedure" }, { "options", "LastOptions?", "which runs count" } },
  returns = "any", returns_doc = "{run, state, result, facts}, or nil",
  doc = "Read the state of the latest run that sent a change, as ctx:last does, for a script that advises a command",
  example = [[
local stop = require("ops.procedure").last("ark.maintenance.stop", { target = "web1" })
print(stop and stop.state or "never stopped")]],
  run = function(name, options) return native.last_run(name, options.target) end,
}
module.record("SentChange", "The first change that a run has sent to a server in a period", {
  { "run", "string", "the id of the run", required = true },
  { "procedure", "string", "the name of its procedure or script", required = true },
  { "state", "string", "of the run, as `opshost runs` shows it", required = true },
  { "by", "string", "who began the run", required = true },
  { "time", "number", "of the change, in seconds since 1970", required = true },
  { "is_local", "boolean", "true: the server is this machine", required = true },
  { "address", "string", "of another server" },
  { "host", "string", "its name in the inventory" },
  { "cluster", "string", "the context of a Kubernetes cluster" },
})
module.fn { "sent_changes",
  params = { { "since", "duration", "the period, up to now" } },
  returns = "SentChange[]", returns_doc = "one for each run and server, of the latest 1,000 runs",
  doc = "List the servers that recent runs have changed, for a script that reports on a site",
  example = [[
for _, sent in ipairs(require("ops.procedure").sent_changes "1d") do print(sent.run, sent.host) end]],
  run = function(since) return native.internal("journal/sent_changes")(since) end,
}
module.record("OpenBlock", "A block of `ctx:during` that a run has entered, and has not left", {
  { "path", "string", "of the block", required = true },
  { "run", "string", "the id of the run", required = true },
  { "procedure", "string", "its name", required = true },
  { "by", "string", "its user and machine", required = true },
  { "time", "string", "of its last entry, by the clock of that machine", required = true },
  { "advice", "string", "how to end the block", required = true },
})
module.fn { "open_blocks",
  params = { { "host", "any", "a host from ssh.connect" } },
  returns = "OpenBlock[]?", returns_doc = "nil in a test, and if the records are switched off",
  doc = "List the blocks in effect according to the records of runs on a host, for its login and its `as_user`",
  waits = true, timeout = "5s",
  example = [[
local host = require("ssh").connect { host = "web1" }
for _, block in ipairs(require("ops.procedure").open_blocks(host) or {}) do print(block.run, block.path) end]],
  run = function(host) return native.internal("locks/other_runs/open_blocks")(host) end,
}

-- The context -------------------------------------------------------------------------------------------------------

module.record("RetryPolicy", "How often a step's `run` is retried", {
  { "times", "integer", "total number of attempts", default = 3 },
  { "wait", "duration", "pause after the first failure; doubles each time", default = "1s" },
  { "max_wait", "duration", "longest pause", default = "30s" },
})
local HOOK_NAMES = "the names that a computed name can have, so that a misspelt key of a step hook is refused"
module.record("StepOptions", "A step", {
  { "key", "string", "its name in the journal, if the name itself may differ in a resume" },
  { "done", "function", "called as done(s): is the goal reached? Returns a boolean, the observed state and optionally"
    .. " a value" },
  { "run", "function", "called as run(s): makes the change; its result is the step's value", required = true },
  { "trust_done", "boolean", "true: `done` holds only when no change of `run` is missing, so it also finishes a step"
    .. " that was interrupted or has failed" },
  { "verify", "function", "called as verify(s): further checks after `done`. Returns a boolean and the observed"
    .. " state" },
  { "undo", "function", "called as undo(value, s) in a rollback, under the ZooKeeper locks and deadlines around the"
    .. " step. The rollback then waits until `done` is false" },
  { "verify_undo", "function", "called as verify_undo(value, s) after `undo`: is the old state back? Returns a boolean"
    .. " and the observed state. The rollback waits for it instead of `done`" },
  { "timeout", "duration", "how long to wait for the goal after `run`; default 60s. It also raises the default timeout"
    .. " of the step's commands" },
  { "every", "duration", "pause between two checks of the goal", default = "1s" },
  { "retry", "RetryPolicy", "retry `run` after a failure, unless an unrepeatable change was or may have been sent" },
  { "repeatable", "boolean", "true: each of its changes can be sent twice and ends in the same"
    .. " state", default = false },
  { "whole", "boolean", "true: a resume does not continue `run`, and `retry` calls it from its start. An unrepeatable"
    .. " change must be its last one; its commands have a default timeout of 60s" },
  { "may_continue", "function", "for a `run` that can leave out what it has done. Called as may_continue(failure, s)"
    .. " if an unrepeatable change has failed or is in doubt; `failure` is that change's error, or nil. If it returns"
    .. " true, `run` is called again without a question" },
  { "handles_skip", "boolean", "with `may_continue`. true: the answer `skip` does not end an unfinished `run`, but"
    .. " calls it with `s.skipped` set, so that it can ask how much was done by hand" },
  { "assume", "any", "its value in a plan" },
  { "title", "string", "its line on the plan page; of its calls, only commands, SQL and requests appear below it" },
  { "host", "string|boolean", "the name of the host that it changes, for step hooks; false: it has none" },
  { "subject", "string", "the container, service or file that it changes, for step hooks" },
  { "hook_names", "string[]", HOOK_NAMES },
  { "rollback_needs_value", "boolean", "true: the `undo` of another step uses its value, so a `run` hook is refused" },
  { "undo_title", "string", "the same as `title` for its `undo`, on the page of a rollback" },
  { "impact", "string", 'what clients notice, for the plan page; "none" for a stop that they do not notice' },
  { "irreversible", "string", "what no rollback can restore. If the step has no `undo`, a rollback asks before it"
    .. " undoes earlier steps. To refuse the rollback, use ctx:point_of_no_return" },
  { "needs_no_undo", "boolean", "true: its changes do no harm after a rollback, as with `apt-get update`. A rollback"
    .. " passes the step without a question, and lists it only if it is `irreversible`" },
  { "skip_if_unplanned", "boolean", "true: the run can do without the step. A run with --as-planned skips it if the"
    .. " plan has no change of it, instead of stopping" },
  { "sensitive", "boolean", "true: arguments and results of its changes are neither recorded nor shown in plans."
    .. " An error in its `run`, `done`, `verify` or facts names only the program of a command,"
    .. " but quotes what a program or server answered. The state that `done` and `verify` return is recorded and shown",
    default = false },
})
local IN_ROLLBACK = "true: a rollback checks it before the undos of all later steps of its group. false: it judges the"
  .. " new release, so a rollback never checks it. Default: only before a restart that directly follows it"
module.record("ContextWaitOptions", "A step that only waits", {
  { "timeout", "duration", "how long to wait", default = "60s" },
  { "every", "duration", "pause between two checks", default = "1s" },
  { "key", "string", "its name in the journal, if the name itself may differ in a resume" },
  { "title", "string", "its line on the plan page, in place of its name" },
  { "host", "string|boolean", "the name of the host that it checks, for step hooks; false: it has none" },
  { "hook_names", "string[]", HOOK_NAMES },
  { "recheck", "boolean", "false: a resume does not check it again, because the next change makes it false, or a guard"
    .. " checks the same", default = true },
  { "in_rollback", "boolean", IN_ROLLBACK },
})
module.record("RequireOptions", "A precondition", {
  { "recheck", "boolean", "false: a resume does not check it again, because the next change makes it false, or a guard"
    .. " checks the same", default = true },
  { "in_rollback", "boolean", IN_ROLLBACK },
})
module.record("HandlerOptions", "The step of a handler", {
  { "run", "function", "called as run(s): restarts or reloads", required = true },
  { "verify", "function", "the health check after `run`. Returns a boolean and the observed state" },
  { "undo", "function", "called after the body is undone; default: `run`, if the handler is repeatable" },
  { "verify_undo", "function", "the check after that; default without `undo`: `verify`" },
  { "running", "function", "called before the body: does the service run? If not, a rollback calls `stop` first and"
    .. " does not call `run`. Not needed if `run` uses ops.service" },
  { "stop", "function", "stops the service; required with `running`" },
  { "hook_names", "string[]", HOOK_NAMES },
  { "title", "string", "its line on the plan page; of its calls, only commands, SQL and requests appear below it" },
  { "impact", "string", "what clients notice, for the plan page" },
  { "timeout", "duration", "how long to wait for `verify`; default 60s. It also raises the default timeout of the"
    .. " commands in `run` and `undo`" },
  { "every", "duration", "pause between two checks", default = "1s" },
  { "repeatable", "boolean", "false: a resume asks before it repeats a command of `run`, and a rollback never calls"
    .. " `run`", default = true },
})
module.record("DuringOptions", "A state that holds while a block runs", {
  { "enter", "function", "called as enter(s): makes the state hold. Its result is recorded", required = true },
  { "leave", "function", "called as leave(value, s) with the result of `enter`: ends the state", required = true },
  { "find_value", "function", "called as find_value(s) if `enter` was cut off: looks up the value for `leave`, or"
    .. " returns nil. Without it, opshost asks you to end the state by hand" },
  { "deletes_only_its_own", "boolean", "true: `leave` deletes only what `enter` has created, such as a silence, so a"
    .. " plan does not list that as irreversible" },
  { "verify", "function", "the health check before `leave`. Returns a boolean and the observed state. It counts only"
    .. " if `active` still holds afterwards" },
  { "verify_undo", "function", "the health check in a rollback; default: `verify`" },
  { "verify_after_leave", "boolean", "true: `verify` follows `leave`, as the check of a service that `leave` starts",
    default = false },
  { "active", "function", "returns true if the state holds now. A state that held before the block is neither entered"
    .. " nor left; one that has ended before a resume is entered again" },
  { "on_failure", '"stay"|"leave"', "after a failure or an interrupt. stay: a broken host gets no traffic; leave: for a"
    .. " silence", default = "stay" },
  { "recheck", "boolean", "false: the body does not depend on the state, as with a silence. A resume that enters the"
    .. " block again then repeats no check, fact or finished step for that reason, and `verify` needs no state",
    default = true },
  { "timeout", "duration", "how long to wait for `verify`; default 60s. It also raises the default timeout of the"
    .. " commands in `enter` and `leave`" },
  { "every", "duration", "pause between two checks", default = "1s" },
  { "repeatable", "boolean", "true: each change of `enter` and `leave` can be sent twice", default = false },
  { "sensitive", "boolean", "true: arguments and results of these changes are neither recorded nor shown in plans",
    default = false },
})
module.record("StepResult", "The result of a step", {
  { "changed", "boolean", "true: a change was sent, or may have been, also before a resume", required = true },
  { "seen", "any", "the last state that `done` or `verify` observed" },
  { "value", "any", "the result of `run`, or the value of `done`; reading it raises if there is none" },
})
module.record("GuardOptions", "A guard", {
  { "in_rollback", "boolean", "By default a rollback checks it before the undos of the body, and asks if it is false."
    .. " true: it refuses each change of those undos then. false: it checks it only before a restart in the body" },
})
module.record("FactOptions", "A fact", {
  { "assume", "any", "its value in a plan, if it is unknown there" },
  { "if_unrecorded", "any", "its value in the rollback or clean-up of a run that began before this fact was added; "
    .. "without it, the steps after the fact cannot be undone" },
  { "recheck", "boolean", "false: a resume never reads it again, as for a time or a state from before the run's"
    .. " changes. Default: true, except in the built-in libraries" },
})
module.record("CleanupOptions", "A clean-up", {
  { "timeout", "duration", "how long it may take", default = "60s" },
  { "title", "string", "its line on the plan page; of its calls, only commands, SQL and requests appear below it" },
})
module.record("GroupOptions", "How a group runs", {
  { "on_error", '"stop"|"collect"', "reaction to the first error of a fiber", default = "stop" },
})
module.record("SectionOptions", "A section of a manual", {
  { "title", "string", "its heading in a runbook; default: from `section_titles` of the procedure's library" },
  { "deviation", "string", "how and why its steps differ from the manual" },
})
module.record("EachOptions", "How a fan-out runs", {
  { "parallel", "integer", "number of items at the same time", default = group.DEFAULT_PARALLEL },
  { "on_error", '"stop"|"collect"',
    "stop: the first error ends the fan-out and is raised; collect: continue, see .failed", default = "stop" },
})
module.record("RollingOptions", "How to process hosts in batches", {
  { "serial", "any", "hosts in a batch: a number, or a percentage such as \"25%\"", default = 1 },
  { "max_fail", "integer", "number of hosts that may fail before the rest is stopped", default = 0 },
})

local method, context = module.object("Context", "The first argument of a procedure's `run`: its methods record their"
  .. " results in the journal. The field `ctx.planning` is true in a plan")
definitions.context = context

--- Only a `timeout` that the script has given applies to commands.
local function with_timeout(options)
  options.command_timeout, options.timeout = options.timeout, options.timeout or 60
  return options
end

method { "fact",
  params = { { "name", "string", "its name" }, { "fn", "function", "reads the value" },
    { "options", "FactOptions?", "its value in a plan" } },
  returns = "any", returns_doc = "the value as it was recorded", waits = true,
  raises = { "procedure.not_data", "procedure.path_used" },
  doc = "Read a value and record it. A resume uses the same value, unless it has repeated an earlier step or has"
    .. " entered the block around it again",
  run = recorded.fact }
method { "try",
  params = { { "name", "string", "its name" }, { "fn", "function", "the function that may fail" },
    { "codes", "string[]", "the error codes to catch" } },
  returns = "any", returns_doc = "the results of fn; or nil and the error, if its code is listed", waits = true,
  raises = { "ops.unknown_code", "procedure.not_data" },
  doc = "Catch the listed errors and record the outcome; a resume takes the same branch",
  run = try.run }
method { "require",
  params = { { "name", "string", "the condition" }, { "fn", "function", "returns a boolean and the observed state" },
    { "options", "RequireOptions?", "whether a resume checks it again" } },
  waits = true, raises = { "procedure.require", "procedure.not_boolean" },
  doc = "Check a precondition. A resume checks it again until a later change has taken effect",
  run = function(name, fn, options)
    if not native.step_path() or run.mode == "plan" then return recorded.require(name, fn, options) end
    native.internal("ctx/in_step").require(name, fn)
  end }
method { "guard",
  params = { { "name", "string", "the condition" }, { "fn", "function", "returns a boolean and the observed state" },
    { "body", "function", "the changes that it protects" },
    { "options", "GuardOptions?", "whether it applies to a rollback" } },
  returns = "any", returns_doc = "the results of body", waits = true,
  raises = { "procedure.guard", "procedure.not_boolean" },
  doc = "Check a condition before every change in the body; the changes are sent one at a time",
  run = recorded.guard }
method { "step",
  params = { { "name", "string", "its name" },
    { "options", "StepOptions|function", "its functions and options; a function alone is its `run`" } },
  returns = "StepResult", waits = true,
  raises = { "procedure.goal", "procedure.not_boolean", "procedure.step_in_step", "procedure.path_used",
    "procedure.refused", "answer.needed" },
  doc = "Make changes as one recorded step; skipped if its goal is already reached",
  run = function(name, options)
    if type(options) == "function" then options = { run = options, every = 1 } end
    return hooked.step(name, with_timeout(options))
  end }
method { "wait",
  params = { { "name", "string", "its name" },
    { "fn", "function", "only reads; returns a boolean, the observed state and optionally a value" },
    { "options", "ContextWaitOptions?", "how long and how often to check" } },
  returns = "StepResult", waits = true,
  raises = { "procedure.goal", "procedure.not_boolean", "procedure.step_in_step", "procedure.path_used" },
  doc = "Wait until a condition holds, as a step without changes. After a timeout, a resume waits again, also"
    .. " until a later change has taken effect. Inside a step it simply waits",
  run = function(name, fn, options)
    options.run, options.is_wait, options.roots = function() end, true, { done = fn }
    function options.done(s)
      local ok, reached, seen, value = native.pcall(fn, s)
      if ok then return reached, seen, value end
      local code = native.is_error(reached) and not native.is_stop(reached) and reached.retryable and reached.code
      -- A program cannot run in a pod that is still starting.
      if code == "k8s.cannot_start" or code == "k8s.invalid" then return false, reached.message end
      error(reached, 0)
    end
    if native.step_path() then return native.internal("ctx/in_step").wait(name, options) end
    return hooked.step(name, options)
  end }
method { "handler",
  params = { { "name", "string", "its name" }, { "step", "HandlerOptions", "what to do after a change" },
    { "body", "function", "the steps that it watches" } },
  returns = "StepResult", waits = true, raises = { "procedure.goal", "procedure.not_boolean", "procedure.path_used" },
  doc = "Run the body, then the step if the body changed something. A rollback undoes the body, then runs the step"
    .. " again",
  run = function(name, step, body)
    return native.internal("ctx/handler").run(name, with_timeout(step), body)
  end }
method { "during",
  params = { { "name", "string", "the state" }, { "state", "DuringOptions", "how to enter, verify and leave it" },
    { "body", "function", "the steps that need it; their paths begin with its name" } },
  returns = "any", returns_doc = "the result of body", waits = true,
  raises = { "procedure.goal", "procedure.not_boolean", "procedure.step_in_step", "procedure.path_used",
    "procedure.refused", "answer.needed" },
  doc = "Hold a state, such as a drain or a silence, while the body runs. A resume and a rollback enter it again",
  run = function(name, state, body)
    return native.internal("ctx/during")(name, with_timeout(state), body)
  end }
method { "group",
  params = { { "name", "string", "its name" },
    { "fn", "function", "called as fn(group); group:spawn(fn) starts a fiber" },
    { "options", "GroupOptions?", "reaction to errors" } },
  returns = "any", returns_doc = "the results of fn", waits = true, raises = { "group.failed" },
  doc = "Group steps: their paths begin with its name, and its clean-ups run at its end",
  run = group.group }
method { "section",
  params = { { "id", "string", 'its number in the manual or runbook, such as "3.5"' },
    { "options", "SectionOptions|function", "its title and a deviation; without these, the body" },
    { "body", "function?", "the steps of the section" } },
  returns = "any", returns_doc = "the results of body", waits = true,
  doc = "Mark steps as a section of a manual. Their paths stay the same",
  run = function(id, options, body)
    if (type(options) == "function") == (body ~= nil) then
      frames.fail("usage.argument", "Context:section takes one function, as its last argument")
    end
    if not native.is_plan() then return hooked.section(id, body or options) end
    return native.internal("engine/plans/planned").in_section(id, body and options or {}, hooked.section, id,
      body or options)
  end }
method { "each",
  params = { { "list", "any[]", "the items; their names must be the same in a resume" },
    { "options", "EachOptions?", "number of parallel items, reaction to errors" },
    { "fn", "function", "called as fn(item, index)" } },
  returns = "any", returns_doc = "see ops.each", waits = true, raises = { "group.failed" },
  doc = "Run a function for every item, several at the same time, each in its own group",
  run = group.each }
method { "rolling",
  params = { { "hosts", "any[]", "the hosts" },
    { "options", "RollingOptions?", "size of a batch, number of allowed failures" },
    { "fn", "function", "called as fn(host)" } },
  returns = "any", returns_doc = "see ops.each", waits = true, raises = { "group.failed" },
  doc = "Run a function for every host, in batches",
  run = group.rolling }
method { "call",
  params = { { "name", "string", "the procedure" }, { "params", "any", "its parameters" } },
  returns = "any", returns_doc = "the result of its `run`",
  raises = { "gate.undeclared", "usage.parameter", "usage.procedure" },
  doc = "Run another procedure as part of this one",
  run = function(name, given) return group.call(name, given or {}) end }
method { "cleanup",
  params = { { "name", "string", "its name" }, { "fn", "function", "reverts something; its changes must be"
    .. " repeatable" },
    { "options", "CleanupOptions?", "how long it may take" } },
  waits = true, raises = { "procedure.path_used" },
  doc = "Register a clean-up for the end of the group, also after a failure; pending until it succeeds",
  run = cleanup.register }
method { "point_of_no_return",
  params = { { "name", "string", "its name" }, { "reason", "string", "why the run cannot be undone after it" } },
  raises = { "procedure.path_used", "procedure.step_in_step", "procedure.refused", "answer.needed" },
  doc = "Refuse a rollback of the run once a later step may have sent a change. The run can still be resumed",
  run = function(name, reason) native.internal("engine/no_return").mark(name, reason) end }
module.record("RollbackOfferOptions", "A condition for the offer of a rollback", {
  { "after_kill", "boolean", "offer it after a kill, when the function cannot be called", default = false },
})
method { "offer_rollback_if",
  params = { { "fn", "function", "only reads; returns true if the undos would not refuse now" },
    { "options", "RollbackOfferOptions?", "what holds after a kill" } },
  waits = true,
  doc = "From here on, offer a rollback after a failure only if the function returns true then. For undos that refuse"
    .. " in some states; `resume --rollback` still calls them",
  run = function(fn, options) native.internal("operator/rollback_offer").add(fn, options) end }
method { "allow_beside",
  params = { { "procedures", "string[]", "their names" } },
  doc = "From here on, let these procedures use the run's hosts without --if-locked, also while the run waits at a"
    .. " terminal. All others stay locked out",
  run = function(procedures) native.internal("locks/locks").allow_beside(procedures) end }
native.internal("ctx/batches_method")(module, method)
native.internal("ctx/people_methods")(module, method)
method { "last",
  params = { { "name", "string", "the procedure" }, { "options", "LastOptions?", "which runs count" } },
  returns = "any", returns_doc = "{state, result, facts}, or nil",
  doc = "The state of the latest run that sent a change",
  run = function(name, options)
    if run.definition.shardable then
      native.internal("engine/shardable").refuse_method("last", "a pod has no run history")
    end
    return native.last_run(name, options.target)
  end }
method { "raise_hook_errors",
  params = {},
  doc = "Stop the run if a ctx:try has caught the error of a site's hook. Call it when the work that must not be cut"
    .. " short has ended, such as a switch. ctx:call and ctx:rolling do the same after their work",
  example = [[
ctx:raise_hook_errors()]],
  run = function() native.internal("engine/hook_errors").raise() end }
native.internal("ctx/talk_methods")(module, method)

return module.seal()
