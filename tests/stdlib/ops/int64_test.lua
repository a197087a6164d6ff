-- Integers from 10^14 on keep all their digits, and work like numbers.
local data = require "data"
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

local function from(digits) return data.from_json(digits) end

local function error_of(fn)
  local ok, failure = pcall(fn)
  t.equal(ok, false)
  return type(failure) == "string" and failure or failure.message
end

t.test("each source gives the same table key", function()
  local names = { [100000000000000] = 1, [1234567890123456] = 2, [-1234567890123456] = 3, [9007199254740993] = 4,
    [0xffffffffffffffff] = 5, [99999999999999] = 6 }
  for position, digits in ipairs { "100000000000000", "1234567890123456", "-1234567890123456", "9007199254740993",
    "18446744073709551615", "99999999999999" } do
    collectgarbage()
    for _, value in ipairs { from(digits), data.from_yaml(digits), ops.int64(digits), from(digits) + 0,
      tonumber(from(digits)), math.floor(from(digits)), load("return " .. digits, "=literal", "t", {})() } do
      t.equal({ names[value], type(value), tostring(value), "/" .. value },
        { position, "number", digits, "/" .. digits })
    end
  end
  t.equal(names[data.from_toml("id = 1234567890123456").id], 2)
  t.equal({ names[tonumber("1234567890123456")], names[tonumber(1e14)], names[math.ceil(1e14 - 0.5)] }, { 2, 1, 1 })
  t.equal(names[from "100000000000000" - 1], 6)
end)

t.test("literals change nothing else in a source", function()
  local chunk = assert(load([[local text, id = "1234567890123456" -- 1234567890123456
    id = 1234567890123456 (function() text = text .. "!" end)()
    return text, id, 1234567890123456.0, 1234567890123456LL]]))
  local text, id, float, literal = chunk()
  t.equal({ text, tostring(id), tostring(float), tostring(literal) },
    { "1234567890123456!", "1234567890123456", "1.2345678901235e+15", "1234567890123456LL" })
  t.equal(select(2, load("\nlocal 1234567890123456", "=x")):match("^x:2: .* near '(%d+)'"), "1234567890123456")
end)

t.test("below 2^53, arithmetic is that of Lua numbers", function()
  local operands = { 1700000000123457, -1700000000123457, 100000000000001, 3, -7, 0.25, 1e6, "2" }
  for _, operator in ipairs { "+", "-", "*", "/", "%" } do
    local apply = load("local a, b = ... return a " .. operator .. " b")
    for _, one in ipairs(operands) do
      for _, other in ipairs(operands) do
        local expected = apply(ops.float(tonumber(one)), ops.float(tonumber(other)))
        if math.abs(expected) < 2 ^ 53 then t.equal(ops.float(apply(one, other)), expected) end
      end
    end
  end
  t.equal({ 1700000000123457 / 0, 100000000000000 ^ 0.5 }, { math.huge, 1e7 })
end)

t.test("from 2^53 on, a result is exact or an error", function()
  local time = from "1700000000999999999"
  for digits, value in pairs { ["1700000001000000000"] = time + 1, ["999999999"] = time % 1e9, ["1"] = -time % 1e9,
    ["1700000000"] = math.floor(time / 1e9), ["-1700000001"] = math.floor(-time / 1e9), ["2"] = time * 2 / time,
    ["1700000000123457000"] = 1700000000123457 * 1000, ["17000000009999999990"] = time * 10,
    ["9007199254740993"] = 9007199254740991 + 2, ["-9223372036854775808"] = -9223372036854775808,
    ["-999999999"] = math.fmod(-time, 1e9), ["999999998"] = time - 1700000000 * 1e9 - 1 } do
    t.equal(tostring(value), digits)
  end
  t.equal(error_of(function() return time * 11 end), "1700000000999999999 * 11 would lose digits; from 2^53 on, use "
    .. "whole numbers with a whole result of at most 64 bits, or round the operands with ops.float")
  for _, fn in ipairs { function() return time / 2 end,
    function() return time ^ 2 end, function() return -18446744073709551615 end, function() return time * time end,
    function() return time + "1700000000999999999" end, function() return time == tonumber(tostring(time)) end } do
    t.truthy(error_of(fn):find("would lose digits"))
  end
  t.equal({ time * 0.5, 0.5 * time, time / 2.5, time + 0.5, time * "0.5" },
    { 8.500000005e17, 8.500000005e17, 6.800000004e17, 1.700000001e18, 8.500000005e17 })
  t.equal(tostring(9223372036854775807 * 0.8), "7.3786976294838e+18")
end)

t.test("comparisons, sorting and pairs go by value", function()
  local sorted = { -math.huge, -9007199254740993, 0.5, 1234567890123456, 1234567890123456.5, 2 ^ 53, 9007199254740993,
    18446744073709551615, 2 ^ 64, 1e30 }
  local shuffled, set, keys = {}, {}, {}
  for i, value in ipairs(sorted) do shuffled[i * 3 % #sorted + 1], set[value] = value, true end
  table.sort(shuffled)
  for key in pairs(set) do keys[#keys + 1] = key end
  for i, value in ipairs(sorted) do t.truthy(rawequal(shuffled[i], value) and rawequal(keys[i], value)) end
  local id = from "1234567890123456"
  t.equal({ id == 1234567890123456.0, id == "1234567890123456", id == nil, id < 0 / 0, id >= 0 / 0, id <= id },
    { true, false, false, false, false, true })
  t.equal(error_of(function() return id < "2" end), "attempt to compare number with string")
end)

t.test("Lua's functions and the bindings accept them", function()
  local id, long = from "1234567890123456", from "9007199254740993"
  t.equal(table.concat({ 1, id, math.max(1, 2, long), math.min(long, id), math.abs(-long) }, ","),
    "1,1234567890123456,9007199254740993,1234567890123456,9007199254740993")
  t.equal(("%d %s %.0f %.1f"):format(id, id, long, id),
    "1234567890123456 1234567890123456 9007199254740993 1234567890123456.0")
  t.equal((("/{id}/x"):gsub("{(%a+)}", { id = id }):gsub("x", long)), "/1234567890123456/9007199254740993")
  t.equal({ math.sqrt(100000000000000), math.random(id, id), ops.size_text(1125899906842624) }, { 1e7, id, "1PiB" })
  t.equal(require("ops.template").render("{{ id + 1 }} {{ id // 2 }} {{ names[id] }}",
    { id = id, names = { [id] = "a" } }), "1234567890123457 617283945061728 a")
  t.equal(data.to_json { id, long } .. data.to_yaml { id }, "[1234567890123456,9007199254740993]- 1234567890123456\n")
  t.truthy(error_of(function() return (table.concat { id, {} }) end):find("int64_test.lua:%d+: invalid value"))
  t.truthy(error_of(function() return (math.floor {}) end):find("int64_test.lua:%d+: bad argument #1 to 'floor'"))
  t.equal(error_of(function() return id .. nil end), "attempt to concatenate a nil value")
  t.equal(id .. setmetatable({}, { __concat = function(one) return one .. "!" end }), "1234567890123456!")
  error_of(function() return bit.band(id, 1) end)
  error_of(function() for _ = id, id do print(id) end end)
end)
