-- Starts the mocks (--mock-fd) or the recorder (--record), before any module is loaded.
local native = ...

---@param words string[][] {option, value}
---@param version string of opshost
return function(words, version)
  local given, patterns = {}, {}
  for _, word in ipairs(words) do
    given[word[1]] = word[2]
    if word[1] == "--record-hide" then patterns[#patterns + 1] = word[2] end
  end
  local socket, file = tonumber(given["--mock-fd"]), given["--record"]
  local problem = given["--mock-fd"] and (file or not socket) and "--mock-fd is only for `opshost test`"
    or not socket and not file and "--record-hide needs --record FILE"
  if problem then error(native.new_error("usage.option", problem), 0) end
  native.add_test_natives()
  if socket then
    native.internal("test/child/mocks")(socket)
  else
    native.internal("test/recording/recorder")(file, patterns, version)
  end
  native.open_seam()
end
