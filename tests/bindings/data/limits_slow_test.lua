-- Huge and malicious texts end with data.limit, and long lines take linear time.
local data = require "data"
local inventory = require "ops.inventory"
local t = require "testing"
local test = t.test

local function limited(read, text, problem)
  local failure = t.raises("data.limit", nil, function() read(text) end)
  t.equal(failure.message:match("^line %d+, column %d+: (.*)"), problem)
end

local BY_LINE = { data.from_yaml, data.from_yaml_all, data.edit_yaml, data.edit_properties, data.edit_assignments,
  data.edit_ini, inventory.parse }

test("a text has at most 64 MiB", function()
  local text = ("a\n"):rep(40 * 2 ^ 20)
  for _, read in ipairs { data.edit_xml, unpack(BY_LINE) } do
    limited(read, text, "the text has 83886080 bytes, and the limit is 64MiB")
  end
end)

test("a text has at most a million lines, words or attributes", function()
  for _, read in ipairs(BY_LINE) do limited(read, ("a\n"):rep(1000001), "there are more than 1000000 lines") end
  limited(data.edit_properties, ("a\r"):rep(1000001), "there are more than 1000000 lines")
  for _, word in ipairs { "a;", "{ ", "${a=}" } do
    limited(data.edit_assignments, word:rep(1000002), "there are more than 1000000 words")
  end
  limited(data.edit_xml, "<a>" .. ("<b c='' d='' e=''/>"):rep(400000), "there are more than 1000000 attributes")
end)

test("CSV has no such limits", function()
  t.equal(#data.from_csv(("a,b,c\n"):rep(1000001), { header = false }), 1000001)
  t.equal(#data.from_csv('a\n"' .. ("x"):rep(65 * 2 ^ 20) .. '"')[1].a, 65 * 2 ^ 20)
end)

test("a long line of YAML or of an inventory is refused before it is parsed", function()
  limited(data.from_yaml, ("["):rep(10000000), "this line has more than 500 open brackets")
  limited(data.from_yaml, (("{"):rep(400) .. "\n"):rep(50000), "there are more than 100000 open brackets")
  limited(data.from_yaml, "a: [" .. ("1,"):rep(10000000), "there are more than 1000000 values")
  t.equal(data.from_yaml('a: "\\"' .. ("["):rep(1000) .. '"').a, '"' .. ("["):rep(1000))
  limited(inventory.parse, ("a "):rep(600000), "this line is longer than 1MiB")
end)

test("long lines and nested words of a shell text take linear time", function()
  local script = data.edit_assignments('A="' .. ("$X"):rep(500000) .. '"\n')
  script:set("NEW", "1")
  t.equal(script:text():sub(-7), "\nNEW=1\n")
  t.equal(data.edit_assignments(("true; "):rep(400000) .. "A=1"):get "A", "1")
  t.equal(data.edit_assignments(("a[$("):rep(50) .. (")]"):rep(50) .. "\nA=1"):get "A", "1")
end)

test("entities, aliases and ranges cannot multiply a text without bound", function()
  local entities = { '<!ENTITY e0 "0123456789">' }
  for i = 1, 1000 do entities[i + 1] = ('<!ENTITY e%d "%s">'):format(i, ("&e" .. i - 1 .. ";"):rep(10)) end
  limited(data.edit_xml, "<!DOCTYPE a [" .. table.concat(entities) .. "]><a/>", "there are more than 1000 entities")
  limited(data.edit_xml, "<!DOCTYPE a [" .. table.concat(entities, "", 1, 20) .. "]><a b='&e19;'/>",
    "its entities make it more than twice as long, and longer than 8MiB")

  local document = "---\n- &a [" .. ("1,"):rep(500) .. "]\n- [" .. ("*a,"):rep(500) .. "]\n"
  limited(data.from_yaml_all, document:rep(10), "its aliases expand to more than 1000000 values")

  limited(inventory.parse, ("h[1:1000]\n"):rep(3000),
    "there are more than 1000000 names of hosts and groups, with repetitions")
  limited(inventory.parse, "h[1:9999] a=" .. ("x"):rep(100000), "there are more than 268435456 bytes of variables")
end)
