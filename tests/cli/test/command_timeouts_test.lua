-- The default timeout of a command in a step, on the virtual clock.
local procedures = require "procedures"
local t = require "ops.test"

local MINUTE, HOUR = 60, 3600

--- Asserts the whole minutes after which `call` gives up in a step with these options.
local function gives_up(name, options, call, seconds)
  t.test(name, function(site)
    local path = procedures.write(('ctx:step("work", { %s run = function() %s end })'):format(options, call))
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

gives_up("a change gets an hour", "", RUN, HOUR)
gives_up("a step raises the default", 'timeout = "2h",', RUN, 2 * HOUR)
gives_up("also on this machine", 'timeout = "2h",', 'require("local").run { "work" }', 2 * HOUR)
gives_up("a step never lowers it", LONG, RUN, HOUR)
gives_up("the call's own timeout wins", LONG, 'host:run({ "work" }, { timeout = "60s" })', MINUTE)
gives_up("a read gets a minute", "", READ, MINUTE)
gives_up("a step raises that of a read", LONG, READ, 30 * MINUTE)
gives_up("the connection's timeout holds", "", connected 'timeout = "5m"' .. ':run { "work" }', 5 * MINUTE)
gives_up("a step raises the connection's", LONG, connected 'timeout = "5m"' .. ':run { "work" }', 30 * MINUTE)
gives_up("a helper gets an hour", "", restart("host", "nil"), HOUR)
gives_up("a step raises that of a helper", 'timeout = "2h",', restart(connected 'as_user = "root"', "{}"), 2 * HOUR)
gives_up("the helper's own timeout wins", LONG, restart("host", '{ timeout = "60s" }'), MINUTE)

t.test("a mocked plain script waits as long as a real one", function(site)
  local function script(text)
    local path = procedures.write ""
    require("local").write_file(path, text)
    return path
  end
  site:at("ensemble zk1:2181"):allow("watch", "/a", { t.after("100h", { type = "changed" }) })
  local watch = 'for _ in require("zk").connect { hosts = "zk1:2181" }:watch("/a", %s) do end'
  site:run(script(watch:format "{}"))
  site:run(script(watch:format '{ timeout = "5m" }'), { fails = "zk.timeout" })
  site:at("mysql db1"):allow("execute", t.any, t.after("59m", {}))
  local execute = 'require("mysql").connect { host = "db1", user = "app", %s }:execute "ALTER TABLE t FORCE"'
  site:run(script(execute:format ""))
  site:run(script(execute:format 'timeout = "5m"'), { fails = "mysql.timeout" })
  site:run(procedures.write(('ctx:step("alter", { run = function() %s end })'):format(execute:format "")),
    { fails = "mysql.timeout" })
end)
