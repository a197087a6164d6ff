-- ctx:secret and manual tasks in tests of procedures, and in recordings.
local machine = require "local"
local procedures = require "procedures"
local t = require "ops.test"

local stores = procedures.write [[local password = ctx:secret("password")
  local on = require("ops.ensure").on(ctx, host)
  on:file("/etc/one", password)
  ctx:manual("console", { text = "Enter it.", undo = "Remove it." })
  on:file("/etc/two", password)]]

t.crash_test("a resume has the value of its run", function(site)
  local host = site:host "web1"
  site:run(stores, { answers = { console = "done" } })
  site:resume()
  t.equal(#host.files["/etc/one"], 32)
  t.equal(host.files["/etc/two"], host.files["/etc/one"])
end)

t.test("a rollback asks for the undo of a task", function(site)
  local host = site:host "web1"
  site:run(stores, { answers = { console = "done" } })
  site:rollback { fails = "answer.needed" }
  t.truthy(host.files["/etc/one"] and not host.files["/etc/two"])
  t.equal(site:rollback({ answers = { ["undo: console"] = "done" } }).state, "rolled_back")
end)

t.test("a resume asks about a variable that has changed", function(site)
  site:host "web1"
  site:run(procedures.write [[local password = ops.secret.env "PW"
    ctx:step("one", { run = function() host:write_file("/etc/one", password) end })
    ctx:manual("console", { text = "Enter it." })
    ctx:step("two", { run = function() host:write_file("/etc/two", password) end })]],
    { env = { PW = "first-value" }, fails = "answer.needed" })
  site:resume { env = { PW = "second-value" }, answers = { console = "done" }, fails = "answer.needed" }
  site:resume { env = { PW = "first-value" } }
end)

local here = machine.read({ "pwd", "-P" }).stdout:match("[^\n]+")
local local_file = procedures.write(([[local password = ctx:secret("password")
  ctx:manual("console", { text = "Enter it." })
  require("ops.ensure").on(ctx, require "local"):setting(%q, "client.password", password)]]):format(here .. "/app.cnf"))
machine.write_file("app.cnf", "[client]\nuser = app\n", { mode = "0600" })
local recorded = procedures.opshost("run", "--record", "app.rec", "--answer", "console=done", local_file)

t.test("a recording is replayed without the value", function(site)
  t.equal(recorded.exit_code, 0)
  site:replay(here .. "/app.rec")
  site:run(local_file)
  t.equal(site:differences(), {})
end)
