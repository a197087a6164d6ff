-- The rules of the engine, in the order in which each point of the step machine calls them (points.lua).
local native = ...

local attempts = native.internal("engine/attempts")
local frames = native.internal("process/frame")
local held = native.internal("process/held_locks")
local hook_errors = native.internal("engine/hook_errors")
local points = native.internal("process/points")
local ready_steps = native.internal("process/ready_steps")
local run = native.internal("process/run")
local site_file = native.internal("site/file")
local skips = native.internal("operator/questions/skips")
local steps = native.internal("engine/step")
local tolerated = native.internal("engine/tolerated")

---@return boolean
local function goes_forward() return run.mode == "run" end

---@return boolean
local function resumes() return run.resuming and run.mode == "run" end

---@return boolean
local function resumes_edited() return resumes() and native.internal("resume/dropped_steps").is_active end

---@return boolean
local function may_roll_back() return run.rolls_back or run.mode == "run" and run.on_failure ~= "stop" end

---@return boolean
local function sends_changes() return not native.is_plan() end

---@return boolean
local function has_host_records() return held.has_host_records end

---@return boolean
local function has_handlers_to_check()
  return goes_forward() and not skips.has_pending and (run.handlers[1] or held.inherited_handlers()[1]) ~= nil
end

---@return boolean
local function has_skipped_work()
  local has_skipped_verify = held.is_unlocked() and attempts.skipped_verify[1] ~= nil
  return not run.shard and (steps.skipped_handlers[1] ~= nil or has_skipped_verify)
end

--- Each rule has its module, and its promise above it. The module is loaded only if `when` holds. A rule without `when`
--- applies as soon as something else has loaded its module, such as the first ctx:secret.
---@type { [1]: string, when: (fun(): any)? }[]
local RULES = {
  -- The steps that an edited script no longer reaches are known, each with its place in the script.
  { "resume/dropped_steps" },
  -- A clean-up runs at the end of its group, also after a failure.
  { "engine/cleanup" },

  -- No change stores a placeholder for a lost secret, or a new secret that an earlier step has not stored.
  { "resume/unused_secret" },
  -- A resume asks before it stores another value of a secret than earlier steps have stored.
  { "inputs/sent_secrets", when = sends_changes },
  -- A local file that a step sends counts as an input of the run.
  { "resume/inputs", when = sends_changes },
  -- No change overwrites the work of a later run, or touches a subject of an unfinished one.
  { "locks/subject_gate", when = function() return sends_changes() and not run.shard and run.mode ~= "settle" end },
  -- Runs of other machines see this run on each ssh host before its first change there, and this run sees them.
  { "locks/other_runs/host_records", when = has_host_records },

  -- A resume asks before it works on a host that has left the inventory.
  { "inputs/departed_hosts" },
  -- A resume asks before it continues with edited inputs that finished steps have used.
  { "inputs/old_content" },
  -- No work begins with a lost variable, unless the operator accepts that.
  { "resume/variable_question", when = function() return run.id end },
  -- A resume asks before it continues without a finished step that an edit has removed or renamed.
  { "resume/dropped_check", when = resumes_edited },
  -- A renamed step does not send its change a second time without a question.
  { "resume/repeated_work", when = resumes_edited },
  -- No run ends as done with a failed step that nobody has handled.
  { "resume/unreached", when = goes_forward },
  -- A resume reaches every finished step, or asks.
  { "resume/unvisited", when = resumes },

  -- A resume asks the questions that the journal already shows before its first change.
  { "resume/ask_first", when = function() return resumes() and not run.resume_plan end },
  -- The function of a step runs only while the blocks around it are in effect.
  { "engine/block" },
  -- A check lasts until the change that it protects. Otherwise a resume checks again.
  { "resume/rechecks", when = frames.may_run_again },
  -- A rollback knows the checks before each step whose undo may restart a server.
  { "rollback/restarts", when = may_roll_back },
  -- A rollback also undoes the runs that this one has replaced.
  { "rollback/replaced_runs" },
  -- A rollback asks before it passes an irreversible step.
  { "rollback/irreversible", when = may_roll_back },
  -- A resume names the finished steps that the late work of a skipped host may have outdated.
  { "resume/late_work", when = resumes },
  -- A finished step runs again, or the operator keeps it, if its block was left since.
  { "resume/outdated_step", when = resumes },

  -- The error of a site's hook counts, also if a library has caught it.
  { "procedure/failed_hooks", when = hook_errors.has_caught },
  -- A hook of the site that matches no step is reported.
  { "engine/hook_keys", when = function() return site_file.in_use.steps and not skips.items[1] end },
  -- A run names the handlers and checks that it skips because an earlier run has made their changes.
  { "locks/earlier_run", when = has_skipped_work },
  -- A run locks each host that it changes, and answers for the blocks of a run that it has replaced.
  { "locks/locks", when = function() return run.mode ~= "plan" end },
  -- A run whose hosts have failed within max_fail ends as failed.
  { "procedure/failed_hosts", when = function() return goes_forward() and tolerated.hosts[1] end },
  -- A handler that a caught failure has left out is named.
  { "locks/due_handlers", when = has_handlers_to_check },
  -- A resume ends by comparing its ready steps with their targets.
  { "ensure/resume/comparison",
    when = function() return resumes() and (ready_steps.all[1] or ready_steps.left_out[1]) end },
  -- A block that a run of another machine has left in effect is taken over or named.
  { "locks/other_runs/foreign_blocks", when = has_host_records },
}

local rules = {}

--- Chooses the rules that apply now. Call it when the mode has changed, and when the script has returned.
function rules.choose()
  local modules = {}
  for _, rule in ipairs(RULES) do
    local applies = not rule.when or rule.when()
    if applies and rule.when then native.internal(rule[1]) end
    if applies then table.insert(modules, rule[1]) end
  end
  points.use(modules)
end

-- prelude.lua calls this hook. The refusals of --limit and of the inventory come before all rules.
local refusals = native.before_change
---@param ... any
function native.before_change(...)
  if refusals then refusals(...) end
  points.call("before_change", ...)
end

return rules
