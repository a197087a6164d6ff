-- The warnings about the order of changes, blocks, commands and variables. "@" marks each position to be reported.
local t = require "testing"

local HEAD = 'local ops, machine, procedure = require "ops", require "local", require "ops.procedure"\n'
  .. 'local host, db = require("ssh").connect { host = "a" }, require("mysql").connect { host = "a" }\n'
  .. 'local service, x, options = require "ops.service", ...\n'
local BLOCK = 'ctx:during("out", { enter = print, leave = print }, function() end)'

local function procedure(body)
  return 'return procedure.define { summary = "x", api = 1, uses = options, run = function(ctx) ' .. body .. " end }"
end
local function step(body, fields, before)
  return procedure(("%s ctx:step('s', { %s run = function() %s end })"):format(before or "", fields or "", body))
end

local REFUSED = {
  step 'host:run { "a" } @host:run { "b" } host:run { "c" }',
  step 'machine.run { "a" } @machine.write_file("f", "")',
  step 'db:execute("CREATE USER ?", { x }) @db:execute("GRANT")',
  step 'service.restart(host, "a") @service.reload(host, "b")',
  step 'host:run({ "a" }, { repeatable = false }) @host:run({ "b" }, { repeatable = true })',
  step('host:run { "a" } @host:run { "b" }', "repeatable = false,"),
  step 'x:run { "a" } @x:execute "b"',
  step 'if x then host:run { "a" } end @host:run { "b" }',
  step 'host:run { "a" } if x then return end if options then @host:run { "b" } end',
  step 'if x then host:run { "a" } else host:run { "b" } @host:run { "c" } end',
  step 'if host:run({ "a" }).stdout == "" then @host:run { "b" } end',
  step 'for _, name in ipairs(x) do @host:run { "rm", name } end',
  step 'pcall(function() host:run { "a" } end) @host:run { "b" }',
  step('sh "a" @sh "b"', "", 'local function sh(line) return host:run { line } end'),
  step('sh "a" @sh "b"', "", 'local sh = function(line) host:run { line } end'),
  step("both()", "undo = both,", 'local function both() host:run { "a" } @host:run { "b" } end'),
  step("", 'undo = function() db:execute "DROP DATABASE a" @require("mysql").restore(db, "a.sql") end,'),
  procedure 'ctx:step("s", function() host:run { "a" } @host:run { "b" } end)',
  procedure 'ctx:handler("h", { repeatable = false, run = function() host:run { "a" } @host:run { "b" } end }, print)',
  procedure 'ctx:during("d", { enter = print, leave = function() host:run { "a" } @host:run { "b" } end }, print)',
}

local ALLOWED = {
  step 'host:write_file("f", "") service.stop(host, "a") host:run { "a" } host:read { "b" }',
  step('host:run { "a" } host:run { "b" }', "repeatable = true,"),
  step('host:run { "a" } host:run { "b" }', "repeatable = x,"),
  step 'host:run({ "a" }, { repeatable = true }) db:execute("b", {}, { repeatable = true }) host:run { "c" }',
  step 'host:run({ "a" }, options) x:run({ "b" }, options) host:run { "c" }',
  step 'if x then host:run { "a" } elseif options then host:run { "b" } else host:run { "c" } end',
  step 'if x then host:run { "a" } end if not x then host:run { "b" } end',
  step 'if x then return host:run { "a" } end host:run { "b" }',
  step 'if x then host:run { "a" } error "no" end host:run { "b" }',
  step 'if x then host:run { "a" } ctx:fail "no" end host:run { "b" }',
  step 'local _ = x and host:run { "a" } or host:run { "b" }',
  step 'for _, name in ipairs(x) do if name == "a" then host:run { name } end end',
  step 'for _, name in ipairs(x) do host:run { name } break end',
  step 'db:transaction(function(tx) tx:execute "a" tx:execute "b" end)',
  step('host:run { "a" }', 'undo = function() host:run { "b" } end,'),
  step('sh "a" sh "b"', "", 'local function sh(line) host:run { line } end sh = print'),
  procedure 'ctx:step("a", function() host:run { "a" } end) ctx:step("b", function() host:run { "b" } end)',
  procedure 'ctx:handler("h", { run = function() host:run { "a" } host:run { "b" } end }, print)',
  'host:run { "a" } host:run { "b" }',
}

local BLOCKS = {
  procedure('@ctx:handler("h", { run = print }, function() ' .. BLOCK .. " end)"),
  procedure('@ctx:handler("h", { run = print }, function() ctx:rolling(x, {}, function() ' .. BLOCK .. " end) end)"),
  procedure("local function drained() " .. BLOCK .. ' end @ctx:handler("h", { run = print }, drained)'),
  procedure("local function drained() " .. BLOCK
    .. ' end @ctx:handler("h", { run = print }, function() drained() end)'),
  procedure('ctx:handler("h", { run = print, impact = "none" }, function() ' .. BLOCK .. " end)"),
  procedure('@ctx:handler("h", { run = print, impact = "a pause" }, function() ' .. BLOCK .. " end)"),
  procedure('ctx:during("out", { enter = print, leave = print },'
    .. ' function() ctx:handler("h", { run = print }, print) end)'),
  procedure(BLOCK .. ' ctx:handler("h", { run = print }, function() end) ' .. BLOCK),
}

local VALUES = {
  step("", 'undo = function() host:run(@"rm " .. x) end,'),
  step('host:run(@line)', "", 'local line = ("rm %s"):format(x)'),
  step 'local line = "rm a" host:run(@line)',
  step 'host:run(@string.format("rm %s", x)) host:run(@table.concat(x, " ")) host:run(@host:read({ "a" }).stdout)',
  step 'x:run(@"rm " .. options) x:run "deploy.lua" x:read "*a"',
  step 'local line = "rm " .. x line = { line } host:run(line)',
  step 'host:run(x .. "a" == "b" and options or x) host:run(ops.shell("rm " .. x), { timeout = x .. "s" })',
  step 'host:run(x:format "a") host:run(x("a" .. x)) host:run(x["a"]:format())',
  step 'host:run @{ "rm -rf " .. x } host:run @{ "rm", x .. "/*" } host:run @{ "ls", "-l", "|", "wc" }',
  step 'host:run { "/opt/my app/a" } host:run { "find", "-name", "*" } host:run { "cut", "-d", "|" }',
  step 'host:run { "rm", @host:read { "mktemp" } }',
  step("", 'undo = @host:run { "a" },'),
  step("", 'undo = function() @on:absent "/a" end,', 'local on = require("ops.ensure").on(ctx, host)'),
  step("", 'verify_undo = function() return @host:run({ "a" }).stdout == "" end,'),
  step("", 'verify = function() @return host:read({ "a" }).stdout end, done = function() return x, "a" .. x end,'),
  step '@ctx:step("inner", print) ctx:wait("w", x)',
  procedure 'ctx:cleanup("c", function() host:run(@"rm " .. x, { repeatable = true }) end)',
  procedure 'ctx:cleanup("c", function() @host:run { "rm", x } end)',
  procedure 'ctx:during("d", { enter = print, leave = function() @ctx:step("s", print) end }, print)',
  procedure 'ctx:during("d", { enter = print, leave = function() host:run(@"rm " .. x) end }, print)',
}

local REBOOTS = {
  step 'host:run @{ "reboot" } x:run @{ "sudo", "systemctl", "reboot" } host:run @{ "/sbin/shutdown", "-r", "now" }',
  step 'host:run(ops.shell @"sleep 2 && reboot &") host:run @{ "sh", "-c", "sync; reboot" }',
  step 'host:read { "last", "reboot" } host:run { "shutdown", "-c" } host:run(ops.shell "echo reboot")',
  'host:run { "reboot" }',
}

local VARIABLES = {
  step("@old = x", "undo = function() print(old) end,", "local old"),
  procedure 'local s = {} ctx:step("s", function() @s.old = x end) print(s.old)',
  procedure 'local s = {} ctx:step("s", function() @s[#s + 1] = x end) return s',
  procedure 'local s = {} ctx:step("s", function() table.insert(@s, x) end) print(#s)',
  procedure 'local s = {} ctx:step("s", function() s.old = x print(s.old) end) print(s.other)',
  procedure 'local old ctx:step("s", function() local old old = x end) print(old)',
  procedure 'local c ctx:step("s", function() c = c or require("ssh").connect { host = "a" } end) print(c)',
  procedure 'local old ctx:group("g", function() old = x end) print(old)',
}

require "support.with_natives"(function(native, case)
  local declarations, findings = native.internal("source/declarations").load(), native.internal("check/findings")

  local function compare(sources, has_api_1)
    for _, marked in ipairs(sources) do
      local source = HEAD .. marked:gsub("@", "")
      assert(loadstring(source))
      local found = findings(source, "x.lua", declarations, nil, has_api_1)
      for _, finding in ipairs(sources ~= VALUES and found or {}) do t.truthy(not finding.is_mistake) end
      for i = #found, 1, -1 do source = source:sub(1, found[i].at - 1) .. "@" .. source:sub(found[i].at) end
      t.equal(source:sub(#HEAD + 1), marked)
    end
  end

  case("a change after an unrepeatable one is reported", function() compare(REFUSED, true) end)
  case("repeatable changes and exclusive branches are not", function() compare(ALLOWED, true) end)
  case("a wrong value or call is reported", function() compare(VALUES, false) end)
  case("a reboot in an own step is reported", function() compare(REBOOTS, false) end)
  case("a variable that a resume loses is reported only with api = 1", function()
    compare(VARIABLES, true)
    compare({ (VARIABLES[1]:gsub("@", "")) }, false)
  end)
  case("a handler around a block is reported", function() compare(BLOCKS, false) end)
end)
