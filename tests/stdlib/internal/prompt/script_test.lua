-- A session of the prompt as a script.
local t = require "testing"

require "support.with_natives"(function(native, case)
  local function script(variables, lines)
    return native.internal("prompt/script")(lines, variables, { "docker", "local", "ops" })
  end

  case("variables are declared where they are first set, modules are required", function()
    t.equal(script({ engine = true, names = true, list = true, total = true }, {
      { text = "local engine = docker.connect()" },
      { text = "function names() return list end" },
      { text = "list = engine:containers()" },
      { text = "for _, one in ipairs(list) do total = (total or 0) + 1 end" },
      { text = 'local.read{"uptime"}.stdout', values = 1 },
      { text = "engin:containers()", failed = true },
    }), [[
local docker = require "docker"
local ops = require "ops"

local engine = docker.connect()
local list, names
function names() return list end
list = engine:containers()
local total
for _, one in ipairs(list) do total = (total or 0) + 1 end
ops.print((require("local").read{"uptime"}.stdout))
-- failed:
--   engin:containers()
]])
  end)

  case("the last value is kept if a later line uses it", function()
    t.equal(script({}, { { text = "f()  -- why", values = 1 }, { text = "_.name, 2", values = 2 },
      { text = "return 5", values = 1 } }), [[
local ops = require "ops"
local _  -- the last value that was shown

_ = f()  -- why

ops.print(_)
print(_.name, 2)
_ = 5
ops.print(_)
]])
  end)

  case("a secret is asked for instead of being written", function()
    t.equal(script({ db = true, x = true }, { { text = 'db = mysql.connect{host = "db1", password = "hunter-two"}' },
      { text = "x = 1 -- password='hunter-two'" } }), [[
local db = mysql.connect{host = "db1", password = require("ops").secret.input("password")}
-- left out, because it has a secret:
--   x = 1 -- password='***'
]])
  end)

  case("a secret in a string is found after a quoted one", function()
    t.equal(native.redact_lua('f({ password = "one-1" }, "TOKEN=two-2 run")'),
      'f({ password = "***" }, "TOKEN=*** run")')
  end)

  case("a habit of another tool gets its own method, and no similar name", function()
    require "docker"
    local say, said = native.say, nil
    function native.say(text) said = text end
    native.internal("prompt/hints")("c:top()", { code = "usage.unknown_method", is_mistyped = true,
      message = 'repl:1: Container has no method "top"; did you mean "stop"?' }, {})
    native.say = say
    t.equal(said, 'Container has no method "top". Use :stats; Tab after the colon lists all\n')
  end)

  case("the script stops at a change that is left out", function()
    t.equal(script({}, { { text = "db:execute(copy) -- password='hunter-two'" } }), [[
-- left out, because it has a secret:
--   db:execute(copy) -- password='***'
error("the change above was not saved; replace this line with that change, or delete this line")
]])
  end)

  case("shell commands become calls, and comments if they failed", function()
    t.equal(script({}, { { text = 'df -h | grep "/$"', is_shell = true },
      { text = "false", is_shell = true, failed = true } }), [[
io.write(require("local").run(require("ops").shell("df -h | grep \"/$\"")).stdout)
-- failed:
--   !false
]])
  end)
end)
