-- Sets of GTIDs. tests/bindings/mysql/lab/failover_test.lua compares them with the server's GTID_SUBTRACT.
local mysql = require "mysql"
local t = require "testing"

local A, B = "0b1c2d3e-0000-11ee-8000-0242ac110002", "f47ac10b-58cc-4372-a567-0e02b2c3d479"

t.test("sets are read as servers and clients print them, and written in one form", function()
  t.equal(mysql.gtid_union(B .. ":7:1-3,\n" .. A:upper() .. ":2", " " .. B .. ":4-5,\\n" .. A .. ":1,"),
    A .. ":1-2," .. B .. ":1-5:7")
  t.equal(mysql.gtid_union(A .. ":1-3:Blue:1-2", A .. ":amber:9:blue:3"), A .. ":1-3:amber:9:blue:1-3")
  t.equal(mysql.gtid_union("1-1-3, 0-2-7", "0-2-5,0-1-105"), "0-1-105,0-2-7,1-1-3")
  t.equal(mysql.gtid_union("", "\n"), "")
end)

t.test("a tag has its own numbers", function()
  t.equal(mysql.gtid_subtract(A .. ":1-5:blue:1-5", A .. ":1-9:blue:2"), A .. ":blue:1:3-5")
end)

t.test("a higher number of another MariaDB does not include a transaction", function()
  t.equal(mysql.gtid_compare("0-1-7,0-2-9", "0-1-8"), "diverged")
  t.equal(mysql.gtid_subtract("0-1-8,1-1-4", "0-1-7,0-2-9,1-1-5"), "0-1-8")
  t.equal({ mysql.gtid_compare("0-1-7,0-2-9", "0-1-7"), mysql.gtid_compare("", "0-1-1"), mysql.gtid_compare("", "") },
    { "ahead", "behind", "equal" })
end)

t.test("random sets behave like sets of numbers", function()
  math.randomseed(58)
  local function random_set()
    local has, text = {}, ""
    for _ = 1, math.random(0, 5) do
      local first = math.random(20)
      local last = first + math.random(0, 4)
      for number = first, last do has[number] = true end
      text = ("%s,%s:%d-%d"):format(text, A, first, last)
    end
    return has, text
  end
  local function text_of(has)
    local text = ""
    for number = 1, 24 do
      if has(number) and not has(number - 1) then text = text .. ":" .. number end
      if has(number) and has(number - 1) and not has(number + 1) then text = text .. "-" .. number end
    end
    return text == "" and "" or A .. text
  end
  for _ = 1, 500 do
    local a, a_text = random_set()
    local b, b_text = random_set()
    t.equal(mysql.gtid_subtract(a_text, b_text), text_of(function(n) return a[n] and not b[n] end), a_text .. b_text)
    t.equal(mysql.gtid_union(a_text, b_text), text_of(function(n) return a[n] or b[n] end), a_text .. b_text)
  end
end)

t.test("other texts, and sets of both products, are refused", function()
  t.raises("mysql.bad_gtid", '"bin.000001:4" is not a GTID; write "UUID:1-5:7" for MySQL, or "DOMAIN-SERVER-NUMBER" '
    .. "for MariaDB", function() mysql.gtid_union("bin.000001:4", "") end)
  for _, text in ipairs { A, A .. ":", A .. ":0", A .. ":5-3", A .. ":1-", A .. "::1", A .. ":blue", "0-1", "0-1-2-3",
    "0-1-5 0-2-6", "0-1-9007199254740993", A .. ":1,0-1-5" } do
    t.raises("mysql.bad_gtid", nil, function() mysql.gtid_compare(text, "") end)
  end
  t.raises("mysql.bad_gtid", nil, function() mysql.gtid_compare(A .. ":1", "0-1-5") end)
end)
