-- 64-bit integers keep all their digits in string.format and bit.tohex.
local ops = require "ops"
local t = require "testing"

t.test("an ops.int64 and its digits give the same text", function()
  for _, case in ipairs {
    { "10276657743932975437", "8e9e05c52164694d" },
    { "18446744073709551615", "ffffffffffffffff" },
    { "9007199254740993", "0020000000000001" },
    { "-9223372036854775808", "8000000000000000" },
    { "-9007199254740993", "ffdfffffffffffff" },
  } do
    local digits, hex = case[1], case[2]
    for _, value in ipairs { ops.int64(digits), digits } do
      t.equal(("%016x"):format(value), hex)
      t.equal(bit.tohex(value), hex)
      t.equal(string.format("100%% %s %d|%22i", value, value, value),
        ("100%% %s %s|%22s"):format(digits, digits, digits))
    end
  end
end)

t.test("an ops.int64 can be shown as a float", function()
  t.equal(("%.3e"):format(ops.int64("10276657743932975437")), "1.028e+19")
end)

t.test("other arguments and errors are LuaJIT's", function()
  t.equal(("%s %d %5.1f"):format("0001234567890123456", "12", 1), "0001234567890123456 12   1.0")
  local _, failure = pcall(function() return (("%x %d"):format(ops.int64("1"), {})) end)
  t.equal(failure:match("int64_test.lua:%d+: (.*)"), "bad argument #2 to 'format' (number expected, got table)")
end)
