-- The diffs of a saved plan. Each is stored with its change. The run makes it again before that change, and the gate
-- compares the two (host/runtime/plan/made_diffs.hpp).
local native = ...

local saved_diffs = {
  --- True if the run is held to a plan with diffs.
  is_wanted = false,
}

---@type table<string, true?>?
local files

--- The lines of a diff as a saved plan has them.
---@param lines string[]  of diff_lines.lua
---@return string
function saved_diffs.text_of(lines)
  local safe = {}
  for i, line in ipairs(lines) do
    safe[i] = line:sub(1, 1) .. (native.internal("plan/render").safe(line:sub(2)) or "")
  end
  return table.concat(safe, "\n")
end

--- True if the plan of this run has a diff of the file.
---@param file string
---@return boolean
function saved_diffs.has(file)
  if not saved_diffs.is_wanted then return false end
  if not files then
    files = {}
    for _, name in ipairs(native.files_with_diffs()) do
      files[name], files[native.planned_text_here(name)] = true, true
    end
  end
  return files[file] == true
end

--- Call it before the change that writes the file.
---@param file string
---@param diff string|false|nil  for the page; false: the file has the new content already; nil: there is none
function saved_diffs.note(file, diff)
  if diff == nil or not saved_diffs.has(file) then return end
  native.note_made_diff(native.step_path() or "", file,
    diff and saved_diffs.text_of(native.internal("plan/diff_lines")(diff, false)) or nil)
end

return saved_diffs
