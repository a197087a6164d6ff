-- The end of a report: questions, facts, who worked on the run, and what was run.
local native = ...

local notes = native.internal("journal/notes")
local Run = native.internal("journal/run")
local text = native.internal("front/text")

local MODES = { resume = "Resumed", cleanup = "Clean-ups run", rollback = "Rollback begun" }

--- A text as it is, another value in Lua syntax.
---@param run history.Run
---@param field any
---@return string
local function plain(run, field)
  return field == nil and "" or type(field) == "string" and field or run:value_text(field)
end

---@param page report.Html
---@param record table  `answer` or `decided`
local function add_answer(page, record)
  local who, by, decides = record.session.first.who_text or "", record.by or "", record.k == "decided"
  -- A decision about a step in doubt is by "terminal" or by an option. One at a repair prompt has the person's name.
  local is_repair = decides and by ~= "terminal" and not text.starts(by, "--")
  page:add("<dt>%s</dt>\n", { lines = not decides and (record.text or "")
    or ('The step "%s" %s'):format(record.path, is_repair and "failed" or "was in doubt") })
  local how = is_repair and who .. " at the prompt" or by == "terminal" and who .. " at the terminal"
    or ("by %s of %s"):format(by, who)
  page:add('<dd><strong>%s</strong> <span class="note">%s</span></dd>\n',
    plain(page.run, record.answer or record.value),
    text.join(", ", how, page.run:clock(record.t) .. " UTC", not decides and record.path))
end

---@param page report.Html
---@param record table  `fact`, `try`, `require` or `log`
local function add_fact(page, record)
  local found = record.text or record.error and "failed, and the run continued: " .. Run.error_text(record.error)
    or record.k == "require" and text.join(": ", "holds", plain(page.run, record.seen)) or plain(page.run, record.value)
  page:add("<dt>%s</dt>\n<dd><code>%s</code></dd>\n", record.path ~= "" and record.path or "the procedure",
    { lines = page:shortened(found) })
end

--- True for the checksums and the backup path that a ready step records for its undo.
---@param record table
---@param steps table<string, table?>
---@return boolean
local function is_for_undo(record, steps)
  local step, name = notes.step_memory:key_of(record)
  return steps[step] ~= nil and (name == "before" or name == "backup")
    or steps[notes.state_left:key_of(record)] ~= nil
end

---@param page report.Html
---@param session history.Session
local function add_session(page, session)
  local run, first, result = page.run, session.first, session.result
  local ending = result and result.state:gsub("_", " ")
    or run.is_running and session == run.sessions[#run.sessions] and "still runs" or "killed"
  page:add("<dt>%s, then %s</dt>\n<dd>%s, %s to %s UTC, opshost %s", MODES[first.mode] or "Begun", ending,
    first.who_text or "", run:clock(first.t), run:clock(session.ended), first.version or "")
  for _, file in ipairs(first.edited or {}) do page:add("<br>edited before: <code>%s</code>", file) end
  page:error(result and result.error)
  page:add("</dd>\n")
end

---@param page report.Html
local function add_origin(page)
  local run, start = page.run, page.run.start
  page:add("<section><h2>What was run</h2>\n<dl>\n")
  for _, row in ipairs { { "Procedure", start.procedure }, { "Parameters", start.params },
    { "Arguments", start.arguments }, { "Folder", start.cwd }, { "Result", run.result and run.result.value } } do
    page:add("<dt>%s</dt>\n<dd><code>%s</code></dd>\n", row[1], row[2] ~= nil and page:shortened(plain(run, row[2])))
  end
  page:add("</dl>\n")
  if #run.files > 0 then
    page:add("<details><summary>%s</summary>\n<ul>\n", text.counted(#run.files, "script"))
    for _, file in ipairs(run.files) do
      page:add('<li><code>%s</code> <span class="note">%s, SHA-256 %s</span></li>\n', file.name, file.origin or "",
        file.sha256)
    end
    page:add("</ul></details>\n")
  end
  page:add("</section>\n")
end

---@param page report.Html
return function(page)
  local function section(title, entries, add)
    if #entries == 0 then return end
    page:add("<section><h2>%s</h2>\n<dl>\n", title)
    for _, entry in ipairs(entries) do add(page, entry) end
    page:add("</dl></section>\n")
  end
  section("Questions", page.run:records_of("answer", "decided"), add_answer)
  section("Facts and checks", text.map(page.run:records_of("fact", "try", "require", "log"), function(record)
    return not is_for_undo(record, page.run.first_record) and not notes.batch_cursor:key_of(record) and record
  end), add_fact)
  section("Who worked on it", page.run.sessions, add_session)
  add_origin(page)
end
