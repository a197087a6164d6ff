-- A `local.temp` file is deleted when opshost ends, so a function that still needs it can only restart. The records of
-- its calls name the file, so that the failure report knows this before a resume finds it out.
local native = ...

local file_effects = native.internal("file_effects")
local function_reads = native.internal("engine/replay/function_reads")
local source_text = native.internal("journal/source_text")
local text = native.internal("front/text")

local temp_files = {}

--- True if a line after the current one uses the variable, other than to delete its file.
---@param info { func: function, currentline: integer, linedefined: integer }
---@param name string
---@return boolean
local function is_used_later(info, name)
  local lines = text.lines(source_text.of { info.func } or "")
  for position = info.currentline - math.max(info.linedefined, 1) + 2, #lines do
    local code = lines[position]:gsub("%-%- .*", "")
    local deletes = code:find("%f[%w_]delete%f[^%w_]") or code:find("%f[%w_]rm%f[^%w_]")
    if not deletes and code:find("%f[%w_.]" .. name .. "%f[^%w_]") then return true end
  end
  return false
end

--- True if the script has the path in a local variable that its later lines use.
---@param path string
---@return boolean
local function may_be_needed(path)
  for level = 2, math.huge do
    local info = native.get_info(level, "Sfl")
    if not info or info.source == "=[opshost] engine/replay/continuation" then return false end
    for index = 1, source_text.is_of_site(info.func) and math.huge or 0 do
      local name, value = native.get_local(level, index)
      if not name then break end
      local has_path = native.raw_type(value) == "string" and value:find(path, 1, true)
      if has_path and name:find("^[%a_][%w_]*$") and is_used_later(info, name) then return true end
    end
  end
  return false
end

--- Sets `temp` or `later_temp` of a call.
---@param record table
---@param paths string[]  of the function's temporary files on this machine
---@param arguments table
function temp_files.note(record, paths, arguments)
  for _, path in ipairs(paths) do
    if file_effects.on_machine(record.called).action ~= "delete" and function_reads.mentions(arguments, path, 0) then
      record.temp = path
      return
    end
  end
  -- The last file is enough for the report, and a loop may make thousands.
  if may_be_needed(paths[#paths]) then record.later_temp = paths[#paths] end
end

return temp_files
