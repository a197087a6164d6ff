-- What holds of every procedure. Each property takes a case and returns nothing, or what it saw and the lines of a
-- shell script that show it.
local data = require "data"
local model = require "stdlib.property.model"
local questions = require "stdlib.property.questions"
local source = require "stdlib.property.source"
local world = require "stdlib.property.world"

local properties = {}

local GATES = { "ok1", "ok2" }
local MOST_SESSIONS = 12

local function with_world(case, open, fn)
  local w = world.new(case, function(place) return source.files(case, place) end)
  if open then
    for _, gate in ipairs(GATES) do w:open(gate) end
  end
  local results = { pcall(fn, w) }
  w:delete()
  if not results[1] then error(results[2], 0) end
  return unpack(results, 2, 4)
end

local function difference(expected, seen)
  for name, text in pairs(expected) do
    if seen[name] ~= text then return ("%s is %q instead of %q"):format(name, tostring(seen[name]), text) end
  end
  for name in pairs(seen) do
    if not expected[name] then return name .. " was left behind" end
  end
  return nil
end

-- What must happen once may happen in another order where a clean-up made steps run again.
local function sorted_lines(files)
  local made = {}
  for name, text in pairs(files) do made[name] = text end
  for _, name in ipairs { "list", "log" } do
    local lines = {}
    for line in (made[name] or ""):gmatch("[^\n]+") do lines[#lines + 1] = line end
    table.sort(lines)
    made[name] = table.concat(lines, " ")
  end
  return made
end

local function output(result)
  return ("exit code %s\n%s%s"):format(tostring(result.exit_code or result.signal), result.stdout, result.stderr)
end

local OPEN = "touch ok1 ok2"
local PROCEDURE = "../procedure.lua"
local ANSWERS = { "--answers", "../answers.json" }
local RUN = '"$opshost" run --scripts ../site ../procedure.lua --answers ../answers.json; echo "exit code $?"'

local function find_node(body, name)
  for _, node in ipairs(body) do
    if node.name == name then return node end
    local found = node.body and find_node(node.body, name)
    if found then return found end
  end
  return nil
end

-- The plan -----------------------------------------------------------------------------------------------------------

-- Of a file that is written a journal has the size, of a plan the text.
local function call_text(change)
  local arguments = change.arguments
  if change["function"]:find("write_file$") then
    return ("%s: write %s, %d bytes"):format(change.step, arguments[1],
      type(arguments[2]) == "table" and arguments[2].bytes or #arguments[2])
  end
  return change.step .. ": " .. data.to_json(arguments)
end

-- A plan that does not know the answers has '<answer to "PATH">' in their place.
local function fill_in(changes, answers)
  for _, change in ipairs(changes) do
    for i, argument in ipairs(change.arguments) do
      local path = type(argument) == "string" and argument:match('^<answer to "(.*)">$')
      if path then change.arguments[i] = answers[path] end
    end
  end
end

local function sent_changes(records)
  local sent = {}
  for _, record in ipairs(records) do
    if record.k == "intent" then sent[#sent + 1] = record end
  end
  return sent
end

local function calls(changes)
  local texts = {}
  for i, change in ipairs(changes) do texts[i] = call_text(change) end
  return table.concat(texts, "\n")
end

local function check_plan(case, w, planned)
  local wrong = difference(case.files, w:files()) or w:has("state") and "there is a state folder"
  if wrong then return "after a plan " .. wrong end
  if planned.exit_code ~= 0 and planned.exit_code ~= 10 and model.run(case).state == "done" then
    return "the plan of a run that comes to its end ends with " .. output(planned)
  end
end

local ENDS_ALONE = { step = true, group = true, item = true, cleanup = true }

-- What the plan says it cannot know. told(path): of this step or a group around it, or of what the script goes by.
local function announcements(case, plan)
  local of_steps, of_script = {}, false
  local function add(path)
    local node = path and find_node(case.body, path:match("[^/ ]+$"))
    if not node or ENDS_ALONE[node.kind] then
      of_steps[path or ""] = true
      of_script = of_script or not node
    else
      of_script = true
    end
  end
  for _, unknown in ipairs(plan.unknowns) do add(unknown.path) end
  for _, read in ipairs(plan.stale_reads) do
    if read.step then add(read.step) end
  end
  for _, remark in ipairs(plan.remarks or {}) do
    if remark.text:find("after change", 1, true) or remark.text:find("before change", 1, true) then add(remark.path) end
    of_script = of_script or remark.text:find("^its result is used") ~= nil
  end
  return function(path)
    if of_script then return true end
    while path do
      if of_steps[path] then return true end
      path = path:match("^(.*)/[^/]*$")
    end
    return false
  end
end

local function index_of(list, wanted, from)
  for i = from, #list do
    if call_text(list[i]) == wanted then return i end
  end
  return nil
end

-- Each change that is only in one of the lists, or another one than planned, is of a step of which the plan says so.
local function unannounced(case, plan, sent)
  local told = announcements(case, plan)
  local i, j = 1, 1
  while plan.changes[i] or sent[j] do
    local planned, made = plan.changes[i], sent[j]
    if planned and made and call_text(planned) == call_text(made) then
      i, j = i + 1, j + 1
    elseif planned and (not made or index_of(plan.changes, call_text(made), i)) then
      if not planned.unless_so and not told(planned.step) then return "it does not send " .. call_text(planned) end
      i = i + 1
    else
      if not told(made.step) then return "it sends " .. call_text(made) end
      j = j + 1
    end
  end
  return nil
end

-- Whether something in it goes on at the same time as something else.
local function has_at_once(nodes)
  for _, node in ipairs(nodes) do
    if (node.parallel or node.serial or 1) > 1 or node.body and has_at_once(node.body) then return true end
  end
  return false
end

-- As the plan has them, and then the others.
local function in_planned_order(plan, sent)
  local left, ordered = { unpack(sent) }, {}
  for _, planned in ipairs(plan.changes) do
    local at = index_of(left, call_text(planned), 1)
    if at then ordered[#ordered + 1] = table.remove(left, at) end
  end
  for _, change in ipairs(left) do ordered[#ordered + 1] = change end
  return ordered
end

-- `sent`: by the run, which ended with `ran`.
local function compare(case, plan, sent, ran)
  if has_at_once(case.body) then sent = in_planned_order(plan, sent) end
  if not plan.exact then
    local wrong = ran.exit_code == 0 and unannounced(case, plan, sent)
    return wrong and "the run differs from its plan, which says nothing of that: " .. wrong or nil
  end
  if calls(plan.changes) ~= calls(sent) then
    return ("an exact plan has the changes\n%s\nand the run sends\n%s"):format(calls(plan.changes), calls(sent))
  end
  if ran.exit_code ~= 0 then return "the plan is exact, and the run ends with " .. output(ran) end
end

--- A plan changes nothing; one that is exact is what the run sends, another one says where they may differ; and the run
--- ends as the model says. Returns as the third whether the plan was exact.
function properties.undisturbed(case)
  local expected = model.run(case)
  -- Half of the plans know the answers.
  local answers = case.seed % 2 == 1 and ANSWERS or {}
  return with_world(case, true, function(w)
    local planning = table.concat({ '"$opshost" plan --scripts ../site ../procedure.lua', unpack(answers) }, " ")
    local script = { OPEN, planning .. '; echo "exit code $?"' }
    local planned = w:opshost { "plan", "--json", PROCEDURE, unpack(answers) }
    local problem = check_plan(case, w, planned)
    if problem then return problem, script end
    local ran = w:opshost { "run", PROCEDURE, unpack(ANSWERS) }
    script[#script + 1] = RUN
    script[#script + 1] = '"$opshost" show last; head a b c d list log'
    if (ran.exit_code == 0) ~= (expected.state == "done") then
      return "the run should end as " .. expected.state .. ", and ends with " .. output(ran), script
    end
    local at_once = has_at_once(case.body)
    local order = at_once and sorted_lines or function(files) return files end
    -- How far the others were when one was refused, nobody knows.
    local is_known = expected.state == "done" or not at_once
    problem = is_known and difference(order(expected.world), order(w:files())) or nil
    if problem then return "after an undisturbed run " .. problem, script end
    local is_plan = planned.exit_code == 0 or planned.exit_code == 10
    local plan = is_plan and data.from_json(planned.stdout) or {}
    if is_plan then fill_in(plan.changes, source.answers(case)) end
    problem = is_plan and compare(case, plan, sent_changes(w:records()), ran) or nil
    return problem, script, plan.exact
  end)
end

-- Disturbed and taken on ---------------------------------------------------------------------------------------------

-- What an operator does who is asked about a step: looks whether the step's line is there.
local function operator_says(w, question)
  -- A step that a `try` gave up writes only words.
  if question.kind == "given up" then return "retry" end
  -- The change in doubt may be what has made the check before it false, and opshost cannot know that.
  if question.kind == "check" and w.last.stderr:find("result unknown", 1, true) then return "continue" end
  local step = (question.kind == "doubt" or question.kind == "reopened")
    and find_node(w.case.body, question.path:match("[^/ ]+$"))
  if not step then return nil end
  local files, is_there = w:files(), false
  for _, action in ipairs(step.actions) do
    local file = action[1] == "edit" and "list" or action[1] == "run" and "log"
    if file and files[file]:find(step.name .. "\n", 1, true) then is_there = true end
  end
  local is_made = is_there == (question.path:find("^undo: ") == nil)
  return questions.first_of(question, is_made and { "skip", "continue" } or { "retry", "continue" })
end

-- Adds the answers to the questions of the last command. Returns whether there is one.
local function add_answers(w, answers)
  local has_answer = false
  for _, question in ipairs(questions.printed_in(w.last.stderr)) do
    -- After "skip", the same key can ask whether the change has survived a clean-up.
    answers[question.key] = questions.first_of(question, { answers[question.key] }) or operator_says(w, question)
    has_answer = has_answer or answers[question.key] ~= nil
  end
  return has_answer
end

local function began(w)
  local first = w:records()[1]
  return first ~= nil and first.k == "start"
end

local function is_over(w, state)
  local records = w:records()
  local last = records[#records]
  -- Killed behind its last undo, a run is rolled back without a result.
  if state == "rolled_back" and last.k == "rollback" and last.state == "done" then return true end
  return last.k == "result" and last.state == state
end

-- What a step made did not last: its service died, say. Only where its goal tells so, and it may be made again.
local function lose_a_word(w, script)
  local records, has_finished = w:records(), {}
  for i = #records, 1, -1 do
    local path = records[i].k == "end" and records[i].path
    if path and records[i].state ~= "failed" then has_finished[path] = true end
    -- A resume does not check a step that has finished after its failure.
    local step = path and not has_finished[path] and find_node(w.case.body, path:match("[^/ ]+$"))
    if step then
      local goal = step.kind == "step" and step.done and #step.done == 1 and step.done[1]
      if goal and goal.file and step.before then
        w:write(goal.file, step.before[goal.file])
        script[#script + 1] = ("printf %s >%s"):format(step.before[goal.file], goal.file)
      end
      return
    end
  end
end

-- Goes on until it is done, as an operator does: repairs what failed, answers what is asked. The first session is
-- killed where `again` says. Returns what is wrong.
local function take_on(w, words, state, script, again)
  local gates = { unpack(GATES) }
  local answers = {}
  for _ = 1, MOST_SESSIONS do
    if not began(w) then
      -- Killed before its first record was whole: it does not exist.
      if state ~= "done" then return nil end
      w:forget()
      script[#script + 1] = "rm -r ../state; " .. RUN
      w:opshost { "run", PROCEDURE, unpack(ANSWERS) }
    else
      if is_over(w, state) then return nil end
      local all = { "resume", "last", ANSWERS[1], ANSWERS[2], unpack(words) }
      for key, answer in pairs(answers) do table.insert(all, 2, "--answer=" .. key .. "=" .. answer) end
      local env = again and { OPSHOST_KILL_AT = tostring(again) } or nil
      script[#script + 1] = (again and "OPSHOST_KILL_AT=" .. again .. " " or "") .. '"$opshost" '
        .. "'" .. table.concat(all, "' '") .. "'" .. '; echo "exit code $?"'
      w:opshost(all, env)
      again = nil
    end
    local result = w.last
    -- A manual task of these procedures has no undo.
    local leaves_task = result.exit_code == 7 and result.stderr:find("is rolled back, except for manual steps")
    if result.exit_code == 0 or leaves_task then return nil end
    if result.signal == "SIGKILL" then w:wait_for_the_rest() end
    local is_asked = result.exit_code == 3 and add_answers(w, answers)
    if not is_asked then answers = {} end
    if not is_asked and not result.signal then
      local gate = table.remove(gates, 1)
      if not gate or state ~= "done" then return output(result) end
      w:open(gate)
      script[#script + 1] = "touch " .. gate
      lose_a_word(w, script)
    end
  end
  return "it was taken on " .. MOST_SESSIONS .. " times and is not done\n" .. output(w.last)
end

local function check_end(w, expected, what, script)
  script[#script + 1] = "head a b c d list log"
  local wrong = difference(sorted_lines(expected), sorted_lines(w:files()))
  if wrong then return what .. ": " .. wrong, script end
  if w:has_recorded("hunter2") then return what .. ": the journal has a secret", script end
end

-- The plan of a rollback changes neither the files nor the journal.
local function plan_rollback(w, script)
  script[#script + 1] = 'PROPERTY_PLAN=yes "$opshost" plan --rollback last'
  local files, records = w:files(), #w:records()
  local planned = w:opshost({ "plan", "--json", "--rollback", "last", of_run = true }, { PROPERTY_PLAN = "yes" })
  if planned.exit_code ~= 0 and planned.exit_code ~= 10 then return "its plan ends with " .. output(planned) end
  local wrong = difference(files, w:files()) or #w:records() ~= records and "the journal has more records"
  if wrong then return "after its plan " .. wrong end
  return nil, data.from_json(planned.stdout), records
end

-- Begins a run that `disturb` stops, and ends it by a resume, or by a rollback.
local function disturbed(case, disturb, back)
  return with_world(case, disturb.open, function(w)
    local script = { disturb.open and OPEN or ":", disturb.script }
    w:opshost({ "run", PROCEDURE, unpack(ANSWERS) }, disturb.env)
    -- Killed after its end it is done, and there is nothing to go on with.
    if w.last.exit_code == 0 or began(w) and is_over(w, "done") then
      return check_end(w, model.run(case).world, "an undisturbed run", script)
    end
    local what = disturb.what .. (back and ", then rolled back" or ", then resumed")
    local words = back and { "--rollback" } or {}
    local problem, plan, records_before
    if back and began(w) and not disturb.env then problem, plan, records_before = plan_rollback(w, script) end
    problem = problem or take_on(w, words, back and "rolled_back" or "done", script, disturb.again)
    if not problem and plan and plan.exact and not disturb.again then
      local sent = calls(in_planned_order(plan, sent_changes { unpack(w:records(), records_before + 1) }))
      problem = sent ~= calls(plan.changes) and ("an exact plan of the rollback has\n%s\nand it sends\n%s"):format(
        calls(plan.changes), sent) or nil
    end
    if problem then return what .. ": " .. problem, script end
    return check_end(w, back and case.files or model.run(case).world, what, script)
  end)
end

--- Killed at a point and resumed, or rolled back; where `again` is a number, that is killed there, too, and taken on.
function properties.killed(case, number, back, again)
  return disturbed(case, { open = true, what = "killed at point " .. number, again = again,
    env = { OPSHOST_KILL_AT = tostring(number) }, script = "OPSHOST_KILL_AT=" .. number .. " " .. RUN }, back)
end

--- Every fault is met once, and repaired, or the run is rolled back.
function properties.failed(case, back, again)
  return disturbed(case, { open = false, what = "failed and repaired", script = RUN, again = again }, back)
end

return properties
