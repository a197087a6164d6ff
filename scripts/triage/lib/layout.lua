-- The result of triage as text.
local list = require "ops.list"
local joined = require "triage.lib.joined"
local notes = require "triage.lib.result.notes"
local count = require("triage.lib.format").count

local layout = {}

--- A finding as it is printed: once for all hosts that have it.
---@class triage.Block
---@field finding triage.Finding
---@field hosts string[]
---@field parts triage.Finding[]  further findings about the same thing
---@field effects triage.Block[]

local WIDTH = 100
-- A longer name has a line of its own, so that it does not narrow the text of all hosts.
local MAX_NAME = 16
local MAX_NAMES_LISTED = 4
-- The cause is what the reader needs, so its effects are kept short.
local MAX_EFFECT_EVIDENCE, MAX_PARTS = 2, 3
-- Of a finding without `main_changes`: the latest ones, such as an edit and the restart after it.
local MAX_CHANGES = 2

--- Appends a text, broken at blanks.
---@param lines string[]
---@param first string  what precedes the first line
---@param indent string  what precedes the other lines
---@param text string
local function append(lines, first, indent, text)
  local line, is_empty = first, true
  for blanks, word in text:gmatch("( *)([^ ]+)") do
    if not is_empty and #line + #blanks + #word > WIDTH then
      lines[#lines + 1], line, is_empty = line, indent, true
    end
    line, is_empty = line .. (is_empty and "" or blanks) .. word, false
  end
  lines[#lines + 1] = line
end

---@param items string[]
---@param item string
local function add_once(items, item)
  if not list.contains(items, item) then items[#items + 1] = item end
end

--- A text without the numbers that differ between hosts with the same problem. The time that a certificate has left,
--- and a lag, say how urgent it is.
---@param text string
---@return string
local function pattern_of(text)
  if text:find(" expires in ") or text:find(" behind") then return text end
  for _, unit in ipairs { "s", "min", "h", "days?", "times?", "lines?", "restarts?" } do
    text = text:gsub("%d+ " .. unit .. "%f[%A]", "#")
  end
  return (text:gsub("pid %d+", "#"))
end

--- Several things that need root, as one text.
---@param texts string[]
---@return string
local function without_root(texts)
  return table.concat(list.map(texts, function(text)
    return (text:gsub(" %(needs root%)$", ""):gsub("%(needs root, or the group (%S+)%)$", "(or join the group %1)"))
  end), "; ")
end

--- One line for each text, with its hosts. All that needs root on the same hosts shares a line.
---@param lines string[]
---@param title string
---@param remarks triage.Remark[]
local function append_remarks(lines, title, remarks)
  local texts, names = {}, {}
  for _, remark in ipairs(remarks) do
    local key = pattern_of(remark.text)
    if not names[key] then texts[#texts + 1], names[key] = remark.text, {} end
    add_once(names[key], remark.host)
  end
  local rows, by_key = {}, {}
  for _, text in ipairs(texts) do
    local hosts = names[pattern_of(text)]
    local needs_root = title == "not seen" and (text:find("%(needs root[^)]*%)$") or text:find("socket needs root$"))
    local key = needs_root and table.concat(hosts, ",") or #rows
    if not by_key[key] then
      by_key[key] = { hosts = hosts, texts = {} }
      rows[#rows + 1] = by_key[key]
    end
    table.insert(by_key[key].texts, text)
  end
  for _, row in ipairs(rows) do
    local where = #row.hosts > MAX_NAMES_LISTED and count(#row.hosts, "host") or table.concat(row.hosts, ", ")
    local rest = row.texts[2] and " without root: " .. without_root(row.texts) or ": " .. row.texts[1]
    append(lines, "", "  ", ("%s on %s%s"):format(title, where, rest))
  end
end

--- Merges equal findings of several hosts. Causes are equal only if their needs and their last evidence are, because
--- one unit can fail for different reasons.
---@param findings triage.Finding[]
---@return triage.Block[] roots
---@return triage.Block[] all
local function blocks_of(findings)
  local top, all, by_id, by_key = { effects = {} }, {}, {}, {}
  for _, finding in ipairs(findings) do
    local whole, above = by_id[finding.part_of], by_id[finding.effect_of] or top
    local reason = not whole and above == top
      and (finding.evidence[#finding.evidence] or ""):gsub("%d+", "") .. table.concat(finding.needs or {}, " ") or ""
    local key = table.concat({ tostring(whole or above), finding.kind, pattern_of(finding.text), reason }, "\n")
    local block = by_key[key]
    if whole then
      whole.parts[#whole.parts + 1] = not block and finding or nil
      block = whole
    elseif not block or list.contains(block.hosts, finding.host) then
      block = { finding = finding, hosts = {}, parts = {}, effects = {} }
      above.effects[#above.effects + 1], all[#all + 1] = block, block
    end
    add_once(block.hosts, finding.host)
    by_key[key], by_id[finding.id or finding] = block, block
  end
  return top.effects, all
end

---@param block triage.Block
---@return string
local function name_of(block)
  local hosts = block.hosts
  if #hosts <= 2 * MAX_NAMES_LISTED then return table.concat(hosts, ",") end
  return ("%s and %s"):format(table.concat(hosts, ",", 1, MAX_NAMES_LISTED), count(#hosts - MAX_NAMES_LISTED, "other"))
end

---@param lines string[]
---@param block triage.Block
---@param margin string
---@param shown string[]  the evidence of its causes, which is not repeated
---@param printed table<string, true?>  the changes and commands of all earlier blocks, which are not repeated
---@param is_verbose boolean?
local function append_details(lines, block, margin, shown, printed, is_verbose)
  local finding, known = block.finding, #shown
  ---@param evidence string[]
  ---@param most integer
  local function append_evidence(evidence, most)
    for index, line in ipairs(evidence) do
      local is_new = index <= most
      for position, other in ipairs(shown) do
        is_new = is_new and line ~= other and not (position <= known and line:sub(-#other) == other)
      end
      if is_new then
        append(lines, margin .. "  | ", margin .. "  |   ", line)
        shown[#shown + 1] = line
      end
    end
  end
  append_evidence(finding.evidence, finding.follows and MAX_EFFECT_EVIDENCE or #finding.evidence)
  -- A symptom or a logged error ends with its cause. A unit or a replica may need a repair of its own.
  local is_passing = finding.follows and (finding.stage == "symptom" or finding.check:find("^logs"))
  local commands = { not is_passing and finding.command or nil }
  for index, part in ipairs(block.parts) do
    if index > MAX_PARTS then
      lines[#lines + 1] = ("%s  also: %s (see --json)"):format(margin, count(#block.parts - MAX_PARTS, "more finding"))
      break
    end
    append(lines, margin .. "  also: ", margin .. "    ", part.text)
    append_evidence(part.evidence, finding.follows and part.stage == "symptom" and 0 or 1)
    if part.command and not is_passing and (part.stage == "state" or not commands[1]) then
      add_once(commands, part.command)
    end
  end
  local changes = not is_verbose and finding.main_changes or finding.changes or {}
  for index = is_verbose and 1 or math.max(#changes - MAX_CHANGES + 1, 1), #changes do
    local key = finding.host .. " " .. changes[index]:gsub(" UTC, [^:]*", "", 1)
    if not printed[key] then append(lines, margin .. "  changed: ", margin .. "    ", changes[index]) end
    printed[key] = true
  end
  for _, command in ipairs(commands) do
    lines[#lines + 1], printed[command] = not printed[command] and margin .. "  next: " .. command or nil, true
  end
end

--- What was not checked, and how to allow it.
---@param gaps triage.Gap[]
---@return string
local function gaps_line(gaps)
  local remedies, areas, remedies_of = {}, { [""] = {} }, {}
  for _, gap in ipairs(gaps) do
    local area = gap.check:match("^[^.]*")
    remedies_of[area] = remedies_of[area] or {}
    add_once(remedies_of[area], gap.remedy or "")
  end
  for _, gap in ipairs(gaps) do
    local remedy = gap.remedy or ""
    if remedy ~= "" then add_once(remedies, remedy) end
    areas[remedy] = areas[remedy] or {}
    local area = gap.check:match("^[^.]*")
    local has_one_remedy = not remedies_of[area][2]
    add_once(areas[remedy], gap.hosts[1] and has_one_remedy and area or gap.check)
  end
  remedies[#remedies + 1] = areas[""][1] and ""
  return "not fully checked: " .. table.concat(list.map(remedies, function(remedy)
    return table.concat(areas[remedy], ", ") .. (remedy ~= "" and " (" .. remedy .. ")" or "")
  end), "; ")
end

---@param result triage.Result
---@param roots triage.Block[]
---@param all triage.Block[]
---@return string
local function summary_line(result, roots, all)
  local problems, effects = 0, #all - #roots
  for _, root in ipairs(roots) do
    -- A host that does not answer is only unknown, so the failures that it explains are the problems.
    local below = root.finding.kind ~= "problem"
      and #list.filter(root.effects, function(block) return block.finding.kind == "problem" end)
    problems, effects = problems + (below or 1), effects - (below or 0)
  end
  local found = count(problems, "problem") .. (effects > 0 and " with " .. count(effects, "effect") or "")
    .. (result.unknown > 0 and (", %d unknown"):format(result.unknown) or "")
  if result.healthy then found = result.complete == false and "incomplete, with 0 problems" or "no problem found" end
  return ("%s; %s%s passed (%.1f s)"):format(found, count(result.passed, "check"),
    result.hosts > 0 and " on " .. count(result.hosts, "host") or "", result.seconds)
end

---@param remarks triage.Remark[]
---@return string[]
local function note_lines(remarks)
  local lines = {}
  append_remarks(lines, "note", remarks)
  return lines
end

---@param result triage.Result
---@param is_verbose boolean?  true: with all notes and changes
---@return string
function layout.text(result, is_verbose)
  local lines, printed, width, previous = {}, {}, 0, nil
  local roots, all = blocks_of(result.findings)
  for _, block in ipairs(all) do
    if #name_of(block) <= MAX_NAME then width = math.max(width, #name_of(block)) end
  end
  local margin = (" "):rep(width + 2)
  ---@param block triage.Block
  ---@param shown string[]
  local function append_block(block, shown)
    local finding, name = block.finding, name_of(block) ~= previous and name_of(block) or ""
    if #name > width then lines[#lines + 1], name = name, "" end
    append(lines, name .. margin:sub(#name + 1), margin .. "    ", (finding.follows and "so probably: " or "")
      .. (finding.kind == "unknown" and "unknown: " or "") .. finding.text)
    append_details(lines, block, margin, shown, printed, is_verbose)
    previous = name_of(block)
    for _, effect in ipairs(block.effects) do append_block(effect, { unpack(shown) }) end
  end
  for _, root in ipairs(roots) do append_block(root, {}) end
  local ending = {}
  append_remarks(ending, "not seen", list.filter(result.not_seen, function(one) return one.remedy ~= false end))
  if result.checked and result.checked[1] then
    append(ending, "checked: ", "  ", table.concat(result.checked, ", "))
  end
  ending[#ending + 1] = summary_line(result, roots, all)
  if result.gaps and result.gaps[1] then ending[#ending + 1] = gaps_line(result.gaps) end
  local remarks = is_verbose and note_lines(result.notes) or notes.lines(result, #lines + #ending, note_lines)
  lines = joined(lines, remarks, ending)
  return table.concat(lines, "\n")
end

return layout
