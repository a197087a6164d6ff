-- The changes in a report: each call with its diff, output and error.
local native = ...

local Run = native.internal("journal/run")
local text = native.internal("front/text")

local changes = {}

local DIFF_LINES = { ["+"] = "<ins>%s</ins>", ["-"] = "<del>%s</del>" }

---@param page report.Html
---@param diff string
local function add_diff(page, diff)
  page:add('<pre class="diff">')
  local in_header = diff:sub(1, 3) == "---"
  for line in page:shortened(diff):gmatch("[^\n]*\n?") do
    in_header = in_header and not line:find("^@@")
    page:add(not in_header and DIFF_LINES[line:sub(1, 1)] or "%s", { lines = line })
  end
  page:add("</pre>\n")
end

---@param page report.Html
---@param change table
function changes.add(page, change)
  local failure = change.error
  local outcome = failure and failure.detail or change.result
  if type(outcome) ~= "table" then outcome = {} end
  local call = text.join(": ", page.run:server_name(change), Run.without_checksums(change.call))
  page:add('<div class="change"><code>%s</code>', page:shortened(call))
  page:add(' <span class="note">%s</span>', Run.took(change.time, change.answered_at))
  -- The exit codes of a ready step's script are internal.
  page:add(' <strong class="trouble">%s%s</strong>', (failure or not change.answered_at) and change.state,
    not change.description and outcome.exit_code and ", exit code " .. native.short_value(outcome.exit_code) or "")
  page:add("\n")
  if change.diff then add_diff(page, change.diff) end
  for _, name in ipairs { "stdout", "stdout_tail", "output", "stderr", "stderr_tail", "errors" } do
    if type(outcome[name]) == "string" and outcome[name]:find("%S") then
      page:add('<p class="label">%s</p><pre>%s</pre>\n', name, { lines = page:shortened(outcome[name]) })
      -- The message of a failed command has only the command and this output.
      if failure and failure.code:find("%.exit$") then failure = nil end
    end
  end
  local step = page.run.step[change.step]
  if failure and step and step.error and step.error.message == failure.message then
    page:step_error(step)
  else
    page:error(failure)
  end
  page:add("</div>\n")
end

--- The changes of a plain script or a prompt, or those typed at the prompt of a failed step.
---@param page report.Html
function changes.add_outside_steps(page)
  local run = page.run
  local entries = run.is_prompt and run:typed() or run.is_script and run.changes or run:records_of("shell", "intent")
  if #entries == 0 then return end
  page:add("<section><h2>%s</h2>\n", run.is_script and "Changes" or "Changed at the prompt")
  for _, entry in ipairs(entries) do
    if run.is_prompt then
      page:add('<p class="note">%s UTC</p>\n', run:clock(entry.t))
    elseif entry.k then
      page:add('<p class="note">%s UTC, %s</p>\n', run:clock(entry.t), entry.session.first.who_text)
    end
    if entry.k == "shell" then
      page:add('<div class="change"><code>!%s</code>', page:shortened(entry.line))
      page:add(' <span class="note">in the shell; what it did is not recorded</span></div>\n')
    else
      changes.add(page, entry.change or run.change[entry.id])
    end
  end
  page:add("</section>\n")
end

return changes
