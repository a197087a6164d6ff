-- ops.test, and the place of the files that our own tests share.
local t = require "ops.test"

local testing = { test = t.test, equal = t.equal, truthy = t.truthy, raises = t.raises, skip = t.skip }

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
