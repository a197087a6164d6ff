-- Takes the lines of one edit back in a text that others have changed since. It compares three texts: before the edit,
-- after the edit, and now.
local native = ...

local diff = native.internal("diff")
local split_lines = native.internal("ensure/content/split_lines")
local text = native.internal("front/text")

--- A line that belongs to the key, pattern or block of an edit.
---@class ensure.OwnLine
---@field number integer
---@field value string  equal for two lines with the same meaning

---@class ensure.LineScope
---@field find fun(whole: string): ensure.OwnLine[]
---@field meaning? fun(values: string[]): string  of all its lines together; default: the values in their order

---@alias ensure.ReversalProblem "changed"|"ambiguous"

local line_reversal = {}

--- `current` without the differences between `old` and `new`. nil: one of those lines has changed since. A diff can
--- confuse equal lines, so the caller has to check the result.
---@param old string
---@param new string
---@param current string
---@return string?
function line_reversal.by_diff(old, new, current)
  local is_added, removed_before, position = {}, {}, 1
  for _, entry in ipairs(diff.compare(old, new)) do
    if entry[1] == "-" then
      removed_before[position] = text.append(removed_before[position] or {}, { entry[2] })
    else
      is_added[position], position = entry[1] == "+", position + 1
    end
  end
  local lines = {}
  position = 1
  for _, entry in ipairs(diff.compare(new, current)) do
    if entry[1] == "+" then
      lines[#lines + 1] = entry[2]
    else
      if is_added[position] and entry[1] == "-" then return nil end
      text.append(lines, removed_before[position] or {})
      lines[#lines + 1] = entry[1] == " " and not is_added[position] and entry[2] or nil
      position = position + 1
    end
  end
  text.append(lines, removed_before[position] or {})
  -- The old last line may have no line break.
  for i = 1, #lines - 1 do
    if lines[i]:sub(-1) ~= "\n" then lines[i] = lines[i] .. (current:match("\r?\n") or "\n") end
  end
  return table.concat(lines)
end

--- The scope of the lines for which `is_own` is true.
---@param is_own fun(line: string): boolean
---@return ensure.LineScope
function line_reversal.matching(is_own)
  return { find = function(whole)
    return text.map(split_lines(whole).lines, function(line, number)
      return is_own(line) and { number = number, value = line }
    end)
  end }
end

---@param scope ensure.LineScope
---@param own ensure.OwnLine[]
---@return string
local function meaning_of(scope, own)
  local values = text.map(own, function(line) return line.value .. "\n" end)
  return (scope.meaning or table.concat)(values)
end

--- What the edit has done between two lines that are not its own.
---@class ensure.Hunk
---@field others integer  the number of other lines before it
---@field old string[]
---@field new string[]
---@field positions integer[]  of the new lines among all own lines

--- The hunks in which the edit has changed something, from the top.
---@param scope ensure.LineScope
---@param old string
---@param new string
---@return ensure.Hunk[]
local function hunks_of(scope, old, new)
  local by_others, hunks = {}, {}
  for side, whole in pairs { old = old, new = new } do
    local lines = split_lines(whole).lines
    for position, own in ipairs(scope.find(whole)) do
      local others = own.number - position
      if not by_others[others] then
        by_others[others] = { others = others, old = {}, new = {}, positions = {} }
        table.insert(hunks, by_others[others])
      end
      table.insert(by_others[others][side], lines[own.number])
      if side == "new" then table.insert(by_others[others].positions, position) end
    end
  end
  table.sort(hunks, function(one, other) return one.others < other.others end)
  return text.map(hunks, function(hunk)
    local is_same = #hunk.old == #hunk.new and table.concat(hunk.old, "\n") == table.concat(hunk.new, "\n")
    return not is_same and hunk
  end)
end

---@param lines string[]
---@param wanted string
---@return integer?  nil: it is blank, missing, or there several times
local function only_number(lines, wanted)
  local numbers = text.map(lines, function(line, number) return line == wanted and number end)
  return wanted:find("%S") and not numbers[2] and numbers[1] or nil
end

--- The line of `current` before which removed lines belong. Their neighbours decide, because the meaning of a line can
--- depend on its section.
---@param new string[]
---@param current string[]
---@param number integer  of the line of `new` before which they were
---@return integer?  nil: ambiguous
local function insertion_point(new, current, number)
  local now_at = { [0] = 0, [#new + 1] = #current + 1 }
  for _, entry in ipairs(diff.compare(table.concat(new, "\n") .. "\n", table.concat(current, "\n") .. "\n")) do
    if entry[1] == " " then now_at[entry[3]] = entry[4] end
  end
  local above, below = now_at[number - 1], now_at[number]
  if above and below then return above + 1 end
  local function only_now(line) return line and only_number(new, line) and only_number(current, line) end
  above = only_now(new[number - 1])
  return above and above + 1 or only_now(new[number])
end

--- Puts the old lines in the place of the new ones.
---@param scope ensure.LineScope
---@param old string
---@param new string
---@param current string  its own lines mean the same as those of `new`
---@return string?  nil: ambiguous
local function with_old_lines(scope, old, new, current)
  local file, own_now, own_then = split_lines(current), scope.find(current), scope.find(new)
  local hunks, inserted = hunks_of(scope, old, new), {}
  -- A program has split or joined the lines of the key, so they can only be replaced together.
  if #own_now ~= #own_then then
    local lines = split_lines(old).lines
    hunks = { { old = text.map(scope.find(old), function(own) return lines[own.number] end),
      positions = text.map(own_now, function(_, position) return position end) } }
  end
  for _, hunk in ipairs(hunks) do
    for i, position in ipairs(hunk.positions) do
      local number, lines = own_now[position].number, { hunk.old[i] }
      if i == #hunk.positions then lines = text.map(hunk.old, function(line, at) return at >= i and line end) end
      file.splice(number, number, lines)
    end
    if not hunk.positions[1] then
      local number = hunk.others + 1
      for _, own in ipairs(own_then) do
        if own.number < number then number = number + 1 end
      end
      local at = insertion_point(split_lines(new).lines, file.lines, number)
      if not at then return nil end
      table.insert(inserted, 1, { at = at, lines = hunk.old })
    end
  end
  -- A replacement would remove what is already inserted before its line.
  for _, one in ipairs(inserted) do file.splice(one.at, one.at - 1, one.lines) end
  return file.text()
end

--- `current` with the lines that the scope had in `old`. It is `current` itself if those lines are back.
---@param scope ensure.LineScope
---@param old string
---@param new string
---@param current string
---@return string?
---@return ensure.ReversalProblem?
function line_reversal.in_scope(scope, old, new, current)
  local before, now = meaning_of(scope, scope.find(old)), meaning_of(scope, scope.find(current))
  if now == before then return current end
  if now ~= meaning_of(scope, scope.find(new)) then return nil, "changed" end
  local result = with_old_lines(scope, old, new, current)
  if not result or meaning_of(scope, scope.find(result)) ~= before then return nil, "ambiguous" end
  return result
end

--- The numbers at which each line occurs, without blank lines and comments.
---@param whole string
---@return table<string, integer[]?>
local function numbers_by_line(whole)
  local numbers = {}
  for number, line in ipairs(split_lines(whole).lines) do
    local trimmed = line:match("^%s*([^#;%s].*)$")
    if trimmed then numbers[trimmed] = text.append(numbers[trimmed] or {}, { number }) end
  end
  return numbers
end

--- False if a restored line is on the other side of a line than before the edit, such as `deny` below `allow all`.
---@param old string
---@param current string
---@param result string  `current` without the edit
---@return boolean
function line_reversal.keeps_order(old, current, result)
  local before, now, after = numbers_by_line(old), numbers_by_line(current), numbers_by_line(result)
  local places, restored = {}, {}
  for line, numbers in pairs(after) do
    for i, number in ipairs(#numbers == #(before[line] or {}) and numbers or {}) do
      places[#places + 1] = { before = before[line][i], after = number }
      restored[#restored + 1] = #numbers > #(now[line] or {}) and places[#places] or nil
    end
  end
  for _, own in ipairs(restored) do
    for _, other in ipairs(places) do
      if (other.before < own.before) ~= (other.after < own.after) then return false end
    end
  end
  return true
end

--- True if a line that the edit has added is gone, and somebody has added another one with the same first word. That
--- may be the same line with another value, or in other quotes.
---@param old string
---@param new string
---@param current string
---@return boolean
function line_reversal.may_be_rewritten(old, new, current)
  local function set_of(whole)
    local set = {}
    for _, line in ipairs(split_lines(whole).lines) do set[line] = true end
    return set
  end
  local function first_word(line) return (line:match("[^%s=:]+") or ""):lower() end
  local in_old, in_new, in_current, lost_words = set_of(old), set_of(new), set_of(current), {}
  for line in pairs(in_new) do
    if not in_old[line] and not in_current[line] then lost_words[first_word(line)] = true end
  end
  for line in pairs(in_current) do
    if not in_old[line] and not in_new[line] and lost_words[first_word(line)] then return true end
  end
  return false
end

return line_reversal
