-- The default timeout of a command in a step, on the virtual clock.
local machine = require "local"
local procedures = require "procedures"
local t = require "ops.test"

local MINUTE, HOUR = 60, 3600

--- Asserts the whole minutes after which `call` gives up in a step with these options.
local function gives_up(name, api, options, call, seconds)
  t.test(name, function(site)
    local path = procedures.write(('ctx:step("work", { %s run = function() %s end })'):format(options, call))
    machine.edit(path, function(text) return (text:gsub("api = 1", "api = " .. api)) end)
    local began
    local function slow()
      began = site:now()
      return t.after("100h", {})
    end
    for _, at in ipairs { site:at "host web1", site:at "local" } do
      at:allow("run", slow)
      at:allow("read", { "work" }, slow)
    end
    site:at("host web1"):allow("read", t.like "run/systemd", { stdout = "systemd\n" })
    site:at("host web1"):allow("read", t.like "systemctl.*show", { stdout = "LoadState=loaded\nActiveState=active\n" })
    site:at("host web1"):allow("read", t.like "journalctl", {})
    site:run(path, { fails = call:find '"local"' and "local.timeout" or "ssh.timeout" })
    t.equal(math.floor((site:now() - began + 1) / MINUTE) * MINUTE, seconds)
  end)
end

local RUN, READ, LONG = 'host:run { "work" }', 'host:read { "work" }', 'timeout = "30m",'
local function connected(options) return 'require("ssh").connect { host = "web1", ' .. options .. " }" end
local function restart(host, options)
  return ('require("ops.service").restart(%s, "shop", %s)'):format(host, options)
end

gives_up("api 1 keeps a minute", 1, "", RUN, MINUTE)
gives_up("a step raises the default", 1, LONG, RUN, 30 * MINUTE)
gives_up("also of reads", 1, LONG, READ, 30 * MINUTE)
gives_up("also on this machine", 1, LONG, 'require("local").run { "work" }', 30 * MINUTE)
gives_up("a step never lowers it", 1, 'timeout = "5s",', RUN, MINUTE)
gives_up("the call's own timeout wins", 2, LONG, 'host:run({ "work" }, { timeout = "60s" })', MINUTE)
gives_up("api 2 gives a change an hour", 2, "", RUN, HOUR)
gives_up("which a step does not lower", 2, LONG, RUN, HOUR)
gives_up("api 2 keeps a minute for reads", 2, "", READ, MINUTE)
gives_up("api 2 keeps the connection's timeout", 2, "", connected 'timeout = "5m"' .. ':run { "work" }', 5 * MINUTE)
gives_up("a step raises the connection's", 2, LONG, connected 'timeout = "5m"' .. ':run { "work" }', 30 * MINUTE)
gives_up("a step raises the default of a helper", 1, LONG, restart(connected 'as_user = "root"', "{}"), 30 * MINUTE)
gives_up("so does api 2", 2, "", restart("host", "nil"), HOUR)
gives_up("the helper's own timeout wins", 2, LONG, restart("host", '{ timeout = "60s" }'), MINUTE)
