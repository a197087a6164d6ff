-- JSON changed in place stays JSON, in the layout that it has.
local data = require "data"
local ops = require "ops"
local t = require "testing"
local test = t.test

local function becomes(before, path, value, after)
  for _, edit in ipairs { data.edit_json, data.edit_yaml } do
    local document = edit(before)
    if value == nil then document:delete(path) else document:set(path, value) end
    t.equal(document:text(), after)
  end
end

test("new members get the layout of their neighbours", function()
  becomes('{\n  "mtu": 1500\n}\n', "data-root", "/data", '{\n  "mtu": 1500,\n  "data-root": "/data"\n}\n')
  becomes('{\r\n\t"a": 1.50\r\n}', "b.c", { 1 },
    '{\r\n\t"a": 1.50,\r\n\t"b": {\r\n\t\t"c": [\r\n\t\t\t1\r\n\t\t]\r\n\t}\r\n}')
  becomes('{"a":1}', "b", { "x", ops.null }, '{"a":1,"b":["x",null]}')
  becomes('{\n  "a": [1]\n}', "a[2]", { b = true }, '{\n  "a": [1, {"b": true}]\n}')
  becomes('{\n  "a": []\n}', "a[1]", "x", '{\n  "a": [\n    "x"\n  ]\n}')
  becomes("{}\n", "a", "x", '{\n  "a": "x"\n}\n')
end)

test("a replaced value is JSON too", function()
  becomes('{"a": 1}', "a", "x", '{"a": "x"}')
  becomes('{"a": "x"}', "a", 'C:\\ "y"\n', '{"a": "C:\\\\ \\"y\\"\\n"}')
  becomes('{"a": null}', "a.b", "x", '{"a": {"b": "x"}}')
  becomes('{\n  "a": 1,\n  "b": 2\n}', "b", nil, '{\n  "a": 1\n}')
end)

test("an empty file becomes an object", function()
  for _, document in ipairs { data.edit_json(""), data.edit_yaml("", { file = "daemon.json" }) } do
    document:set("a", "x")
    t.equal(document:text(), '{\n  "a": "x"\n}\n')
  end
end)

test("what is not JSON is refused", function()
  local document = data.edit_json('{"a": 1}')
  t.raises("data.unwritable", "JSON cannot represent inf", function() document:set("a", 1 / 0) end)
  t.raises("data.unwritable", 'the text "\\xff" is not UTF-8, which JSON requires',
    function() document:set("a", "\255") end)
  t.raises("data.syntax", "x:1:2: a name in quotes is expected here",
    function() data.edit_json("{a: 1}", { file = "x" }) end)
  t.raises("data.mismatch", "line 1, column 1: the document is neither an object nor a list; write its new value with "
    .. "to_json", function() data.edit_json("1") end)
end)
