-- Finds the values in a saved line that name something short-lived, so that a later run would miss it or hit another.
local native = ...

local text = native.internal("front/text")

local stale_values = { HEADING = "-- Check before a run:" }

--- Kubernetes makes the random parts of names from these characters.
local RANDOM = "[bcdfghjklmnpqrstvwxz24-9]"

--- Each pattern captures the value in a line of lower case.
---@type { [1]: string, [2]: string }[]
local KINDS = {
  { "%f[%w]kill%s+(%d+)", "the id of a process or a session" },
  { "%f[%w]kill%s+%-%w+%s+(%d+)", "the id of a process" },
  { "%f[%w]kill%s+%-s%s+%w+%s+(%d+)", "the id of a process" },
  { "%f[%w]kill\",[%s\"%w,-]-\"(%d+)\"", "the id of a process" },
  { "/proc/(%d+)", "the id of a process" },
  { "pid%s*=%s*'?(%d+)", "the id of a process" },
  { "%f[%w]kill%s+%a+%s+(%d+)", "the id of a session" },
  { "%f[%w]kill%s*%(%s*(%d+)", "the id of a session" },
  { "pg_%a+_backend%s*%(%s*(%d+)", "the id of a session" },
  { "%f[%w-](%w[%w-]*%-" .. RANDOM:rep(5) .. ")%f[^%w.-]", "the name of a pod" },
  { "%f[%w](" .. ("%x"):rep(12) .. ")%f[%W]", "the id of a container" },
}

--- Comment lines that name those values; empty: there are none.
---@param source string
---@return string
function stale_values.comment(source)
  local code, lines = (source:lower() .. " "):gsub("^%-%-[^\n]*", ""), {}
  for _, kind in ipairs(KINDS) do
    for value in code:gmatch(kind[1]) do
      table.insert(lines, ("%s %s looks like %s, which will be out of date.\n"):format(stale_values.HEADING, value,
        kind[2]))
    end
  end
  return table.concat(text.unique(lines))
end

return stale_values
