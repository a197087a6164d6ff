-- INI changed in place: all that is not changed stays as it is, to the byte.
local data = require "data"
local t = require "testing"
local test = t.test

-- Applies {path, value} pairs, or {path} to delete, and compares the text.
local function becomes(file, before, steps, after)
  local settings = data.edit_ini(before, { file = file })
  for _, step in ipairs(steps) do
    if step[2] == nil then settings:delete(step[1]) else settings:set(step[1], step[2]) end
  end
  t.equal(settings:text(), after)
end

local function refused(file, text, path, value, code, problem)
  local settings = data.edit_ini(text, { file = file })
  t.raises(code, problem, function() settings:set(path, value) end)
  t.equal(settings:text(), text)
end

local MY_CNF = [[
[mysqld]
port = 3306 # default
max-connections = '10'
skip-name-resolve

# for backups
[mysqldump]
quick
!includedir /etc/mysql/conf.d/
]]

test("a MySQL option is found in each of its spellings, and keeps its quotes and comment", function()
  becomes("my.cnf", MY_CNF, { { "mysqld.port", 3307 }, { "MYSQLD.loose-max_connections", "it's" } },
    (MY_CNF:gsub("3306", "3307"):gsub("10", "it\\'s")))
  becomes("my.cnf", MY_CNF, { { "mysqld.port", true }, { "mysqldump.quick", "a#b" }, { "mysqld.skip_name_resolve" } },
    (MY_CNF:gsub(" = 3306", ""):gsub("quick", 'quick = "a#b"'):gsub("skip[^\n]*\n", "")))
  t.equal(data.edit_ini(MY_CNF, { dialect = "mysql" }):list()[3],
    { section = "mysqld", name = "skip-name-resolve", value = true, line = 4 })
end)

test("a new setting follows the last one of its section", function()
  becomes("my.cnf", MY_CNF, { { "mysqld.server_id", 2 }, { "client.user", "app" } },
    MY_CNF:gsub("resolve\n", "%0server_id = 2\n") .. "\n[client]\nuser = app\n")
  becomes("x", "\u{feff}[a]\r\n\tb=1", { { "a.c", "2" } }, "\u{feff}[a]\r\n\tb=1\r\n\tc=2")
  becomes("x", "", { { "top", "1" }, { "a.b", "2" }, { "top", "3" } }, "top=3\n\n[a]\nb=2\n")
end)

test("values of several lines are read and replaced whole", function()
  local unit = "[Service]\nExecStart=/bin/web \\\n  --port 80\nUser=web # no comment\n"
  local settings = data.edit_ini(unit, { file = "web.service.d/override.conf" })
  t.equal({ settings:get "Service.ExecStart", settings:get "Service.User" },
    { "/bin/web    --port 80", "web # no comment" })
  becomes("web.service", unit, { { "Service.ExecStart", "/bin/new" } },
    "[Service]\nExecStart=/bin/new\nUser=web # no comment\n")
  becomes("a.repo", "[base]\nbaseurl=a\n  b\n\nenabled=1\n", { { "base.baseurl", "c\nd" } },
    "[base]\nbaseurl=c\n    d\n\nenabled=1\n")
  refused("a.repo", "[a]\nb=1\n# old\n  2\n", "a.b", "3", "data.edit",
    'a.repo:2:1: the value of "b" has a comment between its lines, which would be lost; change it by hand')
  refused("a.service", "[a]\nb=1\\\n", "a.c", "3", "data.edit",
    "a.service:3:1: the change would alter another setting too; change it by hand")
end)

test("a path with several points is split at a section of the text", function()
  local text = "[Date]\ndate.timezone=UTC\n[a.b]\nc=1\n"
  becomes("x", text, { { "Date.date.timezone", "CET" }, { "a.b.c", "2" } }, (text:gsub("UTC", "CET"):gsub("1", "2")))
  refused("x", text, "date.timezone", "CET", "usage.argument",
    'argument 1 "path": "date.timezone": this is a name without its section; write {"Date", "date.timezone"}')
  refused("x", text, "x.y.z", "1", "usage.argument",
    'argument 1 "path": "x.y.z": it is not clear which part is the section; write the path as { section, name }')
  refused("x", text, { "date", "x" }, "1", "usage.argument",
    'argument 1 "path": {"date", "x"}: the text spells it "Date"; use that spelling')
  refused("x", text, "a.b.C", "1", "usage.argument")
  refused("x", text, "port", "1", "usage.argument")
end)

test("without a dialect, what programs read differently is refused", function()
  refused("x", "[a]\nb=1 ; c\n", "a.b", "2", "data.mismatch", 'x:2:1: programs differ on the value of "b": a comment '
    .. 'may follow its value; name the dialect in the options: "mysql", "systemd" or "python"')
  for _, text in ipairs { "[a]\nb=1\\\n", "[a]\nb=1\n  c=2\n", "[a]\nc=1\n  b=2\n", "[a]\nc=1\\\nb=2\n" } do
    refused("x", text, "a.b", "2", "data.mismatch")
  end
  becomes("x", "[a]\nb=1 ; c\nd=1\n", { { "a.d", "2" } }, "[a]\nb=1 ; c\nd=2\n")
end)

test("a repeated name, and a value that would be read as another one, are refused", function()
  refused("a.service", "[S]\nEnvironment=A=1\nEnvironment=B=2\n", "S.Environment", "C=3", "data.duplicate_key",
    'a.service:3:1: "Environment" is already in this section (line 2), and both lines may take effect; change the '
    .. "right one by hand")
  for _, value in ipairs { "1\nc=2", " 1", "1\\", true } do
    refused("a.service", "[a]\n", "a.b", value, "data.unwritable", 'the dialect "systemd" cannot write this value of '
      .. '{"a", "b"}, or that name: check for line breaks, comment signs, blanks at the ends and a missing section')
  end
  refused("my.cnf", "[a]\n", "a.b", ("x"):rep(5000), "data.unwritable")
  refused("my.cnf", "", "port", "1", "data.unwritable")
  refused("x", "[a]\n", "a.b", false, "usage.argument", 'argument 2 "value": expected a text, a number or true, got '
    .. 'false; for false give the text that the program reads, such as "0" or "no"')
end)

test("a text that is not INI is refused with its line", function()
  for text, problem in pairs {
    ["[a\n"] = '1:1: this line is not [SECTION]; end it with "]"',
    ["b=1\n"] = "1:1: this setting is outside any section; add a line [SECTION] above it",
    ["[a]\n=1\n"] = "2:1: this line is not NAME=VALUE; add the name or the value, or make it a comment",
    ["[a]\rb=1\r"] = "1:4: a carriage return is inside this line; save the text with Unix "
      .. "or Windows line endings",
    ["[a]\nb=\u{a0}1"] = '2:3: "\u{a0}1" begins or ends with a no-break, wide or invisible space; type an ordinary '
      .. "space instead",
    ["\255\254[\0a\0"] = "1:1: the text is UTF-16; save it as UTF-8",
  } do
    t.raises("data.syntax", "my.cnf:" .. problem, function() data.edit_ini(text, { file = "my.cnf" }) end)
  end
  t.raises("data.syntax", nil, function() data.edit_ini("[a]\nb: 1\n") end)
  t.raises("usage.argument", nil, function() data.edit_ini("", { dialect = "toml" }) end)
end)
