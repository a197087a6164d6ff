-- Tells whether a line of the shell mode continues, as a loop or a quoted text does.
local native = ...

local text = native.internal("front/text")

--- What dash, bash and BusyBox say when their input ends too early.
local ENDS_EARLY = { "end of file", "unexpected eof", "unterminated", "missing '" }

--- A shell takes the end of its input for that of a here-document, without an error.
---@param typed string
---@return boolean
local function has_open_document(typed)
  local end_word
  for _, line in ipairs(text.lines(typed)) do
    if not end_word then
      local before, word = line:match("^(.-)%f[<]<<%-?%s*['\"\\]?([%a_][%w_]*)")
      local is_quoted = before and before:gsub("([\"']).-%1", ""):find("[\"']")
      end_word = not is_quoted and word or nil
    elseif line:gsub("^\t+", "") == end_word then
      end_word = nil
    end
  end
  return end_word ~= nil
end

---@param typed string
---@return boolean
return function(typed)
  if #typed:match("\\*$") % 2 == 1 or has_open_document(typed) then return true end
  local is_simple = not typed:find("[\"'`({|&\n]") and not typed:find("%f[%w]do%f[%W]")
    and not text.find({ "if", "for", "while", "until", "case" }, typed:match("%a+"))
  if is_simple and not typed:find(";") then return false end
  -- With -n the shell of this machine only parses it.
  local shell = native.is_executable("/bin/bash") and "/bin/bash" or "/bin/sh"
  local parsed = native.globals.require("local").read({ shell, "-n" },
    { stdin = typed, accept = "any", env = { LC_ALL = "C" } })
  local message = parsed.stderr:lower()
  return text.map(ENDS_EARLY, function(words) return message:find(words, 1, true) end)[1] ~= nil
end
