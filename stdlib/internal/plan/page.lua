-- The content of the plan page: what changes and where, what clients notice, what cannot be undone, and the questions.
local native = ...

local sharing = native.internal("plan/sharing")
local text = native.internal("front/text")

---@class plan.Row
---@field text string
---@field prefix string?  indentation and mark
---@field detail string?  a second column
---@field style string?
---@field sign string?  of a line of a diff, which is never reflowed

---@alias plan.Section { title: string?, style: string?, is_target: boolean?, is_prose: boolean?, [integer]: plan.Row }

-- Longer keys of --answers are only in --details. Longer lists of changes are summarised at the end.
local LONGEST_KEY, MOST_REPEATED = 50, 5

-- A longer parameter gets ranges for its numbered names.
local LONGEST_LIST = 60

local STYLES = { ["+"] = "good", ["-"] = "bad", ["!"] = "strong", ["?"] = "warning", ["="] = "bad" }

---@param plan table
---@return plan.Section
local function head(plan)
  local name, folder = plan.procedure or "", (native.real_path(".") or "") .. "/"
  local words = { text.starts(name, folder) and name:sub(#folder + 1) or name }
  for _, pair in ipairs(plan.parameters) do
    local value = pair[2]
    if #value > LONGEST_LIST and not value:find("[%s%[]") then
      value = sharing.names(text.words(value .. ",", "(.-),")):gsub(", ", ",")
    end
    -- Without its value, an empty list would look like a switch that is on.
    if value ~= "" or not native.internal("plan/notes").takes_value[pair[1]] then
      words[#words + 1] = text.join(" ", not plan.is_script and pair[1], value ~= "" and native.shell_word(value))
    end
  end
  return { title = plan.summary, { text = table.concat(words, " ") },
    plan.source and { text = "Source: " .. plan.source } }
end

---@param section plan.Section
---@param line plan.Line
---@param is_kept boolean?  a saved plan is passed on, so it has no lines of files
local function add_line(section, line, is_kept)
  local hides = is_kept and line.count > 0
  local changed = hides and #text.map(line.below, function(below) return below:find("^[+-]") end) or 0
  section[#section + 1] = { prefix = (line.is_uncertain and "? " or "  ") .. line.mark .. " ", text = line.label,
    detail = text.join(" ", line.detail, changed > 0 and "(" .. text.counted(changed, "changed line") .. ")"),
    style = STYLES[line.mark] }
  for _, below in ipairs(hides and {} or line.below) do
    local sign = below:match("^[+-]")
    section[#section + 1] = { prefix = "      " .. (sign or " ") .. " ", text = below:sub(2), sign = sign,
      style = STYLES[sign] }
  end
end

---@param lines plan.Line[]
---@param is_kept boolean?
---@return plan.Section[]
local function changes(lines, is_kept)
  return text.map(sharing.runs(lines, function(line) return line.target end), function(run)
    local section = { title = run.key ~= "" and run.key or nil, is_target = true }
    for _, line in ipairs(run.lines) do add_line(section, line, is_kept) end
    return section
  end)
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

--- Clean-ups restore things themselves.
---@param lines plan.Line[]
---@param is_partial boolean  the run may make further changes
---@return string? sentence
---@return plan.Line[] remaining  changes without an undo, if others have one
local function rollback_of(lines, is_partial)
  for i, line in ipairs(lines) do
    if line.mark == "=" then
      local _, remaining = rollback_of(text.append({}, lines, i - 1), false)
      return "After the point of no return, a rollback is refused.", remaining
    end
  end
  local undone, remaining, is_complete, may_restore, obstacle = 0, {}, true, false, nil
  for _, line in ipairs(lines) do
    if line.mark == "!" or line.step and not line.step.is_cleanup then
      local has_undo = line.step and line.step.has_undo and not irreversible(line)
      local file = line.step and not line.step.has_undo and native.internal("plan/notes").overwrites[line.path]
      obstacle = obstacle or file and ('A rollback stops at %s, because "%s" changes it again and has no undo.')
        :format(file, line.label)
      may_restore = may_restore or line.destroys and line.step.has_undo and not line.step.irreversible or false
      if has_undo then undone = undone + line.count else is_complete = false end
      if not has_undo and not irreversible(line) then remaining[#remaining + 1] = line end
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
  return ("A rollback undoes %s of them."):format(is_complete and "all" or undone), remaining
end

---@param model plan.Builder
---@param rollback string?
---@param failed boolean?
---@return plan.Section
local function conclusion(model, rollback, failed)
  local section, count, lines = { is_prose = true }, 0, model.lines
  local function add(sentence, style) section[#section + 1] = sentence and { text = sentence, style = style } or nil end
  for _, line in ipairs(lines) do count = count + line.count end
  local is_everywhere = text.map(lines, function(line) return line.count > 0 and not line.machine end)[1]
  local targets = #text.unique(text.map(lines, function(line) return line.machine or line.target end))
  add(text.find(lines, true, "is_uncertain")
    and "? depends on earlier changes: the run checks again, and may skip it or use"
    .. " other values." or not model.plan.is_exact and not (text.find(lines, "?", "mark") or model.in_doubt[1])
    and "The run repeats some checks after its changes, and their results may differ.", "warning")
  add(model.assumed[1] and "The plan assumes the result of: " .. table.concat(text.unique(model.assumed), "; ") .. ".",
    "warning")
  add(model.has_failing_part and "A step that is not planned may need an earlier change; --details has its error.",
    "warning")
  add(model.has_shards and "The shards roll back in parallel, so only the undos of one host have a fixed order."
    or model.is_interleaved and "Some undos of different hosts or items are interleaved; --details has their order.")
  add(text.find(lines, true, "is_partial") and "--details shows every call with all its arguments.")
  add(failed and "An error ended this plan: what would follow is missing."
    or text.find(model.plan.entries, "unknown", "kind")
    and "This plan is incomplete: the run may make further changes.", "bad")
  local none = text.find(model.plan.entries, "unknown", "kind") and "No changes in the planned part." or "No changes."
  add(count == 0 and none or text.join(" ", text.counted(count, "change")
    .. (targets > 1 and " on " .. text.counted(targets, is_everywhere and "target" or "host") or "") .. ".", rollback),
    "strong")
  return section
end

---@param model plan.Builder
---@param options plan.Options
---@return plan.Section[]
return function(model, options)
  local lines, rollback, remaining = model.lines, nil, model.remaining
  if not (model.plan.is_script or options.is_rollback) then
    rollback, remaining = rollback_of(lines, text.find(model.plan.entries, "unknown", "kind") ~= nil)
  end
  local function label(line) return line.label end
  local disruptions = text.unique(text.map(lines, function(line) return line.disrupts and line.label end))
  local sections = text.append({ head(model.plan) }, changes(sharing.fold(lines, 1, model.starts), options.is_kept))
  text.append(sections, {
    listing("Unchanged, unless an earlier change alters it", model.unchanged, label),
    questions(model.plan),
    listing("May have been applied already; the rollback asks before it sends them again", model.in_doubt, label),
    listing("Clients may notice", lines, function(line)
      local impact = (line.step or line.unplanned or {}).impact
      return impact ~= "none" and (impact or line.disrupts
        and (#disruptions > MOST_REPEATED and "the stops and restarts above" or line.label))
    end),
    listing("Cannot be undone", lines, irreversible),
    listing("A rollback does not undo", shortened(lines, remaining), label),
    conclusion(model, rollback, options.failed),
  })
  return text.map(sections, function(section) return section[1] and section end)
end
