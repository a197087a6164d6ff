-- Kernel parameters that the platform needs, now and after a boot.
local M = {}

-- `value`: what is set; `least`: a higher one is as good.
M.wanted = {
  ["net.ipv4.ip_forward"] = { value = 1 },
  ["vm.max_map_count"] = { value = 262144, least = true },
}

-- Where a parameter is set that no file sets.
M.drop_in = "/etc/sysctl.d/90-ark.conf"

local function is_right(key, value)
  local wanted = M.wanted[key]
  value = tonumber(value)
  return value ~= nil and (value == wanted.value or wanted.least == true and value > wanted.value)
end

--- Whether the parameter is right now. `seen`: as `ark.lib.deployment.probe` returns it.
function M.is_set(seen, key) return is_right(key, seen.settings[key]) end

--- The files below /etc that set it wrong, and whether any sets it. Which of several files counts depends on who reads
--- them, so all have to be right.
function M.lasting(seen, key)
  local wrong, known, is_there = {}, {}, false
  for _, line in ipairs(seen.lasting) do
    if line.key == key then
      is_there = true
      if not is_right(key, line.value) and not known[line.file] then
        wrong[#wrong + 1], known[line.file] = line.file, true
      end
    end
  end
  return wrong, is_there
end

--- What is wrong with it; nil: nothing.
function M.problem(seen, key)
  if not M.is_set(seen, key) then return ("%s is %s"):format(key, tostring(seen.settings[key])) end
  local wrong, is_there = M.lasting(seen, key)
  if #wrong > 0 then return ("%s sets another value at boot"):format(table.concat(wrong, ", ")) end
  return not is_there and "it is lost at boot" or nil
end

--- The text of a file in which all lines that set the parameter have the right value; a line is added if none does.
function M.corrected(text, key)
  local lines, is_there = {}, false
  for line, ending in text:gmatch("([^\n]*)(\n?)") do
    local before, name, value = line:match("^(%s*([%w_./-]+)%s*=%s*)(.-)%s*$")
    if name and name:gsub("/", ".") == key then
      is_there = true
      if not is_right(key, value) then line = before .. M.wanted[key].value end
    end
    lines[#lines + 1] = line .. ending
  end
  text = table.concat(lines)
  if is_there then return text end
  return text .. (text:find("[^\n]$") and "\n" or "") .. ("%s = %d\n"):format(key, M.wanted[key].value)
end

return M
