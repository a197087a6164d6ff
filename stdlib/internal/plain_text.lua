-- Trims and splits texts with plain searches. Patterns that end in `$` are tried at every position, which is quadratic
-- for long lines.
local native = ...

local type, trim = native.raw_type, native.trim

local plain_text = {}

--- For editors, which keep a file's bytes. Readers use native.decode_text.
---@param text string
---@return string rest
---@return string mark  the byte order mark of UTF-8, or ""
function plain_text.split_mark(text)
  local mark = text:match("^\u{feff}") or ""
  return text:sub(#mark + 1), mark
end

--- The text without blanks and line breaks at its end.
function plain_text.trim_right(text)
  if type(text) ~= "string" then native.stop_if_unknown(text) end
  return trim(text, true)
end

--- The text without blanks and line breaks at both ends.
function plain_text.trim(text)
  if type(text) ~= "string" then native.stop_if_unknown(text) end
  return trim(text)
end

--- Calls each(line, is_ended) for every line, without its line break. A line break at the end starts no further line.
function plain_text.each_line(text, each)
  local from = 1
  while from <= #text do
    local last = text:find("\n", from, true)
    each(text:sub(from, (last or 0) - 1), last ~= nil)
    from = (last or #text) + 1
  end
end

--- The last line that is not blank, or nil.
function plain_text.last_line(text)
  local trimmed = plain_text.trim_right(text)
  if trimmed == "" then return nil end
  local back = trimmed:reverse():find("\n", 1, true)
  return back and trimmed:sub(#trimmed - back + 2) or trimmed
end

local function escaped(character)
  return (character:gsub(".", function(byte) return ("\\x%02x"):format(byte:byte()) end))
end

--- The text with its control characters escaped, except tabs and line breaks, so that a server's output cannot clear
--- the screen or set the terminal's title.
function plain_text.for_terminal(text)
  return (text:gsub("\r\n", "\n"):gsub("[%z\1-\8\11-\31\127]", escaped):gsub("\194[\128-\159]", escaped))
end

local ENTITIES = { ["&"] = "&amp;", ["<"] = "&lt;", [">"] = "&gt;", ['"'] = "&quot;", ["'"] = "&#39;" }

function plain_text.html_escape(text) return (text:gsub("[&<>\"']", ENTITIES)) end

return plain_text
