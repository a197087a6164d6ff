-- opshost run tests/runner.lua FILE [NAME]: runs the tests FILE registers; NAME only those whose name has it in.
local ops = require "ops"
local testing = require "testing"

local file, only = ops.args[1], ops.args[2]
dofile(file)

-- For what hangs, below ctest's own limits. Those for `make ci-full` take their time.
local DEADLINE = file:find("_long_test%.lua$") and "15m" or "5m"

-- The text of an error leaves out its causes, and a rare failure is not explained without them.
local function with_causes(failure)
  local cause = type(failure) == "table" and failure.cause
  return tostring(failure) .. (cause and "\ncaused by: " .. with_causes(cause) or "")
end

local failed = 0
for _, test in ipairs(testing.tests) do
  if not only or test.name:find(only, 1, true) then
    local ok, failure = pcall(ops.deadline, DEADLINE, test.fn)
    print((ok and "ok      " or "not ok  ") .. test.name)
    if not ok then
      failed = failed + 1
      print("  " .. with_causes(failure):gsub("\n", "\n  "))
    end
  end
end
if #testing.tests == 0 then
  print("not ok  " .. file .. " registers no test")
  failed = 1
end
os.exit(failed == 0 and 0 or 1)
