-- Splits a command line with the quoting of a POSIX shell. Nothing is expanded.

---@param line string
---@return string[]? nil: a quote is not closed
return function(line)
  local words, word, quote, is_escaped = {}, nil, nil, false
  for character in line:gmatch(".") do
    if is_escaped then
      local keeps_backslash = quote and not character:find('["\\$`]')
      word, is_escaped = word .. (keeps_backslash and "\\" or "") .. character, false
    elseif character == "\\" and quote ~= "'" then
      word, is_escaped = word or "", true
    elseif character == quote then
      quote = nil
    elseif not quote and character:find("['\"]") then
      word, quote = word or "", character
    elseif not quote and character:find("%s") then
      words[#words + 1], word = word, nil
    else
      word = (word or "") .. character
    end
  end
  words[#words + 1] = is_escaped and word .. "\\" or word
  return not quote and words or nil
end
