-- The file of an export gives back every byte, or says what is wrong with it.
local file, machine, t = require "zookeeper.lib.tree.file", require "local", require "testing"

local path = machine.temp() .. "/export"
local bytes = {}
for byte = 0, 255 do bytes[#bytes + 1] = string.char(byte) end
local NODES = { { path = "/a", data = false, acl = "world:anyone:cdrwa" },
  { path = "/a/null", data = "null", acl = "ip:::1:r sasl:a%20b:cdrwa" },
  { path = "/a/\195\164 %41", data = table.concat(bytes), acl = "world:anyone:r" },
  { path = "/a/empty", data = "", acl = "world:anyone:r" } }
local TEXT = file.text(NODES)

local function read(text)
  machine.write_file(path, text)
  return file.read(path)
end

local function problem(text) return select(2, read(text)) end

t.test("all bytes, null and empty data come back, also from a file that Windows has saved", function()
  t.equal(TEXT:find("[^\t\n -~]"), nil)
  t.equal(read(TEXT), NODES)
  t.equal(read("\239\187\191" .. TEXT:gsub("\n", "\r\n") .. "\r\n"), NODES)
end)

t.test("a file that is cut, edited or of another kind is refused with its cause", function()
  for length = 28, #TEXT - 66, 7 do
    t.equal(problem(TEXT:sub(1, length)), "is incomplete: its last line, with the checksum, is missing")
  end
  t.equal(problem((TEXT:gsub("=null", "=nul"))), "was damaged or edited: its checksum is wrong")
  t.equal(problem((TEXT:gsub("export 1", "export 2"))), "has format 2, which needs a later opshost")
  t.alike(problem("\200"), "is damaged, or is no export: line 1, column 1: <*>not UTF-8<*>")
  t.equal(problem(""), "does not begin with the line that zookeeper.export writes")
end)
