-- The HTML report of a run: its summary, what failed, and the other sections in their order.
local native = ...

local command = native.internal("operator/command")
local Html = native.internal("history/report/html")
local next_commands = native.internal("operator/next_commands")
local Run = native.internal("journal/run")
local stored_error = native.internal("journal/stored_error")
local text = native.internal("front/text")

local MOST_HOSTS, MOST_STEPS = 4, 10

---@param run history.Run
---@return string  "ark.maintenance.stop on ark1"
local function title_of(run)
  local targets = run.start.targets or {}
  return text.join(" ", run.start.procedure:gsub("^/.*/", ""),
    #targets > 0 and "on " .. table.concat(targets, ", ", 1, math.min(#targets, MOST_HOSTS)),
    #targets > MOST_HOSTS and "and " .. text.counted(#targets - MOST_HOSTS, "more host"))
end

--- The exit code of a run that reached its end although calls had failed on some hosts.
---@param run history.Run
---@return integer?
local function overlooked_code(run)
  return run.state == "done" and #run.owed == 0 and run.result.exit_code ~= 0 and run.result.exit_code or nil
end

---@param page report.Html
local function add_head(page)
  local run, start, code = page.run, page.run.start, overlooked_code(page.run)
  local style = "\n" .. native.embedded_below("internal/history/report/style.css")[1].text
  local state = run.state_text:gsub("_", " ") .. (code and " with exit code " .. code or "")
  -- The policy applies only to what follows it. It allows this style and nothing else.
  page:add('<html lang="en"><head><meta charset="utf-8">\n<meta http-equiv="Content-Security-Policy" content="%s">\n',
    ("default-src 'none'; style-src 'sha256-%s'; base-uri 'none'; form-action 'none'"):format(
      native.sha256_base64(style)))
  page:add('<meta name="viewport" content="width=device-width, initial-scale=1">\n')
  page:add('<meta name="referrer" content="no-referrer">\n<title>%s, %s</title>\n', title_of(run), state)
  page:add("<style>" .. style .. "</style></head>\n<body>\n")
  local class = run.state == "done" and not (code or run.unfinished) and "good"
    or (run.is_running or run.rolled_back) and "wait" or "bad"
  page:add('<header><h1>%s</h1>\n<p class="badge %s">%s</p>\n', title_of(run), class, state)
  page:add("<p>%s</p>\n", start.summary ~= "" and start.summary)
  page:add("<p>%s %s UTC, took %s</p>\n", start.t:sub(1, 10), run:clock(start.t),
    Run.took(start.t, run.sessions[#run.sessions].ended))
  page:add("<p>By %s</p>\n", start.who_text)
  for _, session in ipairs(run.sessions) do
    page:add("<p>Plan: %s</p>\n", Run.plan_text(session.first) or false)
    page:add("<p>Note by %s: %s</p>\n", session.first.note and session.first.who_text or false, session.first.note)
  end
  page:add("<p>Source: %s</p>\n", start.source ~= "" and start.source)
  page:add("</header>\n")
end

---@param page report.Html
---@param failure table
---@param open table[]  the steps that are not done, latest first
local function add_advice(page, failure, open)
  for _, step in ipairs(open) do
    if failure.code == "group.failed" then failure = step.error or failure end
  end
  local family = failure.code:match("^[^.]*")
  for _, name in ipairs { "ops.procedure", family, "ops." .. family } do
    if text.find(native.own_modules(), name) then native.globals.require(name) end
  end
  local advice = native.advice_for(stored_error.restore(failure))
  if advice == "" then return end
  page:add("<p>What to do: ")
  for i, part in ipairs(text.words(advice .. "`", "([^`]*)`")) do
    page:add(i % 2 == 0 and "<code>%s</code>" or "%s", part)
  end
  page:add(".</p>\n")
end

---@param page report.Html
---@param open table[]
local function add_pending(page, open)
  local run = page.run
  if #open > 0 and not run.rolled_back then
    page:add("<p>Not done:</p>\n<ul>\n")
    for _, step in ipairs(text.append({}, open, MOST_STEPS)) do
      page:add('<li><a href="#s%d">%s</a>', step.begun, step.path)
      page:add(", last seen <code>%s</code>", page:seen(step))
      page:add("</li>\n")
    end
    page:add("<li>and %d more</li>\n", #open > MOST_STEPS and #open - MOST_STEPS)
    page:add("</ul>\n")
  end
  if #run.owed > 0 then
    page:add("<p>Pending clean-ups:</p>\n<ul>\n")
    for _, cleanup in ipairs(run.owed) do
      page:add("<li>%s\n", cleanup.path)
      page:error(cleanup.error)
      page:add("</li>\n")
    end
    page:add("</ul>\n")
  end
  if run.pending[1] then
    page:add("<p>%s:</p>\n<ul>\n", run.abandoned and "Skipped, and given up" or "Pending")
    for _, line in ipairs(run:pending_lines()) do page:add("<li>%s</li>\n", line) end
    page:add("</ul>\n")
  end
  for _, line in ipairs(page.later_runs) do page:add("<p>In the way: %s</p>\n", line) end
  for _, next_step in ipairs(not run.is_running and next_commands.for_people(run) or {}) do
    page:add('<p>%s:</p>\n<code class="command">%s</code>\n', text.capitalized(command.purpose(next_step)),
      command.line(next_step))
  end
end

---@param page report.Html
---@param failure table
local function add_error(page, failure)
  page:error(failure)
  page.shown_errors[Run.error_text(failure)] = failure
end

---@param page report.Html
---@param heading string
---@param lines string[]
local function add_list(page, heading, lines)
  if #lines == 0 then return end
  page:add("<p>%s:</p>\n<ul>\n", heading)
  for _, line in ipairs(lines) do page:add("<li>%s</li>\n", page:shortened(line)) end
  page:add("</ul>\n")
end

--- For a run that did not simply succeed: why, where, what was seen, and what to do.
---@param page report.Html
local function add_trouble(page)
  local run = page.run
  local last, is_done = run.sessions[#run.sessions], run.state == "done" and not overlooked_code(run)
  local differences = text.map(run:comparison().differences, native.internal("journal/last_comparison").line)
  local due = run:handlers_left_due()
  if is_done and #run.owed == 0 and not differences[1] and not due[1] and not run:findings()[1] then return end
  local open = text.map(run.steps, function(step) return step.is_open and step end)
  table.sort(open, function(one, other) return math.max(one.ended, one.begun) > math.max(other.ended, other.begun) end)
  page:add('<section class="box%s">', (run.is_running or is_done) and " wait" or "")
  if run.is_running then
    page:add("<h2>It is still running</h2>\n")
  elseif not last.result then
    page:add("<h2>Its process was killed</h2>\n<p>The last record is from %s UTC.</p>\n", run:clock(last.ended))
  elseif differences[1] then
    page:add("<h2>Some targets differ</h2>\n")
  elseif overlooked_code(run) then
    page:add("<h2>It continued after failed calls</h2>\n")
  end
  local failure, cause
  for _, session in ipairs(run.sessions) do
    failure = session.result and session.result.error or failure
    if session.result and session.result.state ~= "rollback failed" and session.first.mode ~= "rollback" then
      cause = session.result.error or cause
    end
  end
  if failure then
    page:add("<h2>%s</h2>\n", last.result and last.result.error and "What failed" or "Earlier failures")
    -- The failure of the run says why it was rolled back, so it comes before that of an undo.
    if cause and cause ~= failure then
      add_error(page, cause)
      page:add("<p>In the rollback:</p>\n")
    end
    add_error(page, failure)
    -- Most advice ends in a resume, which these runs refuse.
    if not (run.rolled_back or run.abandoned) then add_advice(page, failure, open) end
  end
  page:add("<p>The rollback has undone %s.</p>\n",
    run.rolled_back and text.counted(#text.map(run.steps, function(step) return step.undone end), "step"))
  add_list(page, "Not restored", run:not_restored_lines())
  add_list(page, "Irreversible", run:irreversible_lines())
  add_list(page, "Not rolled back", run:remains())
  add_list(page, "Not as the run has left it", differences)
  add_list(page, "Handlers that are still due", due)
  add_list(page, "Left", run:findings())
  page:add("<p>Abandoned: %s</p>\n", run.abandoned and run.abandoned.reason)
  add_pending(page, open)
  page:add("</section>\n")
end

---@param run history.Run
---@param later_runs string[]  those in the way of its next commands
---@return string
return function(run, later_runs)
  local page = Html.new(run)
  page.later_runs = later_runs
  add_head(page)
  add_trouble(page)
  native.internal("history/report/time_line")(page)
  native.internal("history/report/steps")(page)
  native.internal("history/report/changes").add_outside_steps(page)
  native.internal("history/report/appendix")(page)
  page:add('<footer class="note">Run %s, report by opshost %s</footer>\n</body></html>\n', run.id,
    native.program_facts().version)
  return table.concat(page)
end
