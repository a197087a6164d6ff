#!/usr/bin/env -S opshost run
-- A check for Nagios or Icinga: check_disks.lua -w 80 -c 90 HOST...
local ops, ssh = require "ops", require "ssh"
local param = require("ops.procedure").param

local OK, WARNING, CRITICAL, UNKNOWN = 0, 1, 2, 3
local NAMES = { [OK] = "OK", [WARNING] = "WARNING", [CRITICAL] = "CRITICAL", [UNKNOWN] = "UNKNOWN" }
-- A full disk matters more than a host that does not answer.
local URGENCY = { [OK] = 0, [WARNING] = 1, [UNKNOWN] = 2, [CRITICAL] = 3 }
local DF = { "df", "-P", "-l", "-x", "tmpfs", "-x", "devtmpfs", "-x", "squashfs", "-x", "iso9660" }

local state, problems = OK, {}

---@param level integer
---@param text string
local function report(level, text)
  if URGENCY[level] > URGENCY[state] then state = level end
  table.insert(problems, text)
end

local function check()
  local p = ops.options {
    summary = "Check how full the disks of hosts are",
    params = {
      hosts = param.hosts {},
      warning = param.integer { default = 80, doc = "percent in use" },
      critical = param.integer { default = 90, doc = "percent in use" },
    },
    positional = { "hosts" },
    short = { w = "warning", c = "critical" },
  }
  for _, result in ipairs(ssh.hosts(p.hosts):read(DF, { timeout = "20s" })) do
    if not result.ok then report(UNKNOWN, result.error.message) end
    for used, mount in (result.ok and result.value.stdout or ""):gmatch("(%d+)%% +(/[^\n]*)") do
      local level = tonumber(used) >= p.critical and CRITICAL or tonumber(used) >= p.warning and WARNING
      if level then report(level, ("%s %s %s%%"):format(result.item, mount, used)) end
    end
  end
end

-- An uncaught error would end with an exit code of opshost, which means something else to the monitoring.
local ok, failure = pcall(check)
if not ok then report(UNKNOWN, tostring(failure)) end
print("DISKS " .. NAMES[state] .. (problems[1] and ": " .. table.concat(problems, "; ") or ""))
os.exit(state)
