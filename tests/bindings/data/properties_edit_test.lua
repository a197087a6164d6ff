-- Java properties changed in place: all that is not changed stays as it is, to the byte.
local data = require "data"
local t = require "testing"
local test = t.test

-- Applies {name, value} pairs, or {name} to delete, and compares the text.
local function becomes(before, steps, after)
  local properties = data.edit_properties(before)
  for _, step in ipairs(steps) do
    if step[2] == nil then properties:delete(step[1]) else properties:set(step[1], step[2]) end
  end
  t.equal(properties:text(), after)
end

-- All names with their values.
local function read(text)
  local values = {}
  for _, property in ipairs(data.edit_properties(text):list()) do values[property.name] = property.value end
  return values
end

test("names and values are read as java.util.Properties.load does", function()
  t.equal(read "a=1\nb:2\nc 3\nd = 4 \ne\t:\t5\nf\n g=6\n=7\nh==8\ni = = 9\nj : :\n",
    { a = "1", b = "2", c = "3", d = "4 ", e = "5", f = "", g = "6", [""] = "7", h = "=8", i = "= 9", j = ":" })
  t.equal(read "# a=1\n ! b=2\n\n \t\f\nc=3 # no comment\nd=4\\\n# no comment",
    { c = "3 # no comment", d = "4# no comment" })
  t.equal(read "a = x, \\\n    y, \\\r\n\tz\nb=1\\\\\nc=2\\\n\nd=3\\", { a = "x, y, z", b = "1\\", c = "2", d = "3" })
  t.equal(read "a\\ b\\=c\\:d=\\ 1\\t2\\n3\\r4\\f5\\q\\\\\ne=\\u00e4\\uD83D\\uDE00\\u0041",
    { ["a b=c:d"] = " 1\t2\n3\r4\f5q\\", e = "\u{e4}\u{1f600}A" })
  t.equal(read "a=1\rb=2\r\nc=3", { a = "1", b = "2", c = "3" })
  t.equal(read "a=\u{4e2d}\n", { a = "\u{4e2d}" })
  t.equal(read "a=1\u{a0}2\\u00A0\n", { a = "1\u{a0}2\u{a0}" })
  t.equal(read "a=\xe4\n", { a = "\u{e4}" })
end)

test("properties are listed in their order, with their lines", function()
  t.equal(data.edit_properties("a=1\n# c\nb=x\\\n  y\na=2\n"):list(), {
    { name = "a", value = "1", line = 1 },
    { name = "b", value = "xy", line = 3 },
    { name = "a", value = "2", line = 5 },
  })
end)

test("values are replaced, with their separators kept", function()
  becomes("# head\na = 1\nb:2\nc 3\nd\ne =\n", { { "a", "x" }, { "b", "y" }, { "c", "z" }, { "d", "4" }, { "e", "5" } },
    "# head\na = x\nb:y\nc z\nd=4\ne =5\n")
  becomes("a = x, \\\n    y\nb=1\n", { { "a", "z" }, { "b", "" } }, "a = z\nb=\n")
  becomes("a = \\\n    y\n", { { "a", "z" } }, "a = \\\n    z\n")
  becomes("a=\\u0041\n", { { "a", "A" } }, "a=\\u0041\n")
  becomes("c 3\n", { { "c", "=x" } }, "c \\=x\n")
end)

test("values are written as every reader of Java gets them", function()
  becomes("", { { "a", "  x\\y\t\n\r\f " }, { "b", "\u{e4}\u{4e2d}\u{1f600}\1\127" }, { "c", "=:#!" },
    { "n a=m:e#!\\\u{fc}", "" } },
    "a=\\  x\\\\y\\t\\n\\r\\f \nb=\\u00E4\\u4E2D\\uD83D\\uDE00\\u0001\\u007F\nc==:#!\n"
    .. "n\\ a\\=m\\:e\\#\\!\\\\\\u00FC=\n")
end)

test("properties are added at the end, separated as the last one", function()
  becomes("a = 1\n", { { "b", "2" } }, "a = 1\nb = 2\n")
  becomes("a=1", { { "b", "2" } }, "a=1\nb=2")
  becomes("a 1\r\n", { { "b", "2" } }, "a 1\r\nb=2\r\n")
  becomes("a=1\\", { { "b", "2" } }, "a=1\\\n\nb=2\n")
  becomes("a=1\\\n", { { "b", "2" } }, "a=1\\\n\nb=2\n")
end)

test("properties go with all their lines", function()
  becomes("# of a\na=1\\\n  2\nb=3\nc=4", { { "a" }, { "c" }, { "d" } }, "# of a\nb=3\n")
end)

test("a name that is there twice is read from its last line, and not changed", function()
  local text = "a=1\nb=2\na=3\n"
  local properties = data.edit_properties(text, { file = "db.properties" })
  t.equal(properties:get "a", "3")
  local problem = 'db.properties:3:1: the name "a" already appears above (line 1); delete one of the two lines'
  t.raises("data.duplicate_key", problem, function() properties:set("a", "4") end)
  t.raises("data.duplicate_key", problem, function() properties:delete "a" end)
  t.equal(properties:text(), text)
end)

test("a new name is not added to a profile or a section", function()
  local profiles = "a=1\n#---\nspring.config.activate.on-profile=prod\na=2\nb=1\n"
  t.raises("data.edit",
    'line 2, column 1: the new name "c" would be added to this document, which applies only with its '
    .. "spring.config.activate.on-profile; add the line by hand", function() becomes(profiles, { { "c", "1" } }) end)
  t.raises("data.duplicate_key",
    'line 4, column 1: the name "a" already appears above (line 1); the text has sections, '
    .. "so change the right line by hand", function() becomes(profiles, { { "a", "3" } }) end)
  t.raises("data.edit",
    'line 3, column 1: the new name "c" would be added to the section "[mysqldump]" of an INI file; '
    .. "use data.edit_ini", function() becomes("[mysqld]\na=1\n[mysqldump] # x\nquick\n", { { "c", "1" } }) end)
  becomes(profiles, { { "b", "2" } }, (profiles:gsub("b=1", "b=2")))
  becomes("#---\n# title\n#---\n[a]=[1]\n", { { "c", "1" } }, "#---\n# title\n#---\n[a]=[1]\nc=1\n")
end)

test("what Java does not read, or reads otherwise, is refused", function()
  for text, problem in pairs {
    ["a=1\npath=C:\\users"] = '2:8: "\\users" is an invalid escape, so Java rejects the file; \\u needs four hex digits'
      .. ", and a literal backslash is written \\\\",
    ["\u{feff}a=1"] = "1:1: the text begins with a byte order mark, which Java reads as part of the first name; "
      .. "save it without one",
    ["\255\254a\0=\0"] = "1:1: the text is UTF-16; save it as UTF-8",
    ["a=1\nb=\u{a0}2"] = "2:3: <*>U+00A0<*>, or write it as \\uXXXX",
    ["a\u{3000}=1"] = "1:2: <*>U+3000<*>, or write it as \\uXXXX",
    ["a=1\n\\\n# b=2"] = "2:1: a line with only a backslash comes before a comment, which some versions of Java read "
      .. "as a name; delete the backslash",
  } do
    t.raises("data.syntax", "x:" .. problem, function() data.edit_properties(text, { file = "x" }) end)
  end
  t.raises("data.unwritable", "the text \"\\xff\" is not valid UTF-8, so it cannot be a Java string",
    function() data.edit_properties(""):set("a", "\255") end)
  -- With the only byte that is not UTF-8, the meaning of all others would go.
  local mixed = data.edit_properties("a=\255\nb=\u{e4}\n")
  t.raises("data.edit", "line 1, column 1: the change would alter another property too; change it by hand",
    function() mixed:set("a", "1") end)
  t.equal(mixed:text(), "a=\255\nb=\u{e4}\n")
end)

test("only the wanted value of random properties changes", function()
  math.randomseed(12)
  local function pick(list) return list[math.random(#list)] end
  local function random_value()
    local letters = {}
    for i = 1, math.random(0, 5) do
      letters[i] = pick { " ", "=", ":", "#", "!", "\\", "\t", "\n", "\r", "\f", "u", "n", "a", "\u{e4}", "\u{1f600}" }
    end
    return table.concat(letters)
  end
  for _ = 1, 1000 do
    local line_break = pick { "\n", "\r\n" }
    local count, lines, changed = math.random(1, 6), {}, nil
    local place = math.random(count)
    for i = 1, count do
      lines[#lines + 1] = pick { "", "# c=1\\", "  ! d", "\\ x=\\", "e" .. i .. "\\" .. line_break .. " f" }
      if lines[#lines]:sub(1, 1) == "\\" then lines[#lines] = "" end
      if i == place then changed = #lines + 1 end
      lines[#lines + 1] = pick { "", " \t" } .. "k" .. i .. pick { "=", " = ", ":", " ", "\\" .. line_break .. " =" }
        .. pick { "v", "", "v\\" .. line_break .. "  w", "\\u0041 ", "x\\\\" }
    end
    local text = table.concat(lines, line_break) .. pick { "", line_break }
    local name, value = "k" .. place, random_value()
    local properties, before = data.edit_properties(text), read(text)
    properties:set(name, value)
    before[name] = value
    t.equal(read(properties:text()), before)
    local first = table.concat({ unpack(lines, 1, changed - 1) }, line_break)
    local last = table.concat({ unpack(lines, changed + 1) }, line_break)
    t.equal(properties:text():sub(1, #first), first)
    t.truthy(properties:text():find(last, 1, true), "what is behind the value")
  end
end)

test("many changes of a long text", function()
  local lines = {}
  for i = 1, 2000 do lines[i] = "k" .. i .. " = v" end
  local properties = data.edit_properties(table.concat(lines, "\n") .. "\n")
  for i = 1, 2000, 100 do properties:set("k" .. i, "w") end
  for i, property in ipairs(properties:list()) do t.equal(property.value, i % 100 == 1 and "w" or "v") end
end)
