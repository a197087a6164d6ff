-- The flags of a plain script. Each has a value, except --json, which the caller looks for.
local list = require "ops.list"

---@param arguments string[]
---@param names string[]
---@param usage string
---@return table<string, string>
return function(arguments, names, usage)
  local given, words = {}, list.filter(arguments, function(word) return word ~= "--json" end)
  while words[1] do
    local word = table.remove(words, 1)
    local flag, value = word:match("^%-%-([%l-]+)=(.+)$")
    if not flag then flag, value = word:match("^%-%-([%l-]+)$"), table.remove(words, 1) end
    if not value or given[flag] or not list.contains(names, flag or "") then
      error(("the argument %q is unknown, repeated or without a value; %s"):format(word, usage), 0)
    end
    given[flag] = value
  end
  return given
end
