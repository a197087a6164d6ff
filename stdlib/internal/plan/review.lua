-- opshost show FILE: a saved plan for its reviewer.
--
-- The page in the file is a description, and anybody who edits the file can compute a new checksum. So the last
-- sections, and all diffs, are made here from the fields that the run enforces.
local native = ...

local context_lines = native.internal("plan/context_lines")
local render = native.internal("plan/render")
local saved_page = native.internal("plan/saved_page")
local sharing = native.internal("plan/sharing")
local text = native.internal("front/text")

---@param value any
---@return table
local function list_of(value) return type(value) == "table" and value or {} end

---@param plan table  see saved_plan_table in host/cli/natives/plan_table.cpp
---@return plan.Section
local function command(plan)
  local given, words = list_of(plan.command), {}
  local function add(...)
    for _, word in ipairs { ... } do words[#words + 1] = type(word) == "string" and native.shell_word(word) or nil end
  end
  for _, name in ipairs { "project", "inventory", "limit" } do
    if given[name] then add("--" .. name, given[name]) end
  end
  if given.sudo then add("--sudo-user", given.sudo) end
  for _, folder in ipairs(list_of(given.scripts)) do add("--scripts", folder) end
  local resume = given.resume and text.append({ "resume", list_of(given.resume).run },
    list_of(list_of(given.resume).options))
  for _, word in ipairs(resume or given.words and list_of(given.words) or { plan.procedure }) do add(word) end
  local section = { title = "What the run is held to",
    { prefix = "  ", text = ((resume or given.words) and "command: " or "procedure: ") .. table.concat(words, " ") },
    { prefix = "  ", text = "checksum: " .. plan.sha256 } }
  for _, question in ipairs(list_of(plan.questions)) do
    local answer = given.words and native.internal("plan/saved_answers").of(question)
    section[#section + 1] = answer and { prefix = "  ", text = ("answer to %s: %s"):format(question.path, answer) }
      or nil
  end
  for _, step in ipairs(list_of(plan.steps)) do
    section[#section + 1] = list_of(step).open == true
      and { prefix = "  ", text = "may make further changes: " .. tostring(step.path) } or nil
  end
  return section
end

--- The subject of a call, without its path if the row has that.
---@param call table
---@param said string  the rest of its row
---@return string
local function target_of(call, said)
  local subject = call.subject or "(no target)"
  local outer, last = subject:match("^(.*) > (.*)$")
  if outer and call.path and said:find(last, 1, true) then subject = outer end
  return subject:match("^host %S+ %(([^ )]+)%)$") or subject
end

--- Targets share a diff that differs only in their names.
---@param plan table
---@param is_compared boolean
---@return plan.Section
local function diffs(plan, is_compared)
  local all = text.map(plan.calls, function(call)
    local diff = list_of(call.diff)
    if type(diff.lines) ~= "string" or (diff.compared == true) ~= is_compared then return nil end
    local file = type(diff.file) == "string" and diff.file or ""
    -- The list of calls has the address and the route of a host.
    return { file = file, lines = text.lines(diff.lines),
      host = (target_of(call, file):gsub("^host %S+ %(([^ )]+)%) by [^>]*$", "%1")) }
  end)
  context_lines.share(all)
  local groups, by_text = {}, {}
  for _, diff in ipairs(all) do
    local target, own = diff.host, diff.file .. "\n" .. table.concat(diff.lines, "\n")
    local general = not own:find("{host}", 1, true) and target:find("^%w.*%w$")
      and own:gsub("%f[%w]" .. target:gsub("%p", "%%%0") .. "%f[%W]", "{host}")
    local key = general and "+" .. general or "-" .. own
    if not by_text[key] then
      by_text[key] = { text = own, targets = {} }
      table.insert(groups, by_text[key])
    end
    if by_text[key].text ~= own then by_text[key].text = general end
    table.insert(by_text[key].targets, target)
  end
  local section = { is_target = true, has_gap = true, title = is_compared and "Diffs; the run stops if its own differ"
    or "Expected diffs; the run does not compare them" }
  for _, group in ipairs(groups) do
    local file, lines = group.text:match("^([^\n]*)\n(.*)$")
    section[#section + 1] = { prefix = "  ", style = "strong",
      text = text.join(": ", sharing.names(text.unique(group.targets)), file) }
    for _, line in ipairs(text.lines(lines)) do section[#section + 1] = context_lines.row(line, "") end
  end
  return section
end

--- One row for each distinct call, with its targets.
---@param plan table
---@return plan.Section
local function calls(plan)
  local rows, targets = {}, {}
  for _, call in ipairs(plan.calls) do
    local path = call.path and not call.text:find(call.path, 1, true) and "at " .. call.path
    local said = text.join(", ", call.text, path, call.file and "a file with the SHA-256 " .. call.file,
      call.content and "the document " .. call.content, call.in_batches and "any number of times")
    if not targets[said] then rows[#rows + 1], targets[said] = said, {} end
    table.insert(targets[said], target_of(call, said))
  end
  local section = text.map(rows, function(said)
    local names = text.unique(targets[said])
    return { prefix = "  ", text = text.join(" ", sharing.names(names) .. ":", said,
      #targets[said] > #names and ("(%d times in all)"):format(#targets[said])) }
  end)
  section.title = ("The %s that it may send"):format(#plan.calls == 1 and "call" or #plan.calls .. " calls")
  return section
end

---@param path string
---@param is_markdown boolean?
---@return string
return function(path, is_markdown)
  local plan = native.saved_plan_table(path)
  local sections = saved_page.sections_of(plan.page)
  local summary = sections[1] and sections[#sections].is_prose and table.remove(sections) or nil
  text.append(sections, { diffs(plan, true), diffs(plan, false), command(plan), calls(plan), summary })
  sections = text.map(sections, function(section) return section[1] and section end)
  render.make_safe(sections)
  return render.page(sections, is_markdown)
end
