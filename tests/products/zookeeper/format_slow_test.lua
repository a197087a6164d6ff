-- A backup is only as good as these checks. The lab's tests give them the files of real servers.
local format, machine = require "zookeeper.lib.format", require "local"
local backups = require "zookeeper.lib.backups"
local samples, t = require "products.zookeeper.samples", require "testing"

local folder = machine.temp()

local function file(name, content)
  machine.write_file(folder .. "/" .. name, content)
  return { name = name, path = folder .. "/" .. name, size = #content }
end

local function flipped(text, at)
  return text:sub(1, at - 1) .. string.char((text:byte(at) + 1) % 256) .. text:sub(at + 1)
end
local function snapshot_problem(content) return format.snapshot_problem(file("snapshot.1", content).path) end

local function check(start, ...)
  local logs = {}
  for i, content in ipairs { ... } do logs[i] = file("log." .. i, content) end
  return format.check_logs(logs, start)
end

t.test("a snapshot of several blocks is verified to its last byte", function()
  local whole = samples.snapshot(("\255\254abc"):rep(500001))
  t.equal(snapshot_problem(whole), nil)
  t.equal(snapshot_problem(flipped(whole, #whole - 13)), "has a wrong checksum")
  t.equal(snapshot_problem(whole:sub(1, -2)), "is incomplete")
  t.equal(snapshot_problem(""), "is not a snapshot")
end)

t.test("a compressed snapshot is verified by gzip, or refused", function()
  local packed = machine.read({ "gzip" }, { stdin = samples.snapshot "tree" }).stdout
  t.equal(format.snapshot_problem(file("snapshot.1.gz", packed).path), nil)
  t.truthy(format.snapshot_problem(file("snapshot.1.gz", packed:sub(1, -3)).path))
  t.truthy(format.snapshot_problem(file("snapshot.1.snappy", packed).path))
end)

t.test("logs continue a snapshot over an election, without their preallocated zeros", function()
  local first, second = samples.log(("x"):rep(700001), { 1, 1, 4 }), samples.log("x", { 1, 4, 6 }, { 3, 1, 2 })
  t.equal({ check("0000000100000002", first .. ("\0"):rep(5000), second) },
    { "0000000300000002", { ["log.1"] = #first, ["log.2"] = #second } })
end)

t.test("a gap is found after the snapshot, between logs, and at the start of an epoch", function()
  local function problem(...) return (select(3, check("0000000100000002", ...))) end
  t.equal(problem(samples.log("", { 1, 4, 5 })),
    "transactions are missing between 0x100000002 and 0x100000004 of log.1")
  t.truthy(problem(samples.log("", { 1, 1, 5 }), samples.log("", { 1, 7, 8 })))
  t.truthy(problem(samples.log("", { 1, 1, 5 }), samples.log("", { 2, 2, 3 })))
end)

t.test("half a transaction at the end is left out, and damage in an earlier log is a problem", function()
  local log = samples.log("abcde", { 1, 1, 3 })
  for _, torn in ipairs { log:sub(1, -2), log:sub(1, -45), log:sub(1, -20) .. ("\0"):rep(99),
    flipped(log, #log - 2) } do
    t.equal({ check("0000000000000000", torn) }, { "0000000100000002", { ["log.1"] = 116 } })
  end
  t.equal(select(3, check("0000000000000000", flipped(log, #log - 2), samples.log("", { 2, 1, 1 }))),
    "log.1 is damaged after byte 116")
  t.equal(select(3, format.check_logs({ file("log.1", flipped(log, #log - 2)) }, "0000000000000000", true)),
    "log.1 is damaged after byte 116")
end)

t.test("a snapshot of 3.4 gets /zookeeper/config, once, and a right checksum", function()
  local function addition_to(content)
    return backups.config_addition(folder, { files = { file("snapshot.1", content) } })
  end
  local session, node = "\0\0\0\1" .. ("s"):rep(12), ("%d\\n\0"):rep(300000)
  local path = folder .. "/snapshot.1"
  backups.add({ run = function(_, argv) machine.read(argv) end }, path,
    addition_to(samples.snapshot(session .. "\0\0\0\0" .. node .. "\0\0\0\1/")))
  local read_only = ("\0"):rep(8) .. "\0\0\0\1\0\0\0\1\0\0\0\5world\0\0\0\6anyone"
  local added = machine.read_file(path)
  t.truthy(added == samples.snapshot(session .. "\0\0\0\1" .. read_only .. node .. "\0\0\0\17/zookeeper/config"
    .. ("\0"):rep(72) .. "\0\0\0\1/"))
  t.equal(addition_to(added), false)
  t.equal(addition_to(backups.empty_snapshot()), false)
end)

t.test("a log that ends within its header has none, and other bytes there are damage", function()
  local function scan(content) return { format.scan_log(file("log.1", content), nil, function() end) } end
  local header = samples.log ""
  for length = 0, 15 do t.equal(scan(header:sub(1, length)), { 0, false, false }) end
  t.equal(scan(header), { 0, false, true })
  t.equal(scan "ZKSN\0\0", { 0, true, false })
end)
