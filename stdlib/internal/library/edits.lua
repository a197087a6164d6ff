-- The edits of a site's copy, and their positions in a later version of its original.
local native = ...

local diff = native.internal("diff")
local overrides = native.internal("library/overrides")
local text = native.internal("front/text")

--- One run of changed lines.
---@class library.Edit
---@field line integer  in the copy
---@field removed string[]
---@field added string[]
---@field above string[]  lines of the base. With `removed` and `below`, they occur in it only once
---@field below string[]

--- Replaces the lines from `first` up to `after`, exclusive.
---@class library.Replacement
---@field first integer
---@field after integer
---@field lines string[]
---@field is_conflict boolean?  it only inserts the lines of `edits.conflict`
---@field new_line integer?  where `apply` has put it

local edits = {}

--- Surrounds each text, so that its first and last lines have a neighbour.
local EDGE = "\0"
--- Fewer letters than this, as in `end` and `return M`, may match unrelated code.
local LEAST_LETTERS = 24
--- So many bytes of a changed line are compared to find it again.
local BEGINNING = 30

---@param source string
---@return string
local function framed(source) return ("\n%s\n%s%s\n"):format(EDGE, source:gsub("[^\n]$", "%0\n"), EDGE) end

---@param ... string[]
---@return string
local function joined(...)
  local lines = {}
  for _, part in ipairs { ... } do text.append(lines, part) end
  return "\n" .. table.concat(lines, "\n") .. "\n"
end

---@param lines string
---@return boolean
local function is_distinctive(lines) return #lines:gsub("%W", "") >= LEAST_LETTERS end

--- The number of the line at which `wanted` begins, if it occurs exactly once.
---@param source string  framed
---@param wanted string
---@return integer?
local function only_line(source, wanted)
  local at = source:find(wanted, 1, true)
  if not at or source:find(wanted, at + 1, true) then return nil end
  return select(2, source:sub(1, at):gsub("\n", "")) - 1
end

--- Takes as many neighbouring lines as the edit needs to be unmistakable, and at least one on each side.
---@param edit library.Edit
---@param first integer  its first line in the base
---@param base string  framed
local function add_context(edit, first, base)
  local lines = text.lines(base:sub(2))
  local above, below = first, first + #edit.removed + 1
  repeat
    if lines[above] then table.insert(edit.above, 1, lines[above]) end
    edit.below[#edit.below + 1] = lines[below]
    above, below = above - 1, below + 1
    local window = joined(edit.above, edit.removed, edit.below)
  until window == base or is_distinctive(window) and only_line(base, window)
end

---@param base string
---@param copy string
---@return library.Edit[]
function edits.between(base, copy)
  local found, firsts, is_open = {}, {}, false
  for _, entry in ipairs(diff.compare(base:gsub("[^\n]$", "%0\n"), (copy:gsub("[^\n]$", "%0\n")))) do
    local sign, line, in_base, in_copy = unpack(entry)
    if sign ~= " " and not is_open then
      found[#found + 1] = { line = in_copy, removed = {}, added = {}, above = {}, below = {} }
      firsts[#found] = in_base
    end
    is_open = sign ~= " "
    if is_open then table.insert(found[#found][sign == "-" and "removed" or "added"], line:sub(1, -2)) end
  end
  for index, edit in ipairs(found) do add_context(edit, firsts[index], framed(base)) end
  return found
end

--- The edit in a source that has its lines and their neighbours unchanged, and only once.
---@param edit library.Edit
---@param source string
---@return library.Replacement?
function edits.replacement(edit, source)
  local line = only_line(framed(source), joined(edit.above, edit.removed, edit.below))
  local first = line and line + #edit.above
  return first and { first = first, after = first + #edit.removed, lines = edit.added }
end

--- A guess where the edit belongs: all sources with the first of its lines or neighbours that any of them has.
---@param edit library.Edit
---@param sources { text: string }[]
---@return { source: table, line: integer }[]
function edits.nearby(edit, sources)
  local found = {}
  for _, line in ipairs(text.lines(joined(edit.removed, edit.below, edit.above))) do
    local wanted = line:match("^%s*(.*)"):sub(1, BEGINNING)
    for _, source in ipairs(#wanted == BEGINNING and not found[1] and sources or {}) do
      local number = only_line(framed(source.text), wanted)
      found[#found + 1] = number and { source = source, line = number }
    end
  end
  return found
end

--- The lines that show an edit to the operator, who has to make it by hand.
---@param edit library.Edit
---@param origin string  its file and line
---@param advice string
---@return string[]
function edits.conflict(edit, origin, advice)
  local lines = { overrides.CONFLICT .. origin }
  for _, part in ipairs { { " ", edit.above }, { "-", edit.removed }, { "+", edit.added }, { " ", edit.below } } do
    for _, line in ipairs(part[2]) do lines[#lines + 1] = line ~= EDGE and part[1] .. line or nil end
  end
  return text.append(lines, { ">>>>>>> " .. advice })
end

--- True if one of the others changes the same lines or neighbouring ones, so that their order is unknown.
---@param one library.Replacement
---@param others library.Replacement[]
---@return boolean
function edits.collides(one, others)
  return text.any(others, function(other)
    return not other.is_conflict and one.first <= other.after and other.first <= one.after
  end)
end

--- An insertion among the lines that another replacement removes follows that one.
---@param source string
---@param replacements library.Replacement[]
---@return string
function edits.apply(source, replacements)
  local lines, result, kept_from = text.lines(source), {}, 1
  local by_line = text.grouped(replacements, function(replacement) return replacement.first end)
  for number = 1, #lines + 1 do
    for _, replacement in ipairs(by_line[number] or {}) do
      replacement.new_line, kept_from = #result + 1, math.max(kept_from, replacement.after)
      text.append(result, replacement.lines)
    end
    if number >= kept_from then result[#result + 1] = lines[number] end
  end
  return table.concat(result, "\n") .. "\n"
end

return edits
