#!/usr/bin/env bash
# The rollback of a handler whose service the run has started earlier, on the model of a host.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >p.lua <<'END'
local ensure, procedure = require "ops.ensure", require "ops.procedure"
return procedure.define { summary = "Install", uses = { ssh = "change" },
  params = { first = procedure.param.string { doc = "what starts the service" } },
  run = function(ctx, p)
    local host = require("ssh").connect { host = "db1" }
    local on = ensure.on(ctx, host)
    local function restart() require("ops.service").restart(host, "db") end
    local function is_configured() return host:exists("/etc/db.conf") ~= nil end
    if p.first:find("^package") then on:package("db") end
    if p.first == "other package" then on:package("vim") end
    if p.first == "service" then on:service("db.service") end
    if p.first == "handler" then ctx:handler("start", { run = restart }, function() on:file("/etc/db.env", "") end) end
    if p.first ~= "package that fails" then
      local function reload() require("ops.service").reload(host, "db") end
      ctx:step("needs the service", { run = reload, undo = reload })
    end
    ctx:handler("restart", { run = restart, verify = is_configured,
      verify_undo = p.first == "package with verify_undo" and is_configured or nil,
    }, function() on:file("/etc/db.conf", "") end)
  end }
END
cat >p_test.lua <<'END'
local t = require "ops.test"

local function host_for(site, first, state)
  local host, fails = site:host "db1", first == "package that fails"
  host.services.db = state or nil
  host.on_package = function(name, installed)
    host.services[name] = installed and (fails and "failed" or "running") or nil
  end
  host.on_service = function(_, verb)
    if fails and verb ~= "stop" and not host.files["/etc/db.conf"] then host.services.db = "failed" end
  end
  return host
end

for first, state in pairs { package = false, ["package that fails"] = false, service = "stopped", handler = "stopped" } do
  t.test("started by a " .. first, function(site)
    local host = host_for(site, first, state)
    local before = host:snapshot()
    site:run { "p.lua", first = first }
    site:rollback()
    t.equal(host:snapshot(), before)
  end)
end

for first, state in pairs { ["other package"] = "running", service = "running", handler = "running",
  ["package with verify_undo"] = false } do
  t.test("the health check stays: " .. first, function(site)
    host_for(site, first, state)
    site:run { "p.lua", first = first }
    site:rollback { fails = "procedure.goal" }
  end)
end
END
run test p_test.lua
exits 0 "the rollbacks"
holds "all of them" grep -q '^8 passed' "$TMPDIR/stdout"
finish
