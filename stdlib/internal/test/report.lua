-- The results of tests as text, as TAP and as JUnit XML.
local native = ...

local report = {}

--- Names and messages may have any bytes.
---@param text string
---@param prefix string for each line
---@return string
function report.lines(text, prefix)
  return ((native.redact(text):gsub("\n$", "") .. "\n"):gsub("([^\n]*)\n", function(line)
    return prefix .. native.printable(line) .. "\n"
  end))
end

---@param test test.Case
---@return string
local function title(test)
  return native.printable(test.file .. ": " .. test.name
    .. (test.notes[1] and " (" .. table.concat(test.notes, "; ") .. ")" or ""))
end

---@param test test.Case
---@param prefix string
---@return string
local function body(test, prefix)
  local details = table.concat(test.details)
  return (test.failure and report.lines(test.failure, prefix) or "")
    .. (details ~= "" and report.lines(details, prefix) or "")
end

---@param test test.Case
---@return string
function report.text(test)
  if test.skipped then return "skip  " .. title(test) .. "\n" .. report.lines(test.skipped, "  ") end
  return (test.failure and "FAIL  " or "ok    ") .. title(test) .. "\n" .. body(test, "  ")
end

---@param test test.Case
---@param number integer
---@return string
function report.tap(test, number)
  return ("%s %d - %s%s\n"):format(test.failure and "not ok" or "ok", number, title(test):gsub("[\\#]", "\\%0"),
    test.skipped and " # SKIP " .. native.printable(native.redact(test.skipped)) or "") .. body(test, "# ")
end

---@param text string
---@return string
local function xml(text)
  -- XML 1.0 also forbids U+FFFE and U+FFFF.
  return (report.lines(text, ""):sub(1, -2):gsub("\239\191[\190\191]", "?")
    :gsub('[&<>"]', { ["&"] = "&amp;", ["<"] = "&lt;", [">"] = "&gt;", ['"'] = "&quot;" }))
end

---@param tests test.Case[]
---@param failed integer
---@param skipped integer
---@return string
function report.junit(tests, failed, skipped)
  local parts, seconds = {}, 0
  for i, test in ipairs(tests) do
    seconds = seconds + test.seconds
    parts[i] = ('    <testcase classname="%s" name="%s" file="%s" time="%.3f">%s</testcase>\n'):format(xml(test.file),
      xml(test.name), xml(test.file), test.seconds, test.failure
      and ('<failure message="%s">%s</failure>'):format(xml(test.failure:match("[^\n]*")), xml(test.failure))
      or test.skipped and ('<skipped message="%s"/>'):format(xml(test.skipped)) or "")
  end
  return ('<?xml version="1.0" encoding="UTF-8"?>\n<testsuites>\n  <testsuite name="opshost" tests="%d" failures="%d" '
    .. 'errors="0" skipped="%d" time="%.3f">\n%s  </testsuite>\n</testsuites>\n'):format(#tests, failed, skipped,
    seconds, table.concat(parts))
end

return report
