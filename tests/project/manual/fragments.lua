-- Runs the fragments of writing-procedures.md and testing.md: guides_test.sh puts them into writing.lua and stubs.lua.
local t = require "ops.test"

t.test("the steps of writing-procedures.md, and their rollback", function(site)
  local host, z, mode = site:host "db1", site:at "ensemble zk1:2181", "open"
  host.files = { ["/etc/mysql/my.cnf"] = "[mysqld]\n", ["/etc/sudoers.d/README"] = "" }
  host.services.shop = "running"
  host:on("read", t.like "^visudo %-cf ", {})
  site:at("http"):on("get", t.like "/health$", { status = 200 })
  z:on("get", "/shop/mode", function() return { data = mode } end)
  z:on("set", "/shop/mode", function(_, value) mode = value return {} end)
  host:on("run", { "notesctl", "restart" }, function() host.files["/run/notes.pid"] = "7" return {} end)
  host:on("run", { "notesctl", "stop" }, function() host.files["/run/notes.pid"] = nil return {} end)
  site:run "writing.lua"
  t.equal({ mode, host.restarts.shop, host.files["/etc/shop.conf"], host.attributes["/etc/sudoers.d/dba"].mode },
    { "maintenance", 1, "port 8080\n", "0440" })
  site:rollback()
  t.equal({ mode, host.restarts.shop, host.files["/etc/mysql/my.cnf"] }, { "open", 2, "[mysqld]\n" })
end)

t.test("the stubs of testing.md", function(site)
  require "stubs"(site)
  t.equal(site:run("stubbed.lua", { fails = "wait.timeout" }).output:match("[^\n]*"), "3\t200\t2\tstopped")
end)
