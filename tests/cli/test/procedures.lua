-- Writes small procedures into the current folder, and runs test files that are expected to fail.
local machine = require "local"

local procedures = {}

local count = 0
local cwd = machine.read({ "pwd", "-P" }).stdout:match("[^\n]+")

--- Returns the path of a procedure whose `run` has this body, from line 2 on. `host` is web1.
function procedures.write(body)
  count = count + 1
  local path = ("%s/p%d.lua"):format(cwd, count)
  machine.write_file(path, 'local ops = require "ops" return require("ops.procedure").define { summary = "x", '
    .. 'uses = { ssh = "destroy", http = "change", mysql = "change", docker = "destroy", ["local"] = "destroy", '
    .. 'k8s = "destroy" }, '
    .. 'run = function(ctx) local host = require("ssh").connect { host = "web1" }\n' .. body .. "\nend }")
  return path
end

function procedures.opshost(...)
  local program = machine.stat("/proc/self/exe", { follow = false }).target
  return machine.read({ program, ... }, { accept = "any", env = { OPSHOST_STATE = cwd .. "/state" } })
end

--- What a failing test prints about itself. In its body, from line 2 on, P is the procedure.
function procedures.failure(procedure, body, kind, ...)
  machine.write_file("inner_test.lua",
    ('local t, P = require "ops.test", %q t.%s("x", function(site)\n%s\nend)'):format(
    procedures.write(procedure), kind or "test", body))
  local result = procedures.opshost("test", "inner_test.lua", ...)
  assert(result.exit_code == 2, result.stdout .. result.stderr)
  return (result.stdout:match("^[^\n]*(\n.*)\n0 passed"):gsub("\n  ", "\n"):sub(2):gsub("p%d+%.lua", "p.lua"))
end

return procedures
