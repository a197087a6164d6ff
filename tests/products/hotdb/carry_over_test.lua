-- A site's settings in a new version: each case of the three-way comparison in each format, and what is left to people.
local carry_over = require "hotdb.lib.carry_over"
local t = require "testing"
local test = t.test

local VERSIONS = { from = "2.5.3-20190901", to = "2.5.4-20191001" }

-- The nine cases: defaults of the old version, the live value, defaults of the new version; then what is decided.
local CASES = {
  { "untouched", "1", "1", "2", "new", "new default" },
  { "changed", "1", "5", "1", "live", "changed by the site" },
  { "level", "1", "5", "5", "new", "the site has the new default already" },
  { "own", "1", "5", "2", "live", "belongs to the site; the new version has another default" },
  { "both", "1", "5", "2", "ask", "changed by the site and by the new version" },
  { "added", nil, "5", nil, "live", "added by the site" },
  { "dropped", "1", "1", nil, "new", "gone in the new version" },
  { "missed", "1", "5", nil, "ask", "changed by the site, and gone in the new version" },
  { "fresh", nil, nil, "2", "new", "added by the new version" },
}
local OLD, LIVE, NEW = 2, 3, 4

-- Each format writes the settings of one side. `own`: a key that belongs to the site. `key`: what the list calls a
-- setting. `all_own`: all of them belong to the site.
local FORMATS = {
  {
    program = "node", file = "conf/server.xml", own = "processors",
    text = function(settings, version)
      local lines = {}
      for i, one in ipairs(settings) do
        lines[i] = ('    <property name="%s">%s</property><!-- %s -->\n'):format(one[1], one[2], version)
      end
      return '<?xml version="1.0" encoding="UTF-8"?>\n<!DOCTYPE x:server SYSTEM "server.dtd">\n'
        .. '<x:server xmlns:x="x:y">\n  <system>\n' .. table.concat(lines) .. "  </system>\n</x:server>\n"
    end,
  },
  {
    program = "node", file = "bin/hotdb_server", own = "JAVA_OPTS",
    text = function(settings, version)
      local lines = {}
      for i, one in ipairs(settings) do lines[i] = ('%s="%s" # %s\n'):format(one[1], one[2], version) end
      return "#!/bin/sh\n" .. table.concat(lines) .. "#JAVA_OPTS=\"other\"\nstart() { exec java $JAVA_OPTS; }\nstart\n"
    end,
  },
  {
    program = "node", file = "conf/log4j2.xml", own = "own", all_own = true,
    key = function(name) return "Appenders/File[name=f]/@" .. name end,
    text = function(settings, version)
      local words = {}
      for i, one in ipairs(settings) do words[i] = (" %s='%s'"):format(one[1], one[2]) end
      return "<Configuration>\n  <!-- " .. version .. " -->\n  <Appenders><File name='f'" .. table.concat(words)
        .. "/></Appenders>\n</Configuration>\n"
    end,
  },
  {
    program = "platform", file = "conf/application.properties", own = "server.port",
    text = function(settings, version)
      local lines = { "# " .. version .. "\n" }
      for _, one in ipairs(settings) do lines[#lines + 1] = one[1] .. " = " .. one[2] .. "\n" end
      return table.concat(lines) .. "names = \\u4E2D\\u6587\n"
    end,
  },
}

-- The file of one side: the settings of the cases that have a value there.
local function side(format, place, version)
  local settings = {}
  for _, case in ipairs(CASES) do
    local name = case[1] == "own" and format.own or case[1]
    if case[place] then settings[#settings + 1] = { name, case[place] } end
  end
  return { [format.file] = format.text(settings, version) }
end

local function key_of(format, case)
  local name = case[1] == "own" and format.own or case[1]
  return format.key and format.key(name) or name
end

local function texts_of(format)
  return { old = side(format, OLD, "old"), live = side(format, LIVE, "old"), new = side(format, NEW, "new") }
end

for _, format in ipairs(FORMATS) do
  test("the nine cases: " .. format.file, function()
    local found = {}
    for _, item in ipairs(carry_over.compare(format.program, texts_of(format), VERSIONS)) do found[item.key] = item end
    for _, case in ipairs(CASES) do
      local key, decision, reason = key_of(format, case), case[5], case[6]
      if format.all_own and case[1] == "both" then
        decision, reason = "live", "belongs to the site; the new version has another default"
      end
      local result
      if decision == "live" then result = case[LIVE] elseif decision == "new" then result = case[NEW] end
      t.equal(found[key], {
        file = format.file, key = key, old_default = case[OLD], live = case[LIVE], new_default = case[NEW],
        result = result, decision = decision, reason = reason,
      })
      found[key] = nil
    end
    t.equal(found, {})
  end)

  test("the new file is the base, and a second run changes nothing: " .. format.file, function()
    local texts = texts_of(format)
    local list = carry_over.compare(format.program, texts, VERSIONS)
    local answers = {}
    for _, item in ipairs(list) do
      if item.decision == "ask" then answers[carry_over.name(item)] = "live" end
    end
    local written = carry_over.apply(format.program, texts, list, answers)
    -- Those that only the site has come to the end.
    local settings = {}
    for _, case in ipairs(CASES) do
      local name = case[1] == "own" and format.own or case[1]
      if case[NEW] then settings[#settings + 1] = { name, case[5] == "new" and case[NEW] or case[LIVE] } end
    end
    local without = written[format.file]
    for _, name in ipairs { "added", "missed" } do
      t.truthy(without:find(name, 1, true), name)
      without = without:gsub('[^\n]*<property name="' .. name .. '">5</property>\n', "")
        :gsub("\n" .. name .. " ?= ?5", ""):gsub(" " .. name .. "=[\"']5[\"']", "")
    end
    t.equal(without, format.text(settings, "new"))

    t.equal(carry_over.apply(format.program, texts, list, answers), written)
    texts.new = written
    t.equal(carry_over.apply(format.program, texts, list, answers), written)
    list = carry_over.compare(format.program, texts, VERSIONS)
    for _, item in ipairs(list) do t.equal({ item.key, item.decision }, { item.key, "new" }) end
    t.equal(carry_over.apply(format.program, texts, list), written)
  end)

  test("without the old package, the site's own settings are carried over and the rest is asked: " .. format.file,
    function()
      local texts, found = texts_of(format), {}
      texts.old = nil
      for _, item in ipairs(carry_over.compare(format.program, texts, VERSIONS)) do found[item.key] = item.decision end
      local expected = { untouched = "ask", changed = "ask", own = "live", both = "ask", added = "ask",
        dropped = "ask", missed = "ask", fresh = "new" }
      for _, case in ipairs(CASES) do
        local decision = expected[case[1]]
        if format.all_own and decision == "ask" then decision = "live" end
        t.equal({ case[1], found[key_of(format, case)] }, { case[1], decision })
      end
    end)
end

-- What is decided about the settings of one file, by key.
local function decisions(program, file, texts, versions)
  local sides = {}
  for name, text in pairs(texts) do sides[name] = { [file] = text } end
  local list, found = carry_over.compare(program, sides, versions or VERSIONS), {}
  for _, item in ipairs(list) do found[item.key] = { item.decision, item.result, item.reason } end
  return found, list, sides
end

test("the site's Java stays, except on the way to Java 8", function()
  local script = "JAVA_BIN=%s\nJAVA_VERSION=%s\n"
  local texts = {
    old = script:format('"$HOME"/jdk/bin/java', "1.7"), live = script:format("/opt/java/bin/java", "1.7"),
    new = script:format('"$HOME"/jdk/bin/java', "1.7"),
  }
  t.equal(decisions("platform", "bin/hotdb_management", texts),
    { JAVA_BIN = { "live", "/opt/java/bin/java", "Java, as the site has it" } })
  t.equal(decisions("platform", "bin/hotdb_management", { old = texts.old, live = texts.old, new = texts.live }),
    { JAVA_BIN = { "new", "/opt/java/bin/java", "new default" } })

  local found, list, sides = decisions("platform", "bin/hotdb_management", texts, { from = "2.5.3", to = "2.5.6" })
  local java_8 = require("hotdb.site").java_8
  t.equal(found, {
    JAVA_BIN = { "set", java_8.JAVA_BIN, "the new version needs Java 8" },
    JAVA_VERSION = { "set", java_8.JAVA_VERSION, "the new version needs Java 8" },
  })
  t.equal(carry_over.apply("platform", sides, list),
    { ["bin/hotdb_management"] = script:format('"' .. java_8.JAVA_BIN .. '"', java_8.JAVA_VERSION) })

  texts.live = script:format("/opt/java8/bin/java", "1.8")
  t.equal(decisions("platform", "bin/hotdb_management", texts, { from = "2.5.6", to = "2.5.7" }), {
    JAVA_BIN = { "live", "/opt/java8/bin/java", "Java 8, as the site has it" },
    JAVA_VERSION = { "live", "1.8", "Java 8, as the site has it" },
  })
end)

test("what belongs to the version is not carried over", function()
  local name = "spring.datasource.driver-class-name"
  t.equal(decisions("platform", "conf/application.properties",
    { old = name .. "=a.Driver\n", live = name .. "=b.Driver\n", new = name .. "=a.Driver\n" }),
    { [name] = { "new", "a.Driver", "belongs to the version" } })
end)

test("passwords are carried over, and not in the list", function()
  local text = '<s><system><property name="bakPassword">%s</property></system></s>'
  local found, list, sides = decisions("node", "conf/server.xml",
    { old = text:format "default", live = text:format "only-here", new = text:format "default" })
  t.equal(found, { bakPassword = { "live", "***", "changed by the site" } })
  t.equal({ list[1].old_default, list[1].live, list[1].new_default }, { "***", "***", "***" })
  t.equal(carry_over.apply("node", sides, list), { ["conf/server.xml"] = text:format "only-here" })
end)

test("settings that belong to the site stay, also those that equal the old default", function()
  local text = '<s><system><property name="%s">%s</property></system></s>'
  local function decided(key, live, new)
    return decisions("node", "conf/server.xml", { old = text:format(key, "1"), live = text:format(key, live),
      new = new and text:format(key, new) or "<s><system/></s>" })[key]
  end
  local own = "belongs to the site; the new version has another default"
  t.equal(decided("serverPort", "1", "2"), { "live", "1", own })
  t.equal(decided("url", "1", "2"), { "live", "1", own })
  t.equal(decided("password", "1", "2"), { "live", "***", own })
  t.equal(decided("url", "1"), { "ask", nil, "belongs to the site, and gone in the new version" })
  t.equal(decided("processors", "1", "2"), { "new", "2", "new default" })
  local script = { old = "JAVA_OPTS=1\n", live = "JAVA_OPTS=1\n", new = "JAVA_OPTS=2\n" }
  t.equal(decisions("node", "bin/hotdb_server", script), { JAVA_OPTS = { "new", "2", "new default" } })
end)

test("variables that the site's values use are kept, and stand before their use", function()
  local file = "bin/hotdb_server"
  local rest = "start() { exec java $JAVA_OPTS; }\nstart\n"
  local function carried(old, live, new)
    local found, list, sides = decisions("node", file, { old = old .. rest, live = live .. rest, new = new .. rest })
    return carry_over.apply("node", sides, list)[file], found
  end
  local own = 'MIN=1g\nHEAP="-Xms$MIN"\nJAVA_OPTS="-server ${HEAP}"\n'
  local plain = "A=1\nJAVA_OPTS=-client\nB=2\n"
  local expected = "A=1\n" .. own .. "B=2\n" .. rest
  -- Added by the site.
  t.equal(carried(plain, "A=1\n" .. own .. "B=2\n", plain), expected)
  -- Defaults of the old version, which the new one does not have.
  local text, found = carried('MIN=1g\nHEAP="-Xms$MIN"\nC=1\n' .. plain, "C=1\nA=1\n" .. own .. "B=2\n", plain)
  t.equal(text, expected)
  t.equal({ found.HEAP, found.MIN, found.C }, {
    { "live", { expression = '"-Xms$MIN"' }, "JAVA_OPTS uses it" }, { "live", "1g", "HEAP uses it" },
    { "new", nil, "gone in the new version" },
  })
  -- Those of the new version may come too late.
  text, found = carried("HEAP=1\nJAVA_OPTS=1\n", 'HEAP=1\nJAVA_OPTS="$HEAP"\n', "JAVA_OPTS=1\nHEAP=1\n")
  t.equal(text, "JAVA_OPTS=1\nHEAP=1\n" .. rest)
  t.equal(found.JAVA_OPTS,
    { "by hand", "1", "changed by the site; it uses HEAP, which the new version sets further down" })
end)

test("secrets are hidden wherever they stand", function()
  local script = 'OPTS="-Xmx1g%s"\nDB_PWD=%s\n%s\n'
  local lines = {
    { "mysql -uroot -ps3cret -e 'SELECT 1'", "mysql -uroot -p*** -e 'SELECT 1'" },
    { "mysql -p's3 cret' app", "mysql -p*** app" },
    { "mysqladmin \\\n  -ps3cret ping", "mysqladmin \\\n+  -p*** ping" },
    { 'curl --token s3cret "https://me:s3cret@x/?secret=s3cret&a=1"',
      'curl --token *** "https://me:***@x/?secret=***&a=1"' },
    { "mysqldump \\\n-ps3cret app", "mysqldump \\\n+-p*** app" },
    { [[echo '{"password": "s3 cret"}']], [[echo '{"password": ***']] },
    { 'run "password: s3cret" -p80', 'run "password: ***" -p80' },
    { "API_TOKEN='s3\\\"cret'\"s3cret\" run", "API_TOKEN=*** run" },
  }
  for _, line in ipairs(lines) do
    local found, list = decisions("node", "bin/hotdb_server", {
      old = script:format("", "old", ":"), live = script:format(" -Dstore.password=s3cret -Da=1", "s3cret", line[1]),
      new = script:format("", "old", ":"),
    })
    t.equal({ found.OPTS[2], found.DB_PWD[2] }, { "-Xmx1g -Dstore.password=*** -Da=1", "***" })
    t.equal(list[3].live, '--- bin/hotdb_server\n+++ bin/hotdb_server (site)\n@@ -1,3 +1,'
      .. select(2, line[1]:gsub("\n", "")) + 3 .. ' @@\n OPTS="-Xmx1g"\n DB_PWD=***\n-:\n+' .. line[2] .. "\n")
  end
end)

test("what cannot be written in place is left to a person", function()
  t.equal(decisions("node", "bin/hotdb_server", { old = "A=1\n", live = "A=2\n", new = "A=1\nif x; then A=3; fi\n" }), {
    A = { "by hand", "1", 'changed by the site; new bin/hotdb_server:2:12: A is set inside of "if", and only A=value at'
      .. " the top level can be read and changed; change it by hand" },
  })
  t.equal(decisions("node", "bin/hotdb_server", { old = "A=1\nA=2\n", live = "A=5\nA=2\n", new = "A=1\nA=2\n" }).A,
    { "by hand", "1\n2", "changed by the site; it appears more than once" })
end)

test("other lines that the site changed in a start script are told", function()
  local texts = { old = "A=1\nulimit -n 1024\n", live = "A=2\nulimit -n 65535\n", new = "A=1\nulimit -n 1024\n" }
  local found, list = decisions("node", "bin/hotdb_server", texts)
  t.equal(found, {
    A = { "live", "2", "changed by the site" },
    ["other lines"] = { "by hand", nil, "the site changed other lines than settings; compare them by hand" },
  })
  t.equal(list[2].live, "--- bin/hotdb_server\n+++ bin/hotdb_server (site)\n@@ -1,2 +1,2 @@\n A=1\n-ulimit -n 1024\n"
    .. "+ulimit -n 65535\n")
end)

test("comments of a start script are no other lines", function()
  local old = '#!/bin/sh\nJAVA_OPTS="-cms" # small\n#JAVA_OPTS="-g1" # large\necho "a #b" \\\n  c\n'
  local function found(live) return (decisions("node", "bin/hotdb_server", { old = old, live = live, new = old })) end
  t.equal(found('#!/bin/sh\n#JAVA_OPTS="-cms" # small\n\nJAVA_OPTS="-g1" # large\necho "a #b" \\\n  c\n'),
    { JAVA_OPTS = { "live", "-g1", "changed by the site" } })
  for from, to in pairs { ["/sh"] = "/bash", ["#b"] = "#c", echo = "#echo", ["  c"] = "# why\n  c" } do
    t.truthy(found((old:gsub(from, to)))["other lines"], to)
  end
end)

local LOG = "<Configuration status='%s'>\n  <Loggers>\n    <Root level='info'>\n%s    </Root>\n  </Loggers>\n"
  .. "</Configuration>\n"

test("XML elements are added with what is in them, and deleted ones are asked", function()
  local file = "conf/log4j2.xml"
  local console, to_file = "      <AppenderRef ref='console'/>\n", "      <AppenderRef ref='file'/>\n"
  local filter = "      <AppenderRef ref=\"slow\">\n        <Filter level=\"warn\"/>\n      </AppenderRef>\n"
  local found, list, sides = decisions("node", file, {
    old = LOG:format("warn", console .. to_file), live = LOG:format("error", to_file .. filter),
    new = LOG:format("warn", console .. to_file),
  })
  local root = "Loggers/Root/AppenderRef[ref="
  t.equal(found, {
    ["@status"] = { "live", "error", "changed by the site" },
    [root .. "console]"] = { "ask", nil, "deleted by the site" },
    [root .. "slow]/Filter/@level"] = { "live", "warn", "added by the site" },
  })
  local name = file .. ": " .. root .. "console]"
  t.equal({ pcall(carry_over.apply, "node", sides, list) },
    { false, "hotdb.carry_over: no answer for " .. name .. '; answer each with "live" or "new"' })
  t.equal(carry_over.apply("node", sides, list, { [name] = "new" }),
    { [file] = LOG:format("error", console .. to_file .. filter) })
  t.equal(carry_over.apply("node", sides, list, { [name] = "live" }),
    { [file] = LOG:format("error", to_file .. filter) })
end)

test("elements that nothing tells apart are compared as a whole", function()
  local file = "conf/log4j2.xml"
  local two = "      <Filter level='info'/>\n      <Filter level='%s'/>\n"
  local texts = { old = LOG:format("warn", two:format "warn"), live = LOG:format("warn", two:format "warn"),
    new = LOG:format("warn", two:format "warn") }
  t.equal(decisions("node", file, texts), {})
  texts.live = LOG:format("warn", two:format "error")
  t.equal(decisions("node", file, texts), {
    ["Loggers/Root/Filter"] = { "by hand", 'Filter level="info"\nFilter level="warn"',
      "changed by the site; it appears more than once" },
  })
end)

test("an element that one side has twice is one entry", function()
  local file = "conf/log4j2.xml"
  local one = "      <Filter level='%s'><Part a='1'/></Filter>\n"
  local single = LOG:format("warn", one:format "info")
  local twice = LOG:format("warn", one:format "info" .. one:format "warn")
  local other = LOG:format("warn", one:format "error")
  local shown, two = 'Filter level="info"\nPart a="1"',
    'Filter level="info"\nFilter level="warn"\nPart a="1"\nPart a="1"'
  local function decided(old, live, new)
    return decisions("node", file, { old = old, live = live, new = new })
  end
  t.equal(decided(single, twice, single),
    { ["Loggers/Root/Filter"] = { "by hand", shown, "changed by the site; it appears more than once" } })
  t.equal(decided(single, single, twice), { ["Loggers/Root/Filter"] = { "new", two, "new default" } })
  t.equal(decided(single, other, twice), { ["Loggers/Root/Filter"] = { "by hand", two,
    "belongs to the site; the new version has another default; it appears more than once" } })
end)

test("files that one version does not have", function()
  local file = "conf/server.xml"
  local text = '<s><system><property name="VIP">a</property></system></s>'
  t.equal(carry_over.compare("node", { live = {}, new = { [file] = text } }, VERSIONS), {})
  t.equal(carry_over.compare("node", { old = {}, live = { [file] = text }, new = { [file] = "<s/>" } }, VERSIONS), { {
    file = file, key = "VIP", live = "a", result = "a", decision = "live", reason = "added by the site",
  } })
  t.equal(carry_over.compare("node", { live = { [file] = text }, new = {} }, VERSIONS), { {
    file = file, key = "whole file", decision = "by hand",
    reason = "the new version has no such file; see whether its settings are needed elsewhere",
  } })
end)

test("a file that is not read is named", function()
  t.raises("data.syntax", "live conf/server.xml:1:4: <s> (line 1) is not closed; add its end tag", function()
    decisions("node", "conf/server.xml", { old = "<s/>", live = "<s>", new = "<s/>" })
  end)
end)
