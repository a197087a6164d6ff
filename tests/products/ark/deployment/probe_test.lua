-- What a host answers to the questions of ark.deployment.check.
local probe = require "ark.lib.deployment.probe"
local t = require "testing"
local test = t.test

local ITEMS = { "user", "sudo", "release", "architecture", "host_name", "interface", "addresses", "selinux",
  "selinux_config", "firewall", "settings", "lasting", "disks", "raid", "web_server", "programs", "packages", "sms",
  "mail", "ping", "gateway", "ntp" }

-- The answers of a host that says only this.
local function parse(said, before)
  local lines = { before }
  for _, name in ipairs(ITEMS) do
    lines[#lines + 1] = "\n=== " .. name
    lines[#lines + 1] = said[name]
  end
  return probe.parse(table.concat(lines, "\n"))
end

test("a shell whose own file prints something", function()
  t.equal(parse({ user = "admin" }, "Welcome!\nAuthorized use only").user, "admin")
end)

test("packages of a yum that answers, and of one that is too slow", function()
  local listed = "telnet.x86_64   1:0.17-59.el7   base\n"
  t.equal(parse({ packages = listed .. "exit code 0" }).packages, { telnet = "available" })
  t.equal(parse({ packages = "exit code 1", programs = "sshpass" }).packages, { sshpass = "installed" })
  t.equal(parse({ packages = "exit code 124", programs = "sshpass" }).packages,
    { telnet = "unknown", sshpass = "installed" })
end)

test("a mail server, another one, and none", function()
  local function mail(text) return parse({ mail = text }).mail end
  t.equal({ mail "open\nyes", mail "open", mail(nil) }, { "yes", "open", "no" })
end)

test("only addresses count as those that answer", function()
  local connection = { read = function() return { stdout = "Welcome!\n198.51.100.7\n" } end }
  t.equal(probe.answering(connection, {}), { "198.51.100.7" })
end)

test("a clock is off by no more than what a slow answer cannot explain", function()
  -- The server sent its answer 1000 s after 1970 began: 2208989800 s after 1900.
  local answer = ("0 "):rep(40) .. "131 170 130 104 0 0 0 0"
  local function offset(before, after) return probe.clock_offset(("%d\n%s %d"):format(before, answer, after)) end
  t.equal(offset(997, 1004), 0)
  t.equal(offset(1007, 1010), 7)
  t.equal(offset(990, 995), -5)
  t.equal(probe.clock_offset("997\n 1000"), nil)
end)
