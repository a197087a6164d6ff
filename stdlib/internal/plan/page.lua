-- The content of the plan page: what changes and where, what clients notice, what cannot be undone, and the questions.
local native = ...

local context_lines = native.internal("plan/context_lines")
local failures = native.internal("plan/failures")
local project_line = native.internal("plan/project_line")
local sharing = native.internal("plan/sharing")
local text = native.internal("front/text")

---@class plan.Row
---@field text string
---@field prefix string?  indentation and mark
---@field detail string?  a second column
---@field style string?
---@field sign string?  of a line of a diff, which is never reflowed
---@field is_code boolean?  a line of a script or an input, which is not reflowed either

---@class plan.Section
---@field title string?
---@field style string?
---@field is_target boolean?
---@field has_gap boolean?  an empty line precedes it, also after another target
---@field is_prose boolean?
---@field remarks integer?  of a section of the manual: the number of rows before its lines
---@field [integer] plan.Row

-- Longer keys of --answers are only in --details. Longer lists of changes are summarised at the end.
local LONGEST_KEY, MOST_REPEATED = 50, 5

-- A longer parameter gets ranges for its numbered names.
local LONGEST_LIST = 60

local STYLES = { ["+"] = "good", ["-"] = "bad", ["!"] = "strong", ["?"] = "warning", ["="] = "bad",
  ["#"] = "strong", ["["] = "strong", ["]"] = "strong" }

---@param plan table
---@param is_kept boolean?
---@return plan.Section
local function head(plan, is_kept)
  local name, folder = plan.procedure or "", (native.real_path(".") or "") .. "/"
  local words = { text.starts(name, folder) and name:sub(#folder + 1) or name }
  local is_withheld = is_kept and native.internal("plan/saved_page").withheld(plan) or {}
  for i, pair in ipairs(plan.parameters) do
    local value = is_withheld[i] and "***" or pair[2]
    if #value > LONGEST_LIST and not value:find("[%s%[]") then
      value = sharing.names(text.words(value .. ",", "(.-),")):gsub(", ", ",")
    end
    -- Without its value, an empty list would look like a switch that is on.
    if value ~= "" or not native.internal("plan/notes").takes_value[pair[1]] then
      words[#words + 1] = text.join(" ", not plan.is_script and pair[1], value ~= "" and native.shell_word(value))
    end
  end
  local section, project = { title = plan.summary, { text = table.concat(words, " ") } }, project_line()
  section[#section + 1] = plan.source and { text = "Source: " .. plan.source }
  section[#section + 1] = project ~= "" and { text = project } or nil
  return section
end

--- Gives the pass a placeholder that neither its lines nor the passes around it have.
---@param pass plan.Pass
---@param taken string  the placeholders around it
---@return plan.Pass
---@return string heading  "web1, web2 (one at a time)", or "this machine, for each {name} of a, b (in parallel)"
---@return string taken
local function introduced(pass, taken)
  local word, number = pass.is_of_hosts and "host" or "name", 1
  local placeholder = "{" .. word .. "}"
  while taken:find(placeholder, 1, true) or sharing.contains(pass, placeholder) do
    number = number + 1
    placeholder = "{" .. word .. number .. "}"
  end
  local is_plain = placeholder == "{host}" and pass.target == pass.token
  pass = sharing.with_placeholder(pass, placeholder)
  return pass, is_plain and pass.names or text.join(", ", pass.target, ("for each %s of %s"):format(placeholder,
    pass.names)), taken .. placeholder
end

---@param section plan.Section
---@param node plan.Node
---@param indent string
---@param taken string  the placeholders around it
---@param is_kept boolean?  a saved plan is passed on, so it has no lines of files that no classifier has masked
local function add_node(section, node, indent, taken, is_kept)
  local elsewhere = node.elsewhere and (node.elsewhere == "" and "elsewhere" or "on " .. node.elsewhere)
  local scope = text.join(", ", node.only and "only " .. node.only, elsewhere)
  if node.rows then
    local pass, heading, inside = introduced(node --[[@as plan.Pass]], taken)
    section[#section + 1] = { prefix = "  " .. indent, text = text.join(": ", scope, heading), style = "strong" }
    for _, row in ipairs(pass.rows) do add_node(section, row, indent .. "  ", inside, is_kept) end
    return
  end
  section[#section + 1] = { prefix = (node.is_uncertain and "? " or "  ") .. indent .. node.mark .. " ",
    text = text.join(": ", scope, node.label), style = STYLES[node.mark], detail = text.join(" ", node.detail) }
  for _, below in ipairs(text.append({}, node.below, is_kept and node.is_private and 1 or nil)) do
    section[#section + 1] = context_lines.row(below, indent)
  end
end

--- The target below whose name a line appears. The ends of a guard stay with the changes between them.
---@param nodes plan.Node[]
---@param at integer
---@return string?
local function target_at(nodes, at)
  local mark = nodes[at].mark
  local step = mark == "[" and 1 or mark == "]" and -1
  while step and nodes[at] and nodes[at].mark == mark do at = at + step end
  return nodes[at] and not nodes[at].rows and nodes[at].target or nil
end

---@param nodes plan.Node[]
---@param is_kept boolean?
---@return plan.Section[]
local function changes(nodes, is_kept)
  local sections, last = {}, nil
  for at, node in ipairs(nodes) do
    local target = target_at(nodes, at)
    local key, title, taken = node.rows and node or target, target ~= "" and target or nil, ""
    if node.rows then node, title, taken = introduced(node --[[@as plan.Pass]], "") end
    if node.mark == "@" then
      sections[#sections + 1], last = native.internal("plan/ticket").heading(node --[[@as plan.Line]]), node
    else
      if at == 1 or key ~= last then table.insert(sections, { title = title, is_target = true }) end
      last = key
      for _, row in ipairs(node.rows or { node }) do add_node(sections[#sections], row, "", taken, is_kept) end
    end
  end
  return sections
end

--- The errors of Lua that no line shows: the plan has continued without the result of a `done`, a guard or a fact.
---@param model plan.Builder
---@return plan.Section
local function lua_errors(model)
  local section = text.map(text.keys(model.notes.lua_errors), function(reason)
    return not model.shown_errors[reason]
      and { prefix = "  ", text = model.notes.lua_errors[reason]:match("[^\n]*"), style = "bad" }
  end)
  section.title = "Lua errors in checks; the run fails there, unless an earlier change removes the cause"
  return section
end

--- One row for each distinct text, with the machines that it applies to.
---@param title string
---@param lines plan.Line[]
---@param describe fun(line: plan.Line): string|false|nil
---@return plan.Section
local function listing(title, lines, describe)
  local rows, by_key = {}, {}
  for _, line in ipairs(lines) do
    local said, target = describe(line), line.machine or line.target
    if said then
      -- A line without a named target would disappear in the row of the others.
      local is_named = target and target ~= "" and target ~= "this machine"
      local key = (is_named and "+" or "-") .. said
      if not by_key[key] then
        by_key[key] = { said = said, targets = {} }
        table.insert(rows, by_key[key])
      end
      if is_named then table.insert(by_key[key].targets, target) end
    end
  end
  local section = text.map(rows, function(row)
    return { prefix = "  ", text = text.join(": ", sharing.names(sharing.sorted(text.unique(row.targets))), row.said) }
  end)
  section.title = title
  return section
end

--- The steps that act only if an earlier change makes that necessary. A saved plan allows their scripts too.
---@param lines plan.Line[]
---@return plan.Section
local function unchanged(lines)
  local all = listing("Unchanged, unless an earlier change alters it", lines, function(line)
    return line.has_lines and text.join(": ", line.label, line.detail) .. "\0" .. table.concat(line.below, "\n")
      or line.label
  end)
  local section = { title = all.title }
  for _, row in ipairs(all) do
    local said, below = row.text:match("^(%Z*)%z(.*)$")
    section[#section + 1], row.text = row, said or row.text
    for _, line in ipairs(text.lines(below or "")) do section[#section + 1] = context_lines.row(line, "") end
  end
  return section
end

---@param plan table
---@return plan.Section
local function questions(plan)
  local section = { title = "Questions" }
  for _, question in ipairs(plan.questions) do
    if question.kind ~= "manual" then
      for i, line in ipairs(text.lines(question.text or "")) do
        section[#section + 1] = { prefix = i == 1 and "  * " or "    ", text = line }
      end
      local answer = question.by and ("Answered by %s: %s"):format(question.by, question.answer or "")
        or question.answer and "The run asks; this plan assumes: " .. question.answer or "The run asks"
      local key = #question.path <= LONGEST_KEY and "[" .. question.path .. "]"
      section[#section + 1] = { prefix = "    ", text = text.join("  ", answer, key), style = "strong" }
    end
  end
  return section
end

---@param line plan.Line
---@return string|false|nil
local function irreversible(line)
  local step = line.step or line.unplanned or {}
  return step.irreversible or line.destroys
    and text.join(": ", line.label, step.title and line.destroys or line.detail)
    .. (step.has_undo and " (unless the undo of its step restores it)" or "")
end

--- Replaces a long list of changes without an undo by one row, if they are all that follows an irreversible step.
---@param lines plan.Line[]
---@param remaining plan.Line[]
---@return plan.Line[]
local function shortened(lines, remaining)
  local kept = #remaining
  for i = #lines, 1, -1 do
    local line = lines[i]
    if line == remaining[kept] then
      kept = kept - 1
    elseif line.step and not line.step.is_cleanup then
      if not line.step.irreversible or #remaining - kept <= MOST_REPEATED then break end
      return text.append(text.append({}, remaining, kept),
        { { label = ('all changes after "%s" on %s'):format(line.label, line.target), target = "" } })
    end
  end
  return remaining
end

--- True if a change or a manual task follows this line, and counts for a point of no return.
---@param lines plan.Line[]
---@param position integer
---@return boolean
local function passes_point(lines, position)
  for i = position + 1, #lines do
    local line = lines[i]
    if line.mark == "!" or line.step and not line.step.passes_no_point then return true end
  end
  return false
end

--- Clean-ups restore things themselves.
---@param lines plan.Line[]
---@param is_partial boolean  the run may make further changes
---@return string? sentence
---@return plan.Line[] remaining  changes without an undo, if others have one
local function rollback_of(lines, is_partial)
  for i, line in ipairs(lines) do
    if line.mark == "=" then
      local sentence, remaining = rollback_of(text.append({}, lines, i - 1), false)
      if is_partial or passes_point(lines, i) then
        return "After the point of no return, a rollback is refused.", remaining
      end
      return text.join(" ", "No listed change passes the point of no return, so it does not prevent a rollback.",
        sentence), remaining
    end
  end
  local undone, remaining, is_complete, may_restore, obstacle, stays = 0, {}, true, false, nil, false
  for _, line in ipairs(lines) do
    if line.mark == "!" or line.step and not line.step.is_cleanup then
      local has_manual_undo = (native.internal("plan/notes").steps[line.path] or {}).has_manual_undo
      local has_undo = has_manual_undo or line.step and line.step.has_undo and not irreversible(line)
      local file = line.step and not line.step.has_undo and native.internal("plan/notes").overwrites[line.path]
      obstacle = obstacle or file and ('A rollback stops at %s, because "%s" changes it again and has no undo.')
        :format(file, line.label)
      may_restore = may_restore or line.destroys and line.step.has_undo and not line.step.irreversible or false
      may_restore = may_restore or line.step and line.step.restores_part or false
      if has_undo then undone = undone + (has_manual_undo and 1 or line.count) else is_complete = false end
      if not has_undo and not irreversible(line) and not (line.step or {}).needs_no_undo then
        remaining[#remaining + 1] = line
      end
      if not has_undo and (remaining[#remaining] == line or irreversible(line)) then stays = true end
    end
  end
  if obstacle then return obstacle, remaining end
  if undone == 0 and not may_restore then return not is_complete and "A rollback undoes none of them." or nil, {} end
  -- An irreversible step may also prevent the undos of earlier steps.
  if text.map(lines, function(line) return (line.step or line.unplanned or {}).irreversible end)[1] then
    return "A rollback cannot undo all of them.", remaining
  end
  if may_restore then return "A rollback may not undo all of them.", remaining end
  if is_complete and is_partial then return "A rollback undoes the listed ones; it may not undo others.", remaining end
  return ("A rollback undoes %s of them%s."):format(is_complete and "all" or undone,
    (is_complete or stays or is_partial) and "" or "; the others need no undo"), remaining
end

---@param model plan.Builder
---@param rollback string?
---@param options plan.Options
---@return plan.Section
local function conclusion(model, rollback, options)
  local section, count, lines = { is_prose = true }, 0, model.lines
  local function add(sentence, style) section[#section + 1] = sentence and { text = sentence, style = style } or nil end
  for _, line in ipairs(lines) do count = count + line.count end
  local is_everywhere = text.map(lines, function(line) return line.count > 0 and not line.machine end)[1]
  local targets = #text.unique(text.map(lines, function(line)
    return line.count > 0 and (line.machine or line.target)
  end))
  local downloads = #text.map(lines, function(line) return line.is_download end)
  add((model.notes.finished_steps or 0) > 0
    and ("Finished earlier, and not listed: %s."):format(text.counted(model.notes.finished_steps, "step")))
  add(model.unchanged_files > 0 and ("Unchanged now, and not listed: %s on files."):format(
    text.counted(model.unchanged_files, "ready step")))
  add(text.find(lines, "[", "mark") and "The run checks a guard before each change between [ and ], and stops if it"
    .. " does not hold.")
  add(text.find(lines, true, "is_uncertain")
    and "? depends on an earlier change on its host, or on a value that only the run has.", "warning")
  add(model.plan.has_stale_reads
    and "The run repeats its checks after earlier changes, so it may skip, add or alter a change.", "warning")
  add(model.assumed[1] and "The plan assumes the result of: " .. table.concat(text.unique(model.assumed), "; ") .. ".",
    "warning")
  add(model.has_failing_part and "A part that is not planned fails in the run too, unless an earlier change removes"
    .. " the cause.", "warning")
  add(failures.sentence(model), "bad")
  add(model.has_refused_undo and "The rollback asks about the obstacles with ! before its first change. Remove their"
    .. " causes, or plan again with --obstacles keep or --obstacles restore.", "bad")
  add(model.can_revert and "--obstacles revert takes back only this run's keys and lines, and keeps all other changes.")
  add(model.is_ticket and rollback and "The commands of an undo depend on the run; `opshost plan --rollback RUN` shows"
    .. " them.")
  add(model.has_shards and "The shards roll back in parallel, so only the undos of one host have a fixed order.")
  add(model.notes.batches[1] and "Of a step in batches, only the first batch is listed and counted.")
  add(not options.is_kept and text.find(lines, true, "is_partial")
    and "--details shows every call with all its arguments.")
  add(options.failed and "An error ended this plan: what would follow is missing."
    or text.find(model.plan.entries, "unknown", "kind")
    and "This plan is incomplete: the run may make further changes.", "bad")
  local none = text.find(model.plan.entries, "unknown", "kind") and "No changes in the planned part." or "No changes."
  local tasks = #text.map(model.plan.questions, function(question) return question.kind == "manual" end)
  add(text.join(" ", count + tasks == 0 and none or text.join(" and ", count > 0 and text.counted(count, "change")
    .. (targets > 1 and " on " .. text.counted(targets, is_everywhere and "target" or "host") or ""),
    tasks > 0 and text.counted(tasks, "manual task")) .. ".",
    count + tasks > 0 and rollback, downloads > 0 and text.counted(downloads, "download") .. "."), "strong")
  return section
end

--- Adds a row if a rollback would undo steps before one of the site's own that has no undo.
---@param section plan.Section
---@param lines plan.Line[]
---@param remaining plan.Line[]?
---@return plan.Section
local function with_undo_advice(section, lines, remaining)
  local follows_undo, remains = false, {}
  for _, line in ipairs(remaining or {}) do remains[line] = line.step end
  for _, line in ipairs(lines) do
    if follows_undo and remains[line] and not line.step.is_harmless then
      table.insert(section, { prefix = "  ", style = "dim",
        text = "If undoing the earlier steps would then do harm, add"
        .. " ctx:point_of_no_return; if not, set needs_no_undo = true." })
      break
    end
    follows_undo = follows_undo or line.step ~= nil and line.step.has_undo
  end
  return section
end

---@param model plan.Builder
---@param options plan.Options
---@return plan.Section[]
return function(model, options)
  local lines, rollback, remaining = model.lines, nil, model.remaining
  -- In a resume, a rollback also has to undo earlier changes, which the page does not list.
  if not (model.plan.is_script or options.is_rollback or model.notes.resume) then
    rollback, remaining = rollback_of(lines, text.find(model.plan.entries, "unknown", "kind") ~= nil)
  end
  local function label(line) return line.label end
  local disruptions = text.unique(text.map(lines, function(line) return line.disrupts and line.label end))
  local nodes = native.internal("plan/passes")(lines, model.notes.fan_outs)
  local listed = changes(nodes, options.is_kept)
  if model.is_ticket then listed = native.internal("plan/ticket").folded(listed) end
  local sections = text.append({ head(model.plan, options.is_kept) }, listed)
  text.append(sections, {
    failures.section(model, false, options.is_kept),
    failures.section(model, true, options.is_kept),
    lua_errors(model),
    unchanged(model.unchanged),
    questions(model.plan),
    listing("May have been applied already; the rollback asks before it sends them again", model.in_doubt, label),
    listing("Clients may notice", lines, function(line)
      local impact = (line.step or line.unplanned or {}).impact
      return impact ~= "none" and (impact or line.disrupts
        and (#disruptions > MOST_REPEATED and "the stops and restarts above" or line.label))
    end),
    listing("Cannot be undone", lines, irreversible),
    with_undo_advice(listing("A rollback does not undo", shortened(lines, remaining), label), lines,
      rollback and remaining),
    conclusion(model, rollback, options),
  })
  return text.map(sections, function(section) return section[1] and section end)
end
