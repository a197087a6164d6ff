-- TOML. differential_slow_test.sh compares many more texts with Python's tomllib.
local data, ops = require "data", require "ops"
local t = require "testing"
local test = t.test

test("tables, lists, large integers and dates", function()
  local document = data.from_toml('id = 9007199254740993\n[[a."b.c"]]\nat = 1979-05-27 07:32:00Z\nnone = []\n')
  t.truthy(document.id == ops.int64("9007199254740993"))
  t.equal(data.to_json(document.a), '{"b.c":[{"at":"1979-05-27T07:32:00Z","none":[]}]}')
  t.equal(data.from_toml(""), {})
end)

test("a byte order mark, CRLF and UTF-16 give the same table", function()
  for _, text in ipairs { "\u{feff}a = '''x\r\ny'''\r\n", "\255\254" .. ("a = '''x\ny'''"):gsub(".", "%0\0") } do
    t.equal(data.from_toml(text), { a = "x\ny" })
  end
end)

test("dots in strings, comments and numbers are not nesting", function()
  local dots = ("."):rep(100)
  local document = data.from_toml(('# %s\na = """\\"""\n%s""""\nb = [%s]'):format(dots, dots, ("1.5,"):rep(100)))
  t.equal({ document.a, #document.b }, { '"""\n' .. dots .. '"', 100 })
end)

test("what is broken or beyond a limit is refused with its line", function()
  for text, expected in pairs {
    ["a = 1\nb 2\n"] = { "data.syntax", "x:2:3: invalid key-value pair: expected '=', saw '2'" },
    ["a = '\xe4'"] = { "data.syntax", "x:1:6: <*>not UTF-8<*>" },
    ["[=]"] = { "data.syntax" },
    ["a = 1\na = 2\n"] = { "data.duplicate_key" },
    [("a."):rep(100000) .. "a = 1"] = { "data.limit", "x:1:122: the document has more than 60 levels of nesting" },
    ["a = " .. ("["):rep(100000)] = { "data.limit" },
    [(" "):rep(2 ^ 20 + 1)] = { "data.limit", "x:1:1: the text is larger than 1MiB, the limit for TOML; split it" },
  } do
    t.raises(expected[1], expected[2], function() data.from_toml(text, { file = "x" }) end)
  end
end)
