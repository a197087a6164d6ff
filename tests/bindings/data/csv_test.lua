-- CSV as programs and spreadsheets write it.
local data = require "data"
local t = require "testing"
local test = t.test

test("rows are texts by the name of their column", function()
  t.equal(data.from_csv('host, port \r\n"a,""b""\r\nc",007\r\n\r\n,\r\n5" disk,'),
    { { host = 'a,"b"\r\nc', port = "007" }, { host = '5" disk', port = "" } })
  t.equal(data.from_csv("a,b\n1\n", { header = false }), { { "a", "b" }, { "1" } })
  t.equal(data.from_csv("a,b\n1, 2"), { { a = "1", b = " 2" } })
  t.equal(data.to_json(data.from_csv("")), "[]")
end)

test("the forms that spreadsheets save give the same rows", function()
  for _, text in ipairs { "a;b\n1,5;2\n", 'a\tb\r1,5\t2\r', "\u{feff}sep=|\r\na|b\r\n1,5|2", "\n;;\na;b;\n1,5;2;\n",
    "\255\254" .. ("a\tb\n1,5\t2\n"):gsub(".", "%0\0"), 'b, a\n2, "1,5"\n  \n' } do
    t.equal(data.from_csv(text), { { a = "1,5", b = "2" } })
  end
  t.equal(data.from_csv("a,x;b\n1;2", { separator = ";" }), { { ["a,x"] = "1", b = "2" } })
end)

test("what is ambiguous or broken is refused with its line", function()
  for text, expected in pairs {
    ["a,x;b\n"] = { "data.syntax", '1:4: the first row has both "," and ";"; name the separator in the options' },
    ['a\n"1\n'] = { "data.syntax", "2:1: this quote is not closed; add the closing quote" },
    ['a\n"1"2\n'] = { "data.syntax", '2:4: a field continues after its closing quote; write a quote inside it as ""' },
    ["a\n\xe4\n"] = { "data.syntax", "2:1: <*>not UTF-8<*>" },
    ["a,a\n"] = { "data.duplicate_key", '1:1: the columns 1 and 2 are both named "a"; rename one' },
    ["Hosts\na,b\n"] = { "data.mismatch", "2:1: the header has 1 fields and this row has 2; put a value that contains "
      .. "the separator in quotes, and delete lines above the header" },
    ["Hosts,\na,b\n"] = { "data.mismatch", "2:1: column 2 has a value here, but no name in the header; name it, and "
      .. "delete lines above the header" },
  } do
    t.raises(expected[1], "x:" .. expected[2], function() data.from_csv(text, { file = "x" }) end)
  end
  t.raises("usage.argument", nil, function() data.from_csv("", { separator = "ab" }) end)
end)

test("to_csv writes records and lists, and keeps formulas as text", function()
  local null = require("ops").null
  t.equal(data.to_csv { { b = "x,y", a = 2 ^ 53 }, { c = false, a = null, b = "" } },
    'a,b,c\n9007199254740992,"x,y",\n,"",false\n')
  t.equal(data.to_csv({ { 1, nil, 0.1 }, { 2 } }, { columns = { "a", "b", "c" } }), "a,b,c\n1,,0.1\n2,,\n")
  t.equal(data.to_csv({}, { columns = { "a" } }), "a\n")
  t.equal(data.to_csv({ { a = 1, b = 2 } }, { columns = { "b" }, header = false }), "2\n")
  local function written(text, options)
    return data.from_csv(data.to_csv({ { text } }, options), { header = false, separator = "," })[1][1]
  end
  for _, text in ipairs { "=1+1", " =1", "\t=1", "＝1", "@SUM(A1)", "+LOG10 (2)", '-1+HYPERLINK("http://a")',
    "＋СУММ（1）", "-2+3+cmd|' /C calc'!A0", "+'http://a/[b.xls]c'!A1", "+'file:///etc/passwd'#$passwd.A1" } do
    t.equal({ written(text), written(text, { escape_formulas = false }) }, { "'" .. text, text })
  end
  for _, text in ipairs { "+49 30 1234", "+1 (555) 010-99", "+49 30 1234 (mobile)", "-Xmx1g", "--force", "-1.50", "-",
    "@daily", "-rw-r--r--", "- done!", "\tx", "a=b", "f(x)", "ｆ(x)" } do
    t.equal(written(text), text)
  end
  t.equal(data.to_csv { { "a;=1", -2 } }, '"a;=1",-2\n')
  t.equal(data.to_csv { { ["=a"] = 1 } }, "'=a\n1\n")
  for _, rows in ipairs { { a = 1 }, { "a" }, { { {} } }, { { 0 / 0 } }, { { a = 1 }, { 1 } } } do
    t.raises("usage.argument", nil, function() data.to_csv(rows) end)
  end
end)

test("to_csv writes a column that is empty in every row", function()
  t.equal(data.to_csv({ { ipv4 = "a" } }, { columns = { "ipv4", "ipv6", "note" } }), "ipv4,ipv6,note\na,,\n")
end)
