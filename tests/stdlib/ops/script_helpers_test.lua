-- Helpers of plain scripts: dates, quantities, the lines of a file, and names of hosts.
local data = require "data"
local k8s = require "k8s"
local machine = require "local"
local ops = require "ops"
local ssh = require "ssh"
local t = require "testing"
local test = t.test

test("parse_time reads the dates of nginx, openssl and HTTP", function()
  for _, text in ipairs { "01/Mar/2026:13:02:11 +0800", "[28/Feb/2026:22:02:11 -0700]", "Mar  1 05:02:11 2026 GMT",
    "notAfter=Mar 1 05:02:11 2026 GMT\n", "Sun, 01 Mar 2026 05:02:11 GMT", "Sun, 1 Mar 2026 06:02:11 +0100" } do
    t.equal({ text, ops.parse_time(text) }, { text, 1772341331 })
  end
  t.equal(ops.parse_time("2026/03/01 13:02:11", { zone = "+08:00" }), 1772341331)
  for _, text in ipairs { "2026/03/01 13:02:11", "30/Feb/2026:13:02:11 +0800", "01/Mrz/2026:13:02:11 +0800",
    "Mar  1 05:02:11 2026 CET" } do
    t.raises("time.syntax", nil, function() ops.parse_time(text) end)
  end
end)

test("k8s.quantity", function()
  for text, number in pairs { ["9m"] = 0.009, ["2"] = 2, ["1.5Gi"] = 1610612736, ["129e6"] = 129000000, ["1E"] = 1e18,
    ["1E3"] = 1000, ["500k"] = 500000, ["12345678n"] = 0.012345678, ["-.5"] = -0.5, [4] = 4, ["2Ei"] = 2 ^ 61 } do
    t.equal({ text, k8s.quantity(text) }, { text, number })
  end
  for _, text in ipairs { "", "Gi", "1GiB", "1K", "1.2.3", "0x10", "1 Gi", "1e" } do
    t.raises("k8s.quantity", nil, function() k8s.quantity(text) end)
  end
end)

local function lines_of(content)
  local path, lines = machine.temp { type = "file" }, {}
  machine.write_file(path, content)
  for line in machine.lines(path) do lines[#lines + 1] = line end
  return lines
end

test("local.lines and text.lines drop line breaks and a byte order mark", function()
  for content, lines in pairs { [""] = {}, ["\n"] = { "" }, ["a"] = { "a" }, ["a\n\nb\0\n\n"] = { "a", "", "b\0", "" },
    ["\239\187\191a\r\n\r\nb\r\n"] = { "a", "", "b" } } do
    t.equal(lines_of(content), lines)
    t.equal(ops.text.lines(content), lines)
  end
  t.raises("local.wrong_type", nil, function() lines_of "\31\139\8\0" end)
  t.raises("local.wrong_type", nil, function() lines_of "\255\254a\0" end)
  t.raises("local.not_found", nil, function() machine.lines("missing") end)
end)

test("local.lines keeps lines whole across its blocks", function()
  local written = { ("x"):rep(2 ^ 20 - 1), "", ("y"):rep(3 * 2 ^ 20) }
  for i = 1, 200000 do written[#written + 1] = tostring(i) end
  t.equal(table.concat(lines_of(table.concat(written, "\r\n")), "\n") == table.concat(written, "\n"), true)
end)

test("an empty result of ops.list is a list in JSON", function()
  t.equal(data.to_json { ops.list.filter({ 1 }, function() end), ops.list.map({}, tostring) }, "[[],[]]")
end)

test("the option `host` may have a user and a port", function()
  for name, options in pairs { ["ops@127.0.0.1:2222"] = { host = "127.0.0.1", user = "ops", port = 2222 },
    ["ops@[::1]:2222"] = { host = "::1", user = "ops", port = 2222 }, ["[::1]"] = { host = "::1" },
    ["ops@corp@127.0.0.1"] = { host = "127.0.0.1", user = "ops@corp" } } do
    local expected = tostring(ssh.connect(options))
    t.equal(tostring(ssh.connect { host = name }), expected)
    t.equal(ssh.hosts(name):each(tostring)[1].value, expected)
  end
  t.raises("usage.argument", nil, function() ssh.connect { host = "127.0.0.1:22", port = 2222 } end)
end)
