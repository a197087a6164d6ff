-- Writes the outline of a runbook as a procedure and its test. The runbook's text appears only in strings and comments.
local native = ...

local text = native.internal("front/text")
local wording = native.internal("runbook/wording")

local NAME_COLUMNS = 40

local PROCEDURE = [[
-- Imported from ${file}.
-- Each task is shown to a person, who does it and types "done". No command is executed.
-- To automate a task, replace its ctx:manual by a ready step (`opshost help ops.ensure`) or by ctx:step, and add the
-- module to `uses`, such as ssh = "change". A task's `done` and `undo` are explained in `opshost help questions`.
${front}local procedure = require "ops.procedure"

return procedure.define {
  summary = ${summary}, uses = {},
  run = function(ctx)
${body}
  end,
}
]]

local TEST = [[
-- `opshost test` runs these tests. When you automate a task, replace its answer by a stub: `opshost help testing`.
local t = require "ops.test"

local answers = {
${answers}
}

t.test("it waits for a person", function(site)
  site:run(${script}, { fails = "answer.needed" })
end)

t.test("it runs to the end", function(site)
  t.equal(site:run(${script}, { answers = answers }).state, "done")
end)
]]

--- A long string that the value cannot close. It starts in the first column, so that commands keep their indentation.
---@param value string
---@param ending string?
---@return string
local function long_string(value, ending)
  value = value .. (ending or "")
  local used, level = {}, ""
  for signs, after in value:gmatch("%](=*)()") do
    used[signs] = used[signs] or after > #value or value:sub(after, after) == "]"
  end
  while used[level] do level = level .. "=" end
  return "[" .. level .. "[\n" .. value .. "]" .. level .. "]"
end

--- The first words of a title. They need no quoting inside quotes, have no "/", and output does not mask them.
---@param title string
---@return string
local function short_name(title)
  local name = text.wrap((wording.unnumbered(title)), NAME_COLUMNS)[1] or wording.words(title)
  while text.width(name) > NAME_COLUMNS do name = name:gsub("[^\128-\191][\128-\191]*$", "") end
  for _, safe in ipairs { name, name .. " task" } do
    if native.redact(safe .. "=done") == safe .. "=done" then return safe end
  end
  return "task"
end

---@param parts runbook.Part[]
---@return integer
local function count_tasks(parts)
  local count = 0
  for _, part in ipairs(parts) do count = count + (part.kind == "task" and 1 or count_tasks(part.parts or {})) end
  return count
end

---@class runbook.Written
---@field total integer  tasks
---@field tasks string[]  names, like the next three
---@field questions string[]
---@field conditional string[]
---@field undos string[]
---@field notes string[]  titles
---@field answers string[]  lines of the test

---@param part runbook.Part
---@param written runbook.Written
---@return string
local function task_source(part, written)
  local number = #written.tasks + 1
  local name = (number .. " " .. short_name(part.title)):gsub(" $", "")
  table.insert(written.tasks, name)
  table.insert(written.answers, ('  ["%s"] = "done",'):format(name))
  local shown = text.join("\n", ("Task %d of %d%s"):format(number, written.total,
    part.headings == "" and "" or ": " .. part.headings),
    part.is_conditional and "(Only if it applies. If not, do nothing, and confirm the task.)",
    part.text ~= "" and "\n" .. part.text)
  if part.is_conditional then table.insert(written.conditional, name) end
  if part.undo then table.insert(written.undos, name) end
  -- These words would make it a fence, which a resume asks about again (ctx/manual.lua).
  local words = (name .. " " .. shown):lower()
  return ('ctx:manual("%s", { %stext = %s%s })'):format(name,
    (words:find("%f[%a]fenc") or words:find("make sure")) and "recheck = false, " or "", long_string(shown, "\n"),
    part.undo and ", undo = " .. long_string("Roll back. Leave out what concerns tasks that were not done.\n\n"
      .. part.undo, "\n") or "")
end

---@param parts runbook.Part[]
---@param indent string
---@param written runbook.Written
---@return string
local function source_of(parts, indent, written)
  return table.concat(text.map(parts, function(part)
    if part.kind == "task" then return indent .. task_source(part, written) end
    if part.kind == "note" then
      table.insert(written.notes, part.title == "" and "the introduction" or short_name(part.title))
      return indent .. "print(" .. long_string(part.text, "\n") .. ")"
    end
    local name = ("q%d %s"):format(#written.questions + 1, short_name(part.title)):gsub(" $", "")
    table.insert(written.questions, name)
    table.insert(written.answers, ('  ["%s"] = "yes",'):format(name))
    local first, last = #written.tasks + 1, #written.tasks + count_tasks(part.parts)
    local shown = text.join("\n\n", part.headings ~= "" and part.headings, part.text ~= "" and part.text,
      ("Does this part apply now? \"no\" skips %s."):format(first == last and "task " .. first
        or ("tasks %d to %d"):format(first, last)))
    return ('%sif ctx:choose("%s", { choices = { "yes", "no" }, assume = "yes", text = %s }) == "yes" then\n%s\n%send')
      :format(indent, name, long_string(shown), source_of(part.parts, indent .. "  ", written), indent)
  end), "\n\n")
end

---@param parts runbook.Part[]
---@param about { name: string, file: string, summary: string, front: string[] }
---@return string procedure
---@return string test
---@return runbook.Written
return function(parts, about)
  local written = { total = count_tasks(parts), tasks = {}, questions = {}, conditional = {}, undos = {}, notes = {},
    answers = {} }
  local values = { file = native.printable(about.file), summary = native.lua_string(about.summary),
    body = source_of(parts, "    ", written), script = '"' .. about.name .. '.lua"',
    front = about.front[1] and "--" .. long_string(table.concat(about.front, "\n"), "\n") .. "\n" or "" }
  values.answers = table.concat(written.answers, "\n")
  return (PROCEDURE:gsub("%${(%l+)}", values)), (TEST:gsub("%${(%l+)}", values)), written
end
