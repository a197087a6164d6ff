-- XML paths by child and position, other encodings, and entities.
local data = require "data"
local t = require "testing"
local test = t.test

local function after_set(text, path, value)
  local document = data.edit_xml(text)
  document:set(path, value)
  t.equal(document:get(path), value)
  return document:text()
end

local HADOOP = [[
<configuration>
  <property>
    <name> dfs.replication </name>
    <value>3</value>
  </property>
  <property><name>b</name><value>3</value></property>
</configuration>
]]
local NEW = "  <property>\n    <name>new</name>\n    <value>1</value>\n  </property>\n"

test("an element is chosen by the text of a child", function()
  local path = { "property[name=dfs.replication]", "value" }
  t.equal(after_set(HADOOP, path, "2"), (HADOOP:gsub("3", "2", 1)))
  local document = data.edit_xml(HADOOP)
  t.equal(document:get { "property[./name='b']", "value" }, "3")
  t.equal(document:get { "property[@name=b]", "value" }, nil)
  t.equal(#document:list { "property[value=3]" }, 2)
  document:delete { "property[name=b][value=3]" }
  t.equal(document:text(), (HADOOP:gsub("  <property><name>b[^\n]*\n", "")))
  t.equal(data.edit_xml("<a><b x='1'><x>2</x></b></a>"):list { "b[x=2]" }, {})
end)

test("a new element gets a child or an attribute, as the text has it", function()
  local path = { "property[name=new]", "value" }
  t.equal(after_set(HADOOP, path, "1"), (HADOOP:gsub("</conf", NEW .. "%0")))
  t.equal(after_set("<configuration>\n</configuration>", path, "1"), "<configuration>\n" .. NEW .. "</configuration>")
  t.equal(after_set("<a>\n</a>", { "property[./name=new]", "value" }, "1"), "<a>\n" .. NEW .. "</a>")
  t.equal(after_set("<a>\n</a>", path, "1"), '<a>\n  <property name="new">\n    <value>1</value>\n  </property>\n</a>')
  t.equal(after_set("<a>\n</a>", { "b[./c=<]", "@d" }, "1"), '<a>\n  <b d="1">\n    <c>&lt;</c>\n  </b>\n</a>')
  t.equal(after_set("<project>\n <artifactId>p</artifactId>\n</project>", { "dependency[artifactId=x]", "v" }, "1"),
    "<project>\n <artifactId>p</artifactId>\n <dependency>\n  <artifactId>x</artifactId>\n  <v>1</v>\n </dependency>\n"
    .. "</project>")
  for _, wrong in ipairs { { "property[name=new]" }, { "property[name=new]", "name" } } do
    t.raises("data.edit", 'line 1, column 1: no element matches "property[name=new]", and a new one would have the '
      .. "child <name>; end the path with the name of another child, for the value",
      function() data.edit_xml(HADOOP):set(wrong, "1") end)
  end
end)

test("an element is chosen by its position in its parent", function()
  local text = "<a><s><c x='1'/><d/><c x='2'/></s><s><c x='3'/></s></a>"
  t.equal(after_set(text, { "s[1]", "c[2]", "@x" }, "9"), (text:gsub("2", "9")))
  t.equal(after_set(text, { "s[2]", "c[2]", "@x" }, "9"), (text:gsub("</s></a>", '<c x="9"/>%0')))
  t.equal(#data.edit_xml(text):list { "s", "c[1]" }, 2)
  t.raises("usage.argument", 'argument 1 "path": "c[3]": the next free position is 2',
    function() data.edit_xml(text):set({ "s[2]", "c[3]" }, "9") end)
end)

test("a path that begins with the root element is refused", function()
  local document = data.edit_xml("<x:Server><Service/></x:Server>")
  for _, method in ipairs { "get", "delete", "list" } do
    t.raises("usage.argument", nil, function() document[method](document, { "x:Server", "Service" }) end)
  end
  t.raises("usage.argument", 'argument 1 "path": "Server" is the root element, and a path begins below it; leave this '
    .. 'step out, or write "./Server" for a child of that name', function() document:set({ "Server", "@a" }, "1") end)
  t.equal(after_set("<a><a>1</a></a>", { "a" }, "2"), "<a><a>2</a></a>")
  t.equal(after_set("<a/>", { "./a" }, "2"), "<a>\n  <a>2</a>\n</a>")
end)

local function declared(encoding, body) return ("<?xml version='1.0' encoding='%s'?>\n%s"):format(encoding, body) end

test("a text keeps its encoding, and new characters are references", function()
  for _, encoding in ipairs { "ISO-8859-1", "US-ASCII", "GBK", "windows-1252" } do
    t.equal(after_set(declared(encoding, "<a><b><![CDATA[1]]></b></a>"), { "b" }, "ä中"),
      declared(encoding, "<a><b>&#228;&#20013;</b></a>"))
  end
  local long = declared("ISO-8859-1", "<a><b>" .. ("\xe4"):rep(5000) .. "</b></a>")
  t.equal(data.edit_xml(long):get { "b" }, ("ä"):rep(5000))
  t.equal(after_set(long, { "b" }, "1"), declared("ISO-8859-1", "<a><b>1</b></a>"))
  t.raises("data.unwritable", 'the name "ä" is not ASCII, and the text is in ISO-8859-1; convert the text to UTF-8',
    function() data.edit_xml(long):set({ "ä" }, "1") end)
  t.raises("data.syntax", "line 2, column 4: this byte is not US-ASCII, which the text declares; declare the encoding "
    .. "that it has", function() data.edit_xml(declared("US-ASCII", "<a>\xe4</a>")) end)
  t.raises("data.syntax", 'line 1, column 1: the text has the byte order mark of UTF-8, but declares GBK; write '
    .. 'encoding="UTF-8" here', function() data.edit_xml("\u{feff}" .. declared("GBK", "<a>中</a>")) end)
end)

test("characters of GBK are kept, and never returned as other ones", function()
  local text = declared("GBK", "<a><!-- \xd6\xd0 --><b n='\xd6\xd0'>\xd6\xd0</b><c>1</c></a>")
  t.equal(after_set(text, { "c" }, "2"), (text:gsub(">1<", ">2<")))
  t.equal(after_set(text, { "b" }, "2"), (text:gsub(">\xd6\xd0<", ">2<")))
  local document = data.edit_xml(text)
  t.raises("data.mismatch", "line 2, column 15: this element has characters in GBK, of which only ASCII is decoded; "
    .. "convert the text to UTF-8 to read them", function() document:get { "b" } end)
  t.raises("data.mismatch", nil, function() document:get { "b", "@n" } end)
  t.raises("data.mismatch", nil, function() document:list { "b" } end)
  t.raises("data.mismatch", nil, function() document:set({ "b[n=中]" }, "1") end)
end)

test("entities of the DOCTYPE are expanded, and stay in the values that are not set", function()
  local text = '<!DOCTYPE a [<!ENTITY d "/v&amp;r"><!ENTITY l "&d;/log">]><a><b x="&l;/1">&l;/2</b></a>'
  local document = data.edit_xml(text)
  t.equal({ document:get { "b", "@x" }, document:get { "b" } }, { "/v&r/log/1", "/v&r/log/2" })
  t.equal(after_set(text, { "b" }, "3"), (text:gsub("&l;/2", "3")))
  for refused, problem in pairs {
    ['<!DOCTYPE a [<!ENTITY e "<b/>">]>\n<a>&e;</a>'] =
      "x:2:4: the entity &e; contains elements, which cannot be edited there; write them here instead",
    ['<!DOCTYPE a [<!ATTLIST a x CDATA "1">]><a/>'] = "x:1:34: the DOCTYPE gives the attribute x a default value; "
      .. "write the value in the elements, and delete the declaration",
    ['<!DOCTYPE a [<!ENTITY % p "">]><a/>'] = "x:1:27: the DOCTYPE declares the parameter entity %p;, which is not "
      .. "expanded here; write what it means where it is used",
    ['<!DOCTYPE a SYSTEM "a.dtd" [<!ENTITY e "&f;">]>\n<a x="&e;"/>'] = "x:2:7: the entity &e; comes from a DTD, "
      .. "which is not loaded, or is not declared; write the character itself",
  } do
    t.raises("data.syntax", problem, function() data.edit_xml(refused, { file = "x" }) end)
  end
end)

test("what may be in the file of an entity is not created again", function()
  local text = '<!DOCTYPE a [<!ENTITY hosts SYSTEM "hosts.xml">]>\n<a><b>1</b>&hosts;</a>'
  t.equal(after_set(text, { "b" }, "2"), (text:gsub(">1<", ">2<")))
  t.raises("data.mismatch", "line 2, column 12: a part of <a> is in the file of the entity &hosts;, which is not "
    .. "loaded; edit that file, or write its content here", function() data.edit_xml(text):set({ "Host" }, "1") end)
end)
