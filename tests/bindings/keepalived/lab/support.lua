-- The hosts of the lab's group keepalived, and what breaks them: a and b share an address, c is a client of it.
local keepalived = require "keepalived"
local machine = require "local"
local ops = require "ops"
local ssh = require "ssh"

local lab = { address = os.getenv "LAB_KEEPALIVED_VIP" }

--- A new ssh connection to host "a", "b" or "c".
function lab.host(name)
  return ssh.connect({ host = os.getenv("LAB_KEEPALIVED_" .. name:upper()), user = "root",
    key = os.getenv "LAB_KEEPALIVED_SSH_KEY", host_key = "accept-new", known_hosts = os.getenv "HOME" .. "/known" })
end

lab.a, lab.b, lab.c = lab.host "a", lab.host "b", lab.host "c"

--- The cluster of a and b.
function lab.pair(options) return keepalived.cluster({ a = lab.a, b = lab.b }, options) end

--- The group of the lab: "keepalived", or one with another version.
lab.group = os.getenv("LAB_GROUPS"):match "keepalived%d*"

--- Breaks or mends the lab: lab.lab("kill", "keepalived-a").
function lab.lab(...) machine.run({ os.getenv "LAB_COMMAND", ... }, { timeout = "60s" }) end

local CONF = "/etc/keepalived/keepalived.conf"

--- Changes the configuration of a host by pairs of a Lua pattern and its replacement; the daemon does not know of it.
function lab.write_conf(name, changes)
  lab[name]:edit(CONF, function(text)
    for i = 1, #changes, 2 do
      local changed, count = text:gsub(changes[i], changes[i + 1])
      assert(count > 0, "no " .. changes[i] .. " in\n" .. text)
      text = changed
    end
    return text
  end)
end

--- The same, then starts the daemons of all named hosts anew: lab.with_conf { a = {...}, b = {...} }.
function lab.with_conf(changes)
  for name, list in pairs(changes) do lab.write_conf(name, list) end
  for name in pairs(changes) do lab.lab("restart", "keepalived-" .. name) end
end

--- Runs fn, then mends what it left broken.
function lab.mended(fn)
  return function()
    local ok, failure = pcall(fn)
    lab.lab "mend"
    if not ok then error(failure, 0) end
  end
end

--- Runs fn(pair) where it starts and stops services: the lab starts its daemons by itself, fn the host's own script.
function lab.with_services(fn)
  return lab.mended(function()
    local ok, failure = pcall(fn, lab.pair())
    for _, name in ipairs { "a", "b" } do lab[name]:run({ "service", "keepalived", "stop" }, { accept = "any" }) end
    for _, name in ipairs { "a", "b" } do pcall(function() lab.pair()[name]:wait_stopped { timeout = "10s" } end) end
    for _, name in ipairs { "a", "b" } do lab.lab("restart", "keepalived-" .. name) end
    if not ok then error(failure, 0) end
  end)
end

--- The first problem with this code in a status, waited for: adverts need a moment to be missed.
function lab.wait_problem(status_of, code)
  local found
  ops.wait_until(function()
    local seen = {}
    for i, problem in ipairs(status_of().problems) do
      seen[i] = problem.code
      if problem.code == code then found = problem end
    end
    return found ~= nil, seen
  end, { timeout = "60s", every = "100ms", what = "the problem " .. code })
  return found
end

return lab
