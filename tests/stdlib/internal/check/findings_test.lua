-- The static check, against a small module. tests/cli/commands/check_test.sh uses the real modules.
local t = require "testing"

local M = "local m = require 'machine'\n"
local GRAMMAR = [===[
#!/usr/bin/env opshost
--[==[ a long comment with ]] and require "nowhere" and nope() ]==]
-- nope()
local machine = require "machine"
local big, hex, imaginary, float = 42ULL, 0xffLL, 12i, .5e-3 + 0x1p+4 + 3. + 1e5
local text = [[ nope() ]] .. [==[ ]] nope() ]==] .. "\"nope()\z
    end" .. 'it\'s \
next'
local list = {1, 2; 3, ["key"] = 4, key = 5, [6] = {}, nested = {deep = function(...) return ... end},}
goto continue
do local unused = -#list ^ 2 % 3 .. "x" end
::continue::
local function recurse(n, ...)
  if n <= 0 then return ... elseif n ~= 1 then return recurse(n - 1, n, ...) else return nil end
end
local object = {field = {}}
function object.field.method(a, b) return a, b end
function object:with_self(x) self.x = x; return self end
object:with_self(1):with_self "two":with_self {3}.x = 4
object.field.method, list[1] = nil, recurse(3)
for i = 10, 1, -1 do if i == 5 then break end end
for key, value in pairs(list) do print(key, value) end
for _, value in ipairs(list) do print(value) end
while not list do local x = 1; x = x + 1 end
repeat local done = true until done
local result = (machine.read {"ls"}).stdout; print(result)
machine.read({"ls", "-l"}, {timeout = "5s", env = {ANY = "thing"}, shape = "lines"})
machine.start_job({"ls"}, function(line) print(line) end):stop {reason = "done", grace = 5}
local ok, err = pcall(error, {code = "x"})
print(ok, err, select("#", ...), big, hex, imaginary, float, text, ("x"):rep(3), #"abc", not nil and true or false)
return object
]===]

local function declare_machine(native)
  local module = native.internal("declare").module("machine", "Programs of this machine")
  module.record("ReadOptions", "How to run it", { { "timeout", "duration", "limit" }, { "cwd", "string", "directory" },
    { "env", "table<string,string>", "variables" }, { "shape", '"lines"|"whole"', "of stdout" } })
  module.record("JobResult", "How it ended",
    { { "exit_code", "integer", "0: success" }, { "stdout", "string", "output" }, { "signal", "string", "its name" } })
  module.record("StopOptions", "How to stop it",
    { { "reason", "string", "why", required = true }, { "grace", "duration", "before SIGKILL" } })
  local job, argv = module.handle("Job", "A program"), { "argv", "string[]", "the program and its arguments" }
  job.method { "stop", doc = "End it", params = { { "options", "StopOptions", "" } } }
  job.method { "delete", doc = "Remove it", params = {} }
  module.fn { "read", doc = "Run it", params = { argv, { "options", "ReadOptions", "" } }, returns = "JobResult" }
  module.fn { "start_job", doc = "Start it", params = { argv, { "on_line", "function?", "" } }, returns = "Job" }
  module.fn { "list", doc = "All jobs", params = {}, returns = "Job[]" }
  local declarations = native.internal("source/declarations").load { "ops" }
  -- Only C++ can declare a stream.
  local list = declarations:fn("machine", "list")
  list.result = { kind = "stream", element = list.result.element }
  return declarations
end

require "support.with_natives"(function(native, case)
  local declarations = declare_machine(native)
  local sandboxed = setmetatable({ unsafe_lua = false }, { __index = native })
  local findings = assert(loadfile(t.path("../stdlib/internal/check/findings.lua")))(sandboxed)

  local function finds(source, expected)
    local lines = ""
    for _, finding in ipairs(findings(source, "x.lua", declarations)) do lines = lines .. finding.line .. "\n" end
    t.equal(lines, expected)
  end
  local function accepts(source) finds(source, "") end
  local function ends_run(source, expected)
    local found = findings(source, "x.lua", declarations)
    t.equal({ #found, found[1].is_mistake and not found[1].may_be_caught }, { 1, expected })
  end

  case("an unknown module is named with the nearest one", function()
    finds('local m = require "machin"', 'x.lua:1:19: unknown module "machin"; did you mean "machine"?\n')
    finds("local m = require('zzz')", 'x.lua:1:19: unknown module "zzz"\n')
    finds("local f = require [[ffi]]", 'x.lua:1:19: there is no "ffi" here; use a binding, or --unsafe-lua\n')
    accepts("local m, s = require 'testing', require 'string'")
  end)

  case("a name that is computed, escaped or shadowed is left alone", function()
    accepts("local m = require('mach' .. 'in')")
    accepts("local m = require('machin\\101')")
    accepts("local function require(n) return n end\nlocal m = require 'nowhere'")
  end)

  case("an unknown function of a module", function()
    finds(M .. "m.raed({'ls'})", 'x.lua:2:3: "machine" has no function "raed"; did you mean "read"?\n')
    finds("local a, m = 1, require 'machine'\nlocal f = m.lst",
      'x.lua:2:13: "machine" has no function "lst"; did you mean "list"?\n')
    finds(M .. "local x = m.nope() + m.nope()",
      'x.lua:2:13: "machine" has no function "nope"\nx.lua:2:24: "machine" has no function "nope"\n')
    finds("require('machine').raed {'ls'}", 'x.lua:1:20: "machine" has no function "raed"; did you mean "read"?\n')
    finds(M .. "local function f() return function() m.nope() end end",
      'x.lua:2:40: "machine" has no function "nope"\n')
  end)

  case("a module's types and values are no functions, and known", function()
    accepts(M .. "local a, b, c = m.Job, require('ops').args, m.ReadOptions")
  end)

  case("another variable of the same name is not the module", function()
    accepts(M .. "local function f(m) return m.nope end")
    accepts(M .. "do local m = {} m.nope() end")
    accepts(M .. "for m = 1, 2 do local x = m.nope end")
    accepts(M .. "for _, m in pairs({}) do m.nope() end")
    accepts("do local m = require 'machine' end\nlocal m = {}\nm.nope()")
    accepts(M .. "local t = {m = 1}\nlocal x = t.m.nope")
    accepts(M .. "repeat local m = {} until m.nope")
  end)

  case("a variable that is assigned again is not followed, wherever that stands", function()
    accepts(M .. "m.nope()\nm = {}")
    accepts(M .. "local function f() m = {} end\nm.nope()")
    accepts(M .. "local read = m.read\nread({'ls'}, {nope = 1})\nread = print")
    accepts(M .. "local j = m.start_job({'ls'})\nj:nope()\nm = 1")
  end)

  case("an unknown field of an option table, with the nearest one", function()
    finds(M .. "m.read({'ls'}, {timout = '5s'})",
      'x.lua:2:17: unknown field "timout" of ReadOptions; did you mean "timeout"?\n')
    finds(M .. "m.read({'ls'}, {['timout'] = '5s', cwd = '/'})",
      'x.lua:2:18: unknown field "timout" of ReadOptions; did you mean "timeout"?\n')
    finds(M .. "local r = m.read\nr({'ls'}, nil or {tmeout = 1})",
      'x.lua:3:19: unknown field "tmeout" of ReadOptions; did you mean "timeout"?\n')
  end)

  case("tables that are not the option table have any field", function()
    accepts(M .. "m.read({'ls', x = 1}, {env = {PATH = '/bin'}})")
    accepts(M .. "m.read({'ls'}, nil and {nope = 1} == 2)")
    accepts(M .. "m.read({'ls'}, #{nope = 1})")
    accepts(M .. "m.read({'ls'}, {nope = 1} + 1)")
    accepts(M .. "m.read({'ls'}, pcall({nope = 1}))")
    accepts(M .. "m.read({'ls'}, ({nope = 1}).x)")
    accepts(M .. "m.read({'ls'}, {[tostring(1)] = 1})")
    accepts(M .. "local options = {nope = 1}\nm.read({'ls'}, options)")
  end)

  case("a handle's methods and their options are followed from the call that gave it", function()
    finds(M .. "local job = m.start_job({'ls'})\njob:stpo()",
      'x.lua:3:5: a Job has no method "stpo"; did you mean "stop"?\n')
    finds(M .. "m.start_job({'ls'}):stop{reason = 'x', grce = 1}",
      'x.lua:2:40: unknown field "grce" of StopOptions; did you mean "grace"?\n')
    finds(M .. "for job in m.list() do job:stpo() end",
      'x.lua:2:28: a Job has no method "stpo"; did you mean "stop"?\n')
    accepts(M .. "local job = m.start_job({'ls'})\njob:close()\njob:delete()")
  end)

  case("a required field that is not there", function()
    finds(M .. "m.start_job({'ls'}):stop{grace = 1}", 'x.lua:2:25: StopOptions needs a field "reason"\n')
    accepts(M .. "local k = 'reason'\nm.start_job({'ls'}):stop{[k] = 'x'}")
  end)

  case("how many arguments a call has", function()
    finds(M .. "m.read({'ls'}, {}, 1)", "x.lua:2:7: machine.read takes at most 2 arguments, got 3\n")
    finds(M .. "m.read()", 'x.lua:2:7: machine.read needs an argument 1, "argv" (the program and its arguments)\n')
    finds(M .. "m.start_job({'ls'}):stop()", 'x.lua:2:21: Job:stop needs an argument 1, "options"\n')
    accepts(M .. "local function f(...) m.read(...) m.read(f()) m.read((f())) end")
  end)

  case("a field that a result has not", function()
    finds(M .. "local r = m.read({'ls'})\nif r.exitcode ~= 0 then end",
      'x.lua:3:6: a JobResult has no field "exitcode"; did you mean "exit_code"?\n')
    finds(M .. "local r = m.read({'ls'})\nif r.columns then end",
      'x.lua:3:6: a JobResult has no field "columns"; it has exit_code, stdout, signal\n')
    accepts(M .. "local r = m.read({'ls'})\nr.stdot = 1\nprint(r.stdot)")
    accepts(M .. "local r = m.read({'ls'})\nr['stdot'] = 1\nprint(r.stdot)")
    accepts(M .. "local r = m.read({'ls'})\nr = {}\nprint(r.stdot)")
    accepts(M .. "local r = m.read({'ls'})\nprint(r.signal, r.stdout:gsub('x', 'y'))")
  end)

  case("what may be caught ends no run", function()
    ends_run(M .. "m.raed({'ls'})", true)
    ends_run(M .. "local function f() m.raed({'ls'}) end", true)
    ends_run(M .. "m.start_job({'ls'}, function() m.raed({'ls'}) end)", true)
    ends_run(M .. "pcall(m.raed, {'ls'})", true)
    ends_run(M .. "pcall(function() m.raed({'ls'}) end)", false)
    ends_run(M .. "local t = {}\nt.raises(function() m.raed({'ls'}) end)", false)
    ends_run("pcall(function() return nope end)", false)
    ends_run("pcall(function() return nope end)\nprint(nope)", true)
  end)

  case("globals nobody declared, once each", function()
    finds("print(hots)\nprint(hots)", 'x.lua:1:7: unknown global "hots"\n')
    finds("local host = 1\nprint(hots)", 'x.lua:2:7: unknown global "hots"; did you mean "host"?\n')
    finds("pirnt(1)", 'x.lua:1:1: unknown global "pirnt"; did you mean "print"?\n')
    finds("count = 1\nprint(count)", 'x.lua:1:1: assigns the undeclared global "count"; write local count\n')
    finds("function helper() end\nhelper()",
      'x.lua:1:10: assigns the undeclared global "helper"; write local function helper\n')
    finds("machine.read({'ls'})",
      'x.lua:1:1: unknown global "machine"; write local machine = require "machine" first\n')
    finds("function nope.f() end", 'x.lua:1:10: unknown global "nope"\n')
  end)

  case("a file that changes its environment by hand has any global", function()
    accepts("_G.x = 1\nprint(x)")
    accepts("setfenv(1, {})\nprint(x)")
  end)

  case("what Lua's libraries have not, where it is called and never asked for", function()
    finds("string.fromat('x')", 'x.lua:1:8: "string" has no function "fromat"; did you mean "format"?\n')
    finds("os.execute('ls')",
      'x.lua:1:4: there is no "os.execute" here; use local.read or local.run, which have a timeout and appear in '
      .. "plans\n")
    accepts("local unpack = table.unpack or unpack\nunpack({})")
    accepts("if table.pack then table.pack(1) end")
    accepts("string.trim = print\nstring.trim(' ')")
    accepts("function string.trim(s) return s end\nstring.trim(' ')")
    accepts("local string = {}\nstring.fromat()")
  end)

  case("position 0 of a list, unless the script gives a table such a field", function()
    finds("local hosts = {'a', 'b'}\nprint(hosts[0])",
      "x.lua:2:13: perhaps a mistake: lists begin at [1], and [0] is nil\n")
    accepts("local hosts = {}\nhosts[1], hosts[0] = 'a', 'b'\nprint(hosts[0])")
    accepts("local names = {[0] = 'off', [1] = 'on'}\nprint(names[0], names[1])")
    accepts("local t = {}\nfor i = 0, 3 do t[i] = i end\nprint(t[0])")
    accepts("local n = 0\nlocal t = {[n] = 1}\nprint(t[0])")
    accepts("local hosts = {'a'}\nprint(hosts[1], hosts['0'], hosts[#hosts - 0])")
  end)

  case("columns count characters, lines count line ends", function()
    finds("local s = 'h\xC3\xA9llo \xE4\xBD\xA0' nope()\r\n\r\n  other()",
      'x.lua:1:21: unknown global "nope"\nx.lua:3:3: unknown global "other"\n')
    finds("\xEF\xBB\xBF"
      .. "nope()",
      'x.lua:1:1: unknown global "nope"\n')
  end)

  case("all of Lua's grammar is read", function()
    accepts(GRAMMAR)
    finds(GRAMMAR:gsub("return object", "return nope"), 'x.lua:31:8: unknown global "nope"\n')
  end)

  case("an empty key hides no finding", function()
    finds(M .. "local t = { [''] = 1 }\nm.nope(t)", 'x.lua:3:3: "machine" has no function "nope"\n')
  end)

  case("a file with a syntax error gets no findings", function()
    for _, source in ipairs { "nope(", "nope() end", "local = 1", "nope() --[[", "x = 'abc\n'", "nope() $", "f() = 1",
      "if nope then", "a.b", "nope() ]==]", "'unclosed", "[[unclosed", "return 1 nope()" } do
      accepts(source)
    end
  end)

  case("deep nesting ends the reading, and long chains need no stack", function()
    accepts("x = " .. ("("):rep(100000))
    accepts(("do "):rep(100000))
    accepts(("f{"):rep(100000))
    accepts("local t = {} t" .. (".a()"):rep(50000))
  end)

  case("the findings of any text are inside it", function()
    math.randomseed(1)
    local count = 0
    for _ = 1, 1000 do
      local at, from = math.random(#GRAMMAR), math.random(#GRAMMAR)
      local inserted = math.random(2) == 1 and string.char(math.random(0, 255))
        or GRAMMAR:sub(from, from + math.random(0, 12))
      local source = GRAMMAR:sub(1, at) .. inserted .. GRAMMAR:sub(at + math.random(3))
      for _, finding in ipairs(findings(source, "x.lua", declarations)) do
        local line = finding.line:match("^x%.lua:(%d+):[1-9]%d*: %S")
        t.truthy(finding.at <= #source)
        t.equal(tonumber(line), 1 + select(2, source:sub(1, finding.at):gsub("\n", "")))
        count = count + 1
      end
    end
    t.truthy(count > 50)
  end)
end)
