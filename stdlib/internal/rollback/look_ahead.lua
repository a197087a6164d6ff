-- Before its first change, a rollback plans the undos of its ready steps, and asks once about all their obstacles.
-- The script's own undos are not called for that: they may change its variables, and what they read depends on the
-- undos before them.
local native = ...

local run = native.internal("process/run")
local causes = native.internal("rollback/obstacle_cause")
local frames = native.internal("process/frame")
local listed_obstacles = native.internal("rollback/listed_obstacles")
local obstacles = native.internal("process/obstacles")
local text = native.internal("front/text")

local look_ahead = {}

local MOST_NAMED = 20

--- The last part of the error codes of a host that does not answer.
local NO_ANSWER = { unreachable = true, lost = true, timeout = true }

local MEANINGS = { keep = "leave these as they are, for good, and undo the rest",
  restore = "save what is there, and restore these anyway", stop = "change nothing now",
  revert = "take back only this run's keys and lines, and keep all other changes" }

--- What the look has found, and the rollback has not yet reached.
---@type procedure.Obstacle[]
local ahead = {}

--- What an automatic rollback has left for the operator.
---@type procedure.Obstacle[]
local postponed = {}

---@type table<string, "keep"|"restore"|"revert"|nil>  by the `what` of an obstacle: the answer at the terminal
local answered = {}

local forbids_keeping, is_automatic = false, false

---@param undo procedure.Undo
---@return string?  the item of a fan-out that it belongs to
function look_ahead.item_of(undo) return undo.frame.item_host or undo.frame.item end

---@param fn function
local function as_plan(fn)
  -- The rollback itself prints and records all of that.
  local outer_kind, outer_plan = native.set_dry_run("silent"), native.begin_inner_plan(true)
  local ok, failure = native.pcall(fn)
  native.end_inner_plan(outer_plan)
  native.set_dry_run(outer_kind)
  native.internal("ensure/model").forget()
  native.internal("plan/texts").forget_all()
  native.internal("engine/handled_services").forget_plan()
  if not ok then error(failure, 0) end
end

--- Marks the obstacles that an earlier undo may remove.
---@param findings procedure.UndoFindings
function look_ahead.judge(findings)
  for _, obstacle in ipairs(findings.met) do obstacle.is_uncertain = causes.may_be_removed(findings.undo, obstacle) end
end

--- Any other failure of a planned undo is no obstacle: an earlier undo or the time until then may cure it.
---@param undos procedure.Undo[]
---@param scope_of fun(undo: procedure.Undo): table
---@return table<string, true?>  the items that have an obstacle whose change is still in effect
local function look(undos, scope_of)
  local blocked_items, unreachable, half_restored_hosts = {}, {}, {}
  for _, undo in ipairs(undos) do
    local record, item = native.step_state(undo.path), look_ahead.item_of(undo)
    if (undo.options or {}).is_ready_step and not unreachable[item or ""] then
      local changes_before = native.planned_changes()
      undo.planned_copies = 0
      local findings, ok, failure = obstacles.watch(undo, frames.scoped, scope_of(undo), undo.options.undo, undo.value,
        undo.s)
      if not ok and native.is_stop(failure) and failure.code ~= "plan.unknown" then error(failure, 0) end
      -- Each further undo on that host would wait for its timeout, too.
      if not ok and native.is_error(failure) and NO_ANSWER[failure.code:match("[^.]*$")] then
        unreachable[item or ""] = true
      end
      -- An interrupted undo is planned too, because later undos may need its effect. But its command may still be
      -- running, and a half-restored state is no obstacle: the undo waits for the command, and then checks again.
      local host = undo.options.host or ""
      local is_interrupted = record ~= nil and record.state == "begun" and not undo.options.is_only_obstacle
      if is_interrupted and (not ok or findings.met[1]) then
        half_restored_hosts[host] = true
        obstacles.expected[findings.step] = true
        findings.met = {}
      end
      look_ahead.judge(findings)
      local sends_nothing = ok and native.planned_changes() == changes_before + undo.planned_copies
      undo.only_obstacles = sends_nothing and findings.met[1] and findings.met or nil
      for _, obstacle in ipairs(findings.met) do
        if half_restored_hosts[host] and not causes.is_permanent(obstacle) then obstacle.is_uncertain = true end
        obstacles.expected[findings.step] = true
        forbids_keeping = forbids_keeping or findings.forbids_keeping
        if not text.find(ahead, obstacle.what, "what") then table.insert(ahead, obstacle) end
        if item and obstacle.is_in_effect and not obstacle.is_uncertain then blocked_items[item] = true end
        obstacle.item, obstacle.host = item, undo.frame.item_host
      end
    end
  end
  return blocked_items
end

--- True if `revert` takes back at least one step on the obstacle's file.
---@param obstacle procedure.Obstacle
---@return boolean
local function can_revert(obstacle) return (obstacle.reverts or {}).some == true end

--- What the obstacle's line says about `revert`; nil: that answer takes back all of it.
---@param obstacle procedure.Obstacle
---@return string?
local function revert_limit(obstacle)
  local reverts = obstacle.reverts or { keeps = true }
  if not reverts.keeps then return nil end
  return text.join(": ", reverts.some and "revert keeps a part of it" or "revert keeps it", reverts.problem)
end

---@param list procedure.Obstacle[]
---@return { keep: boolean, restore: boolean, revert: boolean }  the answers that let the rollback go on
local function choices_for(list)
  local restorable = #text.map(list, function(obstacle) return obstacle.can_restore end)
  local reverts_some, reverts_all = text.any(list, can_revert), not text.any(list, revert_limit)
  return { keep = not forbids_keeping, restore = restorable > 0 and (not forbids_keeping or restorable == #list),
    revert = reverts_some and (not forbids_keeping or reverts_all) }
end

---@param list procedure.Obstacle[]
---@return string
local function text_of(list)
  local notes, choices = {}, choices_for(list)
  for _, obstacle in ipairs(list) do
    local limit = (choices.revert or run.options.obstacles == "revert") and revert_limit(obstacle)
    notes[#notes + 1] = limit and native.printable(("%s: %s"):format(obstacle.what, limit)) or nil
    for _, entry in ipairs(obstacles.consequences(obstacle)) do
      notes[#notes + 1] = native.printable(("With the link, %s stays too: %s"):format(entry.what, entry.reason))
    end
    notes[#notes + 1] = obstacle.needs and obstacle.is_in_effect and obstacle.host and not forbids_keeping
      and native.printable(("To leave all of %s as it is, add --skip-host %s"):format(obstacle.host,
        native.shell_word(obstacle.host))) or nil
  end
  local ending = table.concat(text.append({ "" }, text.unique(notes), MOST_NAMED), "\n")
  if not list[2] then return list[1].error.message .. ending end
  local lines = text.map(list, function(obstacle)
    return ("%s: %s%s%s"):format(obstacle.what, obstacle.reason,
      obstacle.is_uncertain and " (an earlier undo may correct that)" or "",
      choices.restore and not obstacle.can_restore and "; it can only be kept" or "")
  end)
  local command = native.internal("operator/command")
  local plan = command.with({ verb = "plan" }, "--rollback", native.run_folder().id)
  return ("the rollback has %d obstacles:"):format(#list) .. text.listing(lines, MOST_NAMED) .. ending
    .. (native.is_plan() and "" or "\nFor the details: " .. command.line(plan))
end

--- It has the code of the first obstacle, as the undo itself would have.
---@param list procedure.Obstacle[]
---@return table
function look_ahead.error_of(list)
  local choices = choices_for(list)
  local listed = text.map(list, function(obstacle)
    return { what = obstacle.what, reason = obstacle.reason, step = obstacle.step, code = obstacle.error.code,
      can_restore = obstacle.can_restore or false, can_revert = can_revert(obstacle) }
  end)
  return native.new_error(list[1].error.code, text_of(list), { target = not list[2] and list[1].error.target or nil,
    detail = { obstacles = listed, can_keep = choices.keep, can_restore = choices.restore,
      can_revert = choices.revert } })
end

--- Raises unless the operator wants to go on.
---@param list procedure.Obstacle[]
local function ask(list)
  local choices, answer = choices_for(list), run.options.obstacles
  local words = text.map({ "stop", "keep", "restore", "revert" }, function(word)
    return choices[word] ~= false and word
  end)
  if not answer and not run.options.yes and native.has_terminal() and words[2] then
    local meanings = text.map(words, function(word) return ("  %-8s %s"):format(word, MEANINGS[word]) end)
    answer = native.internal("operator/questions/question").choose_at_terminal(
      text_of(list):gsub("^%l", string.upper) .. "\n" .. table.concat(meanings, "\n"), words)
  end
  local is_allowed = obstacles.is_answer(answer) and (not forbids_keeping or choices[answer])
  if not is_allowed then error(look_ahead.error_of(list), 0) end
  for _, obstacle in ipairs(list) do answered[obstacle.what] = answer end
end

---@param obstacle procedure.Obstacle  that the rollback has reached
---@return "keep"|"restore"|"revert"|"postpone"
local function decide(obstacle)
  ahead = text.map(ahead, function(other) return other.what ~= obstacle.what and other end)
  if not is_automatic then
    if not answered[obstacle.what] then ask(text.append({ obstacle }, ahead)) end
    return answered[obstacle.what]
  end
  if not text.find(postponed, obstacle.what, "what") then table.insert(postponed, obstacle) end
  if obstacle.is_in_effect or forbids_keeping then look_ahead.report_postponed(true) end
  return "postpone"
end

--- Raises if an automatic rollback has left obstacles.
---@param stops boolean?  it ends before its last undo, so the obstacles of the remaining ones count, too
function look_ahead.report_postponed(stops)
  if not postponed[1] then return end
  local list = text.append({}, postponed)
  for _, obstacle in ipairs(stops and ahead or {}) do
    list[#list + 1] = not text.find(list, obstacle.what, "what") and obstacle or nil
  end
  error(look_ahead.error_of(list), 0)
end

--- True if the operator's answer keeps all that this undo would restore, so that it will send nothing.
---@param undo procedure.Undo
---@return boolean
function look_ahead.keeps_all(undo)
  if not undo.only_obstacles or undo.frame.forbid_skips then return false end
  for _, obstacle in ipairs(undo.only_obstacles) do
    local answer = answered[obstacle.what] or run.options.obstacles
    if not obstacles.is_kept_by(obstacle, answer) then return false end
    if obstacle.is_uncertain and not causes.depends_only_on_blocks(undo, obstacle) then return false end
  end
  return true
end

--- Lets the plan of a rollback know in advance what --obstacles keeps.
---@param undos procedure.Undo[]
---@param scope_of fun(undo: procedure.Undo): table
function look_ahead.for_plan(undos, scope_of)
  if not run.options.obstacles then return end
  obstacles.begin_pass()
  as_plan(function() look(undos, scope_of) end)
end

--- Raises if an earlier process has listed obstacles, and there is a further one now. --obstacles accepts that list.
local function refuse_unlisted()
  local is_listed = listed_obstacles.read()
  local function is_new(obstacle)
    return not obstacle.is_uncertain and not is_listed[native.redact_as_stored(obstacle.step or "")]
  end
  if next(is_listed) and text.any(ahead, is_new) then error(look_ahead.error_of(ahead), 0) end
end

--- Looks at all undos, and asks. An automatic rollback asks nothing: it gets the items that it has to leave untouched.
---@param undos procedure.Undo[]
---@param scope_of fun(undo: procedure.Undo): table
---@param after_failure boolean
---@return table<string, true?>
function look_ahead.run(undos, scope_of, after_failure)
  local answer, blocked_items = run.options.obstacles, {}
  obstacles.begin_pass()
  local asks_at_each_undo = run.on_failure == "repl"
    or run.on_failure == "ask" and native.has_terminal() and (run.options.on_failure or run.options.yes)
  -- A test or a recording would see each read twice.
  if not answer and (native.seam or asks_at_each_undo) then return {} end
  is_automatic = answer == "postpone" or not answer and after_failure and run.on_failure == "rollback"
  obstacles.decide = decide
  if text.any(undos, function(undo) return (undo.options or {}).is_ready_step end) then
    as_plan(function() blocked_items = look(undos, scope_of) end)
    obstacles.begin_pass()
  end
  if is_automatic then
    postponed = text.map(ahead, function(obstacle) return blocked_items[obstacle.item or ""] and obstacle end)
    -- Without a fan-out nothing tells which undos are those of the host that cannot go back.
    for _, obstacle in ipairs(ahead) do
      if obstacle.needs and obstacle.is_in_effect and not obstacle.item and not obstacle.is_uncertain then
        error(look_ahead.error_of(ahead), 0)
      end
    end
    return blocked_items
  end
  if answer and ahead[1] then refuse_unlisted() end
  if text.find(ahead, false, "is_uncertain") then ask(ahead) end
  return {}
end

return look_ahead
