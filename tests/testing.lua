-- ops.test, and the place of the files that our own tests share.
local t = require "ops.test"

local testing = { test = t.test, equal = t.equal, truthy = t.truthy, skip = t.skip }

local function fits(message, expected)
  local pattern = expected:gsub("%p", "%%%0"):gsub("%%<%%%*%%>", "[^\n]-")
  return message:find("^" .. pattern .. "$") ~= nil
end

--- Fails unless a message is the expected one, in which `<*>` stands for any text within a line. One quick test
--- compares a message in full. The others keep its values and its key words, so that a rewording does not fail them.
function testing.alike(message, expected)
  -- With a tail call, a failure names the line of the test.
  if not fits(message, expected) then return t.equal(message, expected) end
end

--- As `raises` of ops.test, with a message as `alike` takes it.
function testing.raises(code, message, fn)
  if type(message) ~= "string" or not message:find("<*>", 1, true) then return t.raises(code, message, fn) end
  local ok, failure = pcall(fn)
  if not ok and type(failure) == "table" and failure.code == code and fits(failure.message, message) then
    return failure
  end
  return t.raises(code, message, function() if not ok then error(failure, 0) end end)
end

--- The path of a file below tests/, such as a server that a test starts.
function testing.path(file)
  local test = require("ops").args[1]
  return (test:match("^.*/tests/") or "tests/") .. file
end

--- Plain data for a message.
function testing.shown(value)
  local ok, text = pcall(require("data").to_json, value, { bytes = "raw" })
  return ok and text or tostring(value)
end

return testing
