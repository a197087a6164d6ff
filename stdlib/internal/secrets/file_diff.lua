-- The diffs of a file for people, for the journal and for the plan page. The real texts are compared and the masked
-- lines are shown, so a changed password is a changed line.
local native = ...

local classifier = native.internal("secrets/classifier")
local diff = native.internal("diff")
local stored_lines = native.internal("secrets/stored_lines")

--- Of longer texts a journal has only the number of changed lines.
local LONGEST_KEPT = 256 * 1024
local CONTEXT = 3
--- Of longer texts only the lines near a change are masked, which keeps the loop responsive.
local LONGEST_MASKED_WHOLE = 4096

local file_diff = {}

---@class secrets.Diffs
---@field text string  the unified diff, or why there is none
---@field kept string  for the journal: the changed lines of a public file (see stored_lines.lua), or their number
---@field page string?  for the plan page; nil: there is no diff, or neither a plan nor its run needs it
---@field is_shown boolean?  `text` is a diff
---@field is_plain boolean?  the file is public and short, and nothing of its old text is masked

---@param text string
---@return string[]
local function lines_of(text)
  local lines = {}
  for line in text:gmatch("[^\n]*\n?") do lines[#lines + 1] = line end
  return lines
end

--- Why the file gets no diff.
---@param path string
---@param old string
---@param new string
---@param is_private boolean
---@return string?
function file_diff.objection(path, old, new, is_private)
  if classifier.has_private_key(old) or classifier.has_private_key(new) then return "the text has a private key" end
  if not classifier.is_password_file(path, is_private) then return nil end
  return ("no diff, because the %s name suggests credentials")
    :format(is_private and "file is private and its" or "file's")
end

--- The numbers of the lines that a diff can show.
---@param script table[]
---@param side integer  3: of the old text, 4: of the new one
---@return table<integer, true>
local function shown_lines(script, side)
  local numbers = {}
  for _, entry in ipairs(script) do
    if entry[1] ~= " " then
      for number = entry[side] - CONTEXT, entry[side] + CONTEXT do numbers[number] = true end
    elseif entry.is_heading then
      numbers[entry[side]] = true
    end
  end
  return numbers
end

--- Masks the changed lines of a result of diff.compare, and their context. False if the masked texts are equal.
---@param script table[]
---@param old string
---@param new string
---@param is_private boolean
---@return boolean
function file_diff.mask(script, old, new, is_private)
  local function masked(text, side)
    return classifier.mask(text, { is_private = is_private, random = true,
      lines = #text > LONGEST_MASKED_WHOLE and shown_lines(script, side) or nil })
  end
  old, new = masked(old, 3), masked(new, 4)
  local old_lines, new_lines = lines_of(old), lines_of(new)
  for _, entry in ipairs(script) do
    local before, after = old_lines[entry[3]], new_lines[entry[4]]
    -- An unchanged line may be a secret in only one of the texts, because of the lines above it.
    entry[2] = entry[1] == "-" and before or entry[1] == "+" and after or before ~= entry[2] and before or after
  end
  return old ~= new
end

---@param path string
---@param old string
---@param new string
---@param is_private boolean  its unchanged lines are not shown, and the journal gets none of its lines
---@param mask (fun(text: string): string)?  of a binding that has parsed the file, and knows every secret in it; it
--- must keep the lines
---@return secrets.Diffs
function file_diff.of(path, old, new, is_private, mask)
  local script, changed, real = diff.compare(old, new), 0, {}
  for i, entry in ipairs(script) do changed, real[i] = changed + (entry[1] == " " and 0 or 1), entry[2] end
  local count = ("%s: %d line%s changed\n"):format(path, changed, changed == 1 and "" or "s")
  local reason = file_diff.objection(path, old, new, is_private)
  local page_diff = (native.is_plan() or native.internal("plan/saved_diffs").is_wanted)
    and native.internal("plan/page_diff") or nil
  if reason then
    return { text = path .. ": " .. reason .. "\n", kept = count,
      page = page_diff and page_diff.of_certificates(path, old, new) }
  end
  local function masked(lines, before, after)
    return file_diff.mask(lines, mask and mask(before) or before, mask and mask(after) or after, is_private)
  end
  local page = page_diff and page_diff.of(path, old, new, is_private, masked, mask ~= nil)
  if not masked(script, old, new) then
    return { text = path .. ": only secrets differ\n", kept = path .. ": only secrets differ\n", page = page }
  end
  local function unified(context) return diff.text(script, path, path .. " (new)", context) end
  local is_plain = not is_private and #old <= LONGEST_MASKED_WHOLE
  for _, entry in ipairs(script) do is_plain = is_plain and (entry[1] == "+" or not entry[2]:find("***", 1, true)) end
  local stored = not is_private and #old + #new <= LONGEST_KEPT and native.keeps_diff()
    and not native.speaks_of_credentials(path) and stored_lines(script, real)
  return { is_shown = true, is_plain = is_plain, text = unified(is_private and not mask and 0 or CONTEXT),
    kept = stored and diff.text(stored, path, path .. " (new)", 0) or count, page = page }
end

return file_diff
