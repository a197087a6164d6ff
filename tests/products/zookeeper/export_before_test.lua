-- An export stops before a transaction, unless the snapshot was written so late that it may have its effect.
local format, machine, t = require "zookeeper.lib.format", require "local", require "testing"
local samples, stored = require "products.zookeeper.samples", require "zookeeper.lib.tree.stored"
local stop_point = require "zookeeper.lib.tree.stop_point"

local function int(number) return string.char(0, 0, math.floor(number / 256), number % 256) end
local function long(number) return int(0) .. int(number) end
local function text(bytes) return int(#bytes) .. bytes end
local ACL = int(1) .. int(1) .. text "world" .. text "anyone"

local function create(path) return int(1) .. text(path) .. text "new" .. ACL .. "\0" end
local function delete(path) return int(2) .. text(path) end
local function set(path, data) return int(5) .. text(path) .. text(data) .. int(1) end
local function set_acl(path) return int(7) .. text(path) .. ACL .. int(1) end

local function node(path, zxid, acl_version)
  return text(path) .. text "old" .. ("\255"):rep(8) .. long(1) .. long(zxid or 1) .. ("\0"):rep(24)
    .. int(acl_version or 0) .. ("\0"):rep(16)
end

--- The snapshot begins at the transaction 5. The log has that, and then `later`; transaction N is at second N.
local function read(in_snapshot, later, before)
  local folder, log = machine.temp(), samples.log ""
  for i, body in ipairs { set("/other", ""), unpack(later) } do
    local transaction = long(1) .. int(0) .. long(4 + i) .. long((4 + i) * 1000) .. body
    log = log .. format.checksum(transaction) .. text(transaction) .. "B"
  end
  machine.write_file(folder .. "/snapshot.5", samples.snapshot(int(0) .. int(0) .. in_snapshot .. text "/"))
  machine.write_file(folder .. "/log.5", log)
  local backup = { start = "0000000000000005", files = { { name = "snapshot.5" }, { name = "log.5", size = #log } } }
  local found, reading = stored.read(folder, backup, "/a", before and assert(stop_point.parse(before)))
  local values = {}
  for _, one in ipairs(found) do values[one.path] = one.data end
  return reading.is_too_late and "too late" or values, reading
end

local BOTH = node "/a" .. node "/a/b"
local ACCIDENT = { set("/a/b", "edited"), create "/a/c", delete "/a/b", delete "/a/c", delete "/a" }

t.test("the state before a deletion has the changes since the snapshot", function()
  local values, reading = read(BOTH, ACCIDENT)
  t.equal({ values, reading.deletion.zxid }, { {}, "0000000000000008" })
  for _, before in ipairs { "0x8", "0X08", "1970-01-01T00:00:08Z", "1970-01-01 08:00:07.5+08:00" } do
    t.equal(read(BOTH, ACCIDENT, before), { ["/a"] = "old", ["/a/b"] = "edited", ["/a/c"] = "new" })
  end
  t.equal(read(BOTH, ACCIDENT, "0x6"), { ["/a"] = "old", ["/a/b"] = "old" })
  t.equal(read(BOTH, { set_acl "/a" }, "0x6"), { ["/a"] = "old", ["/a/b"] = "old" })
end)

t.test("a snapshot with any effect of what is left out is too late", function()
  t.equal(read(BOTH, ACCIDENT, "0x5"), "too late")
  t.equal(read(BOTH, ACCIDENT, "1970-01-01T00:00:02Z"), "too late")
  t.equal(read(node "/a", ACCIDENT, "0x8"), "too late")
  t.equal(read(node("/a", 6), { set("/a", "old") }, "0x6"), "too late")
  t.equal(read(node("/a", 1, 1), { set_acl "/a" }, "0x6"), "too late")
end)

t.test("a time without a zone and a bare number name no stop", function()
  for _, wrong in ipairs { "2027-03-01 14:05:00", "42", "0x", "0x" .. ("1"):rep(17) } do
    t.equal(stop_point.parse(wrong), nil)
  end
end)
