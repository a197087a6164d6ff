-- Typical mistakes, planted in the runbooks: their own tests must find each, and name its line. For what is left
-- out, that is the line of the change that it should have protected.
local machine = require "local"
local procedures = require "procedures"
local t = require "testing"

-- `at` is a text in the line that the failure must name, if that is not the line of the mistake.
local function plant(name, runbook, right, wrong, at)
  t.test(name, function()
    local folder, line = machine.temp(), nil
    machine.run { "cp", "-r", t.path "../examples/procedures/.", folder }
    machine.edit(folder .. "/" .. runbook .. ".lua", function(text)
      local first, last = assert(text:find(right, 1, true))
      line = select(2, text:sub(1, (assert(text:find(at or right, 1, true)))):gsub("\n", "")) + 1
      return text:sub(1, first - 1) .. wrong .. text:sub(last + 1)
    end)
    local result = procedures.opshost("test", folder .. "/" .. runbook .. "_test.lua")
    assert(result.exit_code == 2 and result.stdout:find(runbook .. ".lua:" .. line .. "%D"), result.stdout)
  end)
end

plant("a missing ctx:fact", "rolling_restart",
  'ctx:fact("workers before", function() return host:read_file(conf):match("workers=(%d+)") end)',
  'host:read_file(conf):match("workers=(%d+)")')
plant("a wrong undo", "mysql_switchover", "undo = function() old:set_read_only(false) end",
  "undo = function() old:set_read_only(true) end")
plant("a restart outside its handler", "deploy_release", 'on:link("/opt/shop/current", directory)',
  'on:link("/opt/shop/current", directory) ctx:step("again", { run = function() service.restart(host, "shop") end })')
plant("an append that is not repeatable", "deploy_release",
  'on:line("/etc/default/shop", "RELEASE=" .. p.release, { match = "^RELEASE=", create = true })',
  'ctx:step("add", { repeatable = true, run = function() host:edit("/etc/default/shop", '
  .. 'function(text) return text .. "RELEASE=" .. p.release .. "\\n" end) end })')
plant("a guard that is always true", "zookeeper_restart", "return may_restart(ctx, p, name) end",
  "return true end", "service.restart(host, p.service)")
plant("a health check that is always true", "deploy_release", '":8080/health") end', '":8080/health") or true end')
plant("a missing undo", "node_maintenance", ", undo = uncordon", "")
plant("a missing wait", "mysql_switchover", "to.db:wait_caught_up(from.db)", "",
  "run = function() new:set_read_only(false) end")
plant("a misspelt name in an undo", "mysql_switchover", "pair[p.old]:start()", "pair[p.old]:strat()")
plant("a stop before the server is out", "rolling_restart",
  'on:file(folder .. "/health", "out", { name = "take out" })', "", '"/webctl", "stop"')
