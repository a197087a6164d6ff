-- XML changed in place: all that is not changed stays as it is, to the byte.
local data = require "data"
local t = require "testing"
local test = t.test

-- Applies {path, value} pairs, or {path} to delete, and compares the text.
local function becomes(before, steps, after)
  local document = data.edit_xml(before)
  for _, step in ipairs(steps) do
    if step[2] == nil then document:delete(step[1]) else document:set(step[1], step[2]) end
  end
  t.equal(document:text(), after)
end

-- Fails unless the change is refused, and leaves the text alone.
local function refused(text, path, value, code, problem)
  local document = data.edit_xml(text, { file = "server.xml" })
  t.raises(code, problem, function()
    if value == nil then document:delete(path) else document:set(path, value) end
  end)
  t.equal(document:text(), text)
end

local SERVER = [==[
<?xml version="1.0" encoding="UTF-8"?>
<!-- Written by hand -->
<!DOCTYPE db:server SYSTEM "server.dtd">
<db:server   xmlns:db='http://db/' >
	<system>
		<property name="haState">master</property> <!-- or backup -->
		<property name='adminPort' >3325</property>
		<property name="url"><![CDATA[a?b=1&c=2]]></property>
		<property name="empty"/>
		<property name="note"><!-- why --></property>
	</system>
	<nodes><node port="3306" host='a &amp; b'/><node port="3307"/></nodes>
</db:server>
<!-- end -->
]==]
local HA_STATE = { "system", "property[name=haState]" }

test("texts and attributes are read without escapes", function()
  local document = data.edit_xml(SERVER)
  t.equal(document:get(HA_STATE), "master")
  t.equal(document:get { "system", "property[@name='adminPort']" }, "3325")
  t.equal(document:get { "system", "property[name=\"url\"]" }, "a?b=1&c=2")
  t.equal(document:get { "system", "property[name=empty]" }, "")
  t.equal(document:get { "nodes", "node[port=3306]", "@host" }, "a & b")
  t.equal(document:get { "@xmlns:db" }, "http://db/")
  t.equal({ document:get { "system", "property[name=x]" }, document:get { "x", "y" }, document:get { "@x" } }, {})
  t.equal(data.edit_xml("<a><b>&lt;x&gt;\r\n&#228;&quot;</b></a>"):get { "b" }, "<x>\n\u{e4}\"")
end)

test("all elements that fit a path are listed", function()
  local document = data.edit_xml(SERVER)
  t.equal(document:list { "nodes", "node" }, {
    { name = "node", attributes = { port = "3306", host = "a & b" }, text = "", line = 12 },
    { name = "node", attributes = { port = "3307" }, text = "", line = 12 },
  })
  t.equal(document:list { "*" }, {
    { name = "system", attributes = {}, line = 5 }, { name = "nodes", attributes = {}, line = 12 },
  })
  t.equal(#document:list { "system", "*" }, 5)
  t.equal(document:list { "property" }, {})
end)

test("values are replaced with their quotes, comments and CDATA kept", function()
  becomes(SERVER,
    { { HA_STATE, "backup" }, { { "nodes", "node[port=3306]", "@host" }, "c's \"d\" <e>" }, { { "@xmlns:db" }, "u" },
      { { "system", "property[name=url]" }, "x&y" } },
    (SERVER:gsub("master", "backup"):gsub("a &amp; b", "c&apos;s \"d\" &lt;e>"):gsub("http://db/", "u")
      :gsub("a%?b=1&c=2", "x&y")))
  becomes("<a><b>1</b></a>", { { { "b" }, "<&>\"'" } }, "<a><b>&lt;&amp;&gt;\"'</b></a>")
  becomes("<a><b><![CDATA[1]]></b></a>", { { { "b" }, "]]>" } }, "<a><b>]]&gt;</b></a>")
  becomes("<a><b >\n 1 </b ></a>", { { { "b" }, "" } }, "<a><b ></b ></a>")
  becomes("<a><b/><c x='1' /></a>", { { { "b" }, "1" }, { { "c" }, "2" } }, "<a><b>1</b><c x='1'>2</c></a>")
  becomes("<a><b><!-- why --></b></a>", { { { "b" }, "1" } }, "<a><b><!-- why -->1</b></a>")
  becomes("<a><b>&#49;</b></a>", { { { "b" }, "1" } }, "<a><b>&#49;</b></a>")
end)

test("what a parser would change in a text is written as a number", function()
  local value = "a\tb\nc\rd\r\n"
  local document = data.edit_xml("<a><b x=''>1</b></a>")
  document:set({ "b" }, value)
  document:set({ "b", "@x" }, value)
  t.equal(document:text(), "<a><b x='a&#9;b&#10;c&#13;d&#13;&#10;'>a\tb\nc&#13;d&#13;\n</b></a>")
  t.equal({ document:get { "b" }, document:get { "b", "@x" } }, { value, value })
end)

test("missing elements are made at the end of theirs, indented as their neighbours", function()
  becomes(SERVER, { { { "system", "property[name=VIP]" }, "10.0.0.1" }, { { "nodes", "node[port=1]", "@host" }, "b" } },
    (SERVER:gsub("\t</system>", "\t\t<property name=\"VIP\">10.0.0.1</property>\n%0")
      :gsub("</nodes>", "<node port=\"1\" host=\"b\"/>%0")))
  becomes("<a>\n    <b/>\n</a>\n", { { { "b", "c", "d" }, "1" } },
    "<a>\n    <b>\n        <c>\n            <d>1</d>\n        </c>\n    </b>\n</a>\n")
  becomes("<a/>", { { { "b" }, "1" } }, "<a>\n  <b>1</b>\n</a>")
  becomes("<a></a>", { { { "b" }, "1" }, { { "c" }, "2" } }, "<a>\n  <b>1</b>\n  <c>2</c>\n</a>")
  becomes("<a><b x='1'/></a>", { { { "b", "@y" }, "2" }, { { "@z" }, "<\">" } },
    "<a z=\"&lt;&quot;>\"><b x='1' y=\"2\"/></a>")
end)

test("elements go with their lines, attributes with the blanks in front", function()
  becomes(SERVER,
    { { { "system", "property[name=adminPort]" } }, { HA_STATE }, { { "nodes", "node[port=3307]" } },
      { { "nodes", "node", "@host" } }, { { "x" } }, { { "@x" } } },
    (SERVER:gsub("\t\t<property name='adminPort' >3325</property>\n", "")
      :gsub("<property name=\"haState\">master</property>", ""):gsub("<node port=\"3307\"/>", "")
      :gsub(" host='a &amp; b'", "")))
  becomes("<a>\n  <b>\n    <c/>\n  </b>\n</a>\n", { { { "b", "c" } } }, "<a>\n  <b>\n  </b>\n</a>\n")
  becomes("<a x='1'\n   y='2'/>", { { { "@x" } } }, "<a\n   y='2'/>")
end)

test("line breaks and a byte order mark stay as they are", function()
  becomes("\u{feff}<a>\r\n\t<b>1</b>\r\n</a>\r\n", { { { "b" }, "x\ny" }, { { "c" }, "2" } },
    "\u{feff}<a>\r\n\t<b>x\r\ny</b>\r\n\t<c>2</c>\r\n</a>\r\n")
end)

test("what would touch more than it should is refused", function()
  local twice = "<a>\n<b x='1'>1</b>\n<b x='1'>2</b>\n</a>"
  local problem = 'server.xml:3:1: "b" in the path matches both this element and an earlier one (line 2); '
    .. "choose one by an attribute, a child or its position: [name=value], [2]"
  refused(twice, { "b" }, "3", "data.duplicate_key", problem)
  refused(twice, { "b" }, nil, "data.duplicate_key", problem)
  refused(twice, { "b", "c" }, "3", "data.duplicate_key", problem)
  t.raises("data.duplicate_key", problem, function() data.edit_xml(twice, { file = "server.xml" }):get { "b" } end)

  refused("<a>\n<b><c/></b></a>", { "b" }, "1", "data.edit", "server.xml:2:1: <b> has elements inside it, which a text "
    .. "would replace; delete them first, or change it by hand")
  refused("<a>\n<b>1<!-- c -->2</b></a>", { "b" }, "1", "data.edit", "server.xml:2:1: the text of <b> has a comment or "
    .. "an instruction in it, which would be lost; change it by hand")
  refused("<a>\n<b>1</b></a>", { "b", "c" }, "1", "data.edit", "server.xml:2:1: <b> has a text, and an element beside "
    .. "it would change its meaning; change it by hand")
  refused("<a/>", { "b[x=1][x=2]" }, "1", "data.edit",
    "server.xml:1:1: the edit would not have the requested result; change it by hand")
  t.raises("data.mismatch", "line 2, column 1: <b> has elements inside it, not only a text; add the name of one to the "
    .. "path", function() data.edit_xml("<a>\n<b><c/></b></a>"):get { "b" } end)
end)

test("a wrong path or value is refused", function()
  local document = data.edit_xml("<a/>")
  t.raises("usage.argument", 'argument 1 "path": {}: name the elements below the root: { "system", '
    .. '"property[name=haState]" }', function() document:get {} end)
  for _, step in ipairs { "", "b c", "b[x]", "b[x=1", "b[=1]", "b[x='1]", "b[x=1]c", "1b", "@", "b/c", "b[0]",
    "b[1][x=1]" } do
    t.raises("usage.argument", ('argument 1 "path": "%s": a step is a name, with conditions or a position if needed: '
      .. '"property[name=haState]", "Connector[2]"'):format(step), function() document:get { step } end)
  end
  t.raises("usage.argument", 'argument 1 "path": no element matches "*", and a new one needs a name',
    function() document:set({ "*" }, "1") end)
  t.raises("usage.argument", 'argument 1 "path": "@x": the path must name elements, not an attribute; each listed '
    .. "element has its attributes",
    function() document:list { "@x" } end)
  t.raises("data.unwritable", 'the text "\\xff" is not UTF-8', function() document:set({ "b" }, "\255") end)
  t.raises("data.unwritable", 'the text "\\x01" has a control character, which XML cannot write',
    function() document:set({ "b" }, "\1") end)
  t.raises("data.unwritable", nil, function() document:set({ "b" }, "\u{ffff}") end)
  t.equal(document:text(), "<a/>")
end)

test("a text that is not XML, or not UTF-8, is refused with its line", function()
  for text, problem in pairs {
    ["<a>\n<b>\n</a>"] = "3:3: this end tag does not match <b> (line 2), which is open; rename one of the two",
    ["<a>\n"] = "2:1: <a> (line 1) is not closed; add its end tag",
    [""] = "1:1: the text has no element",
    ["<a>\n1 & 2</a>"] = "2:4: this is not well-formed XML; in texts and attributes, & is written &amp; and < is "
      .. "written &lt;",
    ["\n<?xml version='1.0'?><a/>"] = "2:1: there is text before <?xml; delete it, including spaces and line breaks",
    ["<a x='1' x='2'/>"] = "1:10: duplicate attribute; fix the XML at this position",
    ["<a>\n\255</a>"] = "2:1: this byte is not UTF-8; save the text as UTF-8 to change it in place",
    ["<?xml version='1.0' encoding='IBM037'?><a/>"] = "1:1: the text says that its encoding is IBM037; save it as "
      .. 'UTF-8 and write encoding="UTF-8" here to change it in place',
    ["\255\254<\0a\0/\0>\0"] = "1:1: the text is UTF-16; save it as UTF-8",
    ["<!DOCTYPE a SYSTEM 'a.dtd'>\n<a>&nbsp;</a>"] = "2:4: the entity &nbsp; comes from a DTD, which is not loaded, or "
      .. "is not declared; write the character itself",
    ["<!DOCTYPE a SYSTEM 'a.dtd'>\n<a x='&b;'/>"] = "2:7: the entity &b; comes from a DTD, which is not loaded, or is "
      .. "not declared; write the character itself",
    ["<a>\n&nbsp;</a>"] = "2:1: the entity &nbsp; comes from a DTD, which is not loaded, or is not declared; write the "
      .. "character itself",
  } do
    t.raises("data.syntax", "x.xml:" .. problem, function() data.edit_xml(text, { file = "x.xml" }) end)
  end
  t.raises("data.limit", "line 1, column 4000000: there are more than 1000000 elements",
    function() data.edit_xml("<a>" .. ("<a/>"):rep(1000001) .. "</a>") end)
end)

-- A random document as a list of parts: strings, and the values { path =, value =, written = }.
local function random_document()
  local function pick(list) return list[math.random(#list)] end
  local line_break, indent = pick { "\n", "\r\n" }, pick { "", "  ", "\t" }
  local parts = { pick { "", "\u{feff}" }, pick { "", "<?xml version='1.0'?>" }, pick { "", "<!-- <x/> -->" }, "<r>" }
  local function add(...) for _, part in ipairs { ... } do parts[#parts + 1] = part end end
  local function value(path, written) add { path = path, written = written } end
  for i = 1, math.random(1, 6) do
    add(line_break, indent, ("<p%s n=%s"):format(pick { "", " ", line_break }, pick { "'%d'", '"%d"' }):format(i))
    add(" v=", "'")
    value({ ("p[n=%d]"):format(i), "@v" }, pick { "", "1", "&lt;", "&#65;" })
    add("'", pick { "", " " }, ">")
    add(pick { "", "<!-- n='1' -->", "<?x y?>" })
    value({ ("p[n=%d]"):format(i) }, pick { "", "text", "&amp;&gt;", "<![CDATA[<x>]]>", "a" .. line_break .. "b" })
    add("</p", pick { "", " " }, ">", pick { "", " ", "<!-- & -->", "<q/>" })
  end
  add(line_break, "</r>", pick { "", line_break })
  return parts
end

local function text_of(parts, changed, written)
  local texts = {}
  for i, part in ipairs(parts) do
    texts[i] = type(part) == "string" and part or i == changed and written or part.written
  end
  return table.concat(texts)
end

test("only the wanted value of a random document changes", function()
  math.randomseed(11)
  local values = { "", "x", " a b ", "<&>'\"", "]]>", "\n", "\r\n", "\t", "\u{4e2d}\u{1f600}", "<!-- -->" }
  for _ = 1, 300 do
    local parts = random_document()
    local places = {}
    for i, part in ipairs(parts) do if type(part) == "table" then places[#places + 1] = i end end
    local place, value = places[math.random(#places)], values[math.random(#values)]
    local before = data.edit_xml(text_of(parts))
    t.equal(before:text(), text_of(parts))
    local document = data.edit_xml(text_of(parts))
    document:set(parts[place].path, value)
    for _, other in ipairs(places) do
      local path = parts[other].path
      t.equal(document:get(path), other == place and value or before:get(path))
    end
    -- Around the value, every byte is as it was.
    local first = text_of({ unpack(parts, 1, place - 1) })
    local last = text_of({ unpack(parts, place + 1) })
    t.equal(document:text():sub(1, #first), first)
    t.equal(document:text():sub(-#last), last)
    t.equal(data.edit_xml(document:text()):get(parts[place].path), value)
  end
end)

test("many changes of a long text", function()
  local lines = {}
  for i = 1, 2000 do lines[i] = ("<p n='%d'>v</p>"):format(i) end
  local document = data.edit_xml("<r>\n" .. table.concat(lines, "\n") .. "\n</r>")
  for i = 1, 2000, 100 do document:set({ ("p[n=%d]"):format(i) }, "w") end
  for i, element in ipairs(document:list { "p" }) do t.equal(element.text, i % 100 == 1 and "w" or "v") end
end)
