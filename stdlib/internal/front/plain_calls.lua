-- Rewrites the calls of commands in a text as a shell has them: Host:run({"ls", "-l"}) becomes `ls -l`.
local native = ...

--- Reads `"a", "b"}`. nil: the list has something else, such as a secret or a shortened text.
---@param source string
---@param from integer
---@return string[]? words
---@return integer? after
local function read_words(source, from)
  local words = {}
  while source:sub(from, from) == '"' do
    local last = source:find('["\\]', from + 1)
    while last and source:sub(last, last) == "\\" do last = source:find('["\\]', last + 2) end
    if not last then return nil end
    words[#words + 1] = native.shell_word((source:sub(from + 1, last - 1):gsub('\\(["\\])', "%1")))
    if source:sub(last + 1, last + 1) == "}" then return words, last + 2 end
    from = source:match("^, ()", last + 1) or #source + 1
  end
  return nil
end

---@param source string
---@return string
return function(source)
  local parts, done = {}, 1
  for first, method, list in source:gmatch("()[%w_]+[:.](%l+)%({()") do
    local words, after = read_words(source, list)
    after = after and (source:match("^%)()", after) or source:match("^, nil%)()", after)
      or source:match("^, %b{}%)()", after))
    if words and after and first >= done and (method == "run" or method == "read") then
      parts[#parts + 1] = source:sub(done, first - 1) .. "`" .. table.concat(words, " ") .. "`"
      done = after
    end
  end
  return ((table.concat(parts) .. source:sub(done)):gsub('{bytes = (%d+), sha256 = "%x+"}', "<%1 bytes>"))
end
