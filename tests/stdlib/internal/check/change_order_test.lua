-- The warnings about clean-ups, blocks, commands and variables. "@" marks each position to be reported.
local t = require "testing"

local HEAD = 'local ops, machine, procedure = require "ops", require "local", require "ops.procedure"\n'
  .. 'local host, db = require("ssh").connect { host = "a" }, require("mysql").connect { host = "a" }\n'
  .. 'local service, x, options = require "ops.service", ...\n'
local BLOCK = 'ctx:during("out", { enter = print, leave = print }, function() end)'

local function procedure(body)
  return 'return procedure.define { summary = "x", uses = options, run = function(ctx) ' .. body .. " end }"
end
local function step(body, fields, before)
  return procedure(("%s ctx:step('s', { %s run = function() %s end })"):format(before or "", fields or "", body))
end

local function cleanup(body, before)
  return procedure(("%s ctx:cleanup('c', function() %s end)"):format(before or "", body))
end

local CLEANUPS = {
  cleanup 'host:write_file("f", "") service.stop(host, "a") host:read { "a" } @host:run { "b" } host:run { "c" }',
  cleanup 'if x then @db:execute "GRANT" end',
  cleanup 'host:run({ "a" }, { repeatable = true }) @host:run({ "b" }, { repeatable = false })',
  cleanup 'host:run({ "a" }, options) x:run({ "b" }, options) @x:run { "c" }',
  cleanup 'pcall(function() @service.restart(host, "a") end)',
  cleanup('@sh "a"', 'local function sh(line) return host:run { line } end'),
  cleanup('@sh "a"', 'local sh = function(line) host:run { line } end'),
  cleanup('sh "a"', 'local function sh(line) host:run { line } end sh = print'),
  procedure 'ctx:cleanup("c", print) ctx:step("s", function() host:run { "a" } host:run { "b" } end)',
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

local function with_undo(before, write, read) return step(write, ("undo = function() %s end,"):format(read), before) end

local VARIABLES = {
  with_undo("local old", "@old = x", "print(old)"),
  with_undo("local s = {}", "@s.old = x", "print(s.old)"),
  with_undo("local s = {}", "@s[#s + 1] = x", "return s"),
  with_undo("local s = {}", "table.insert(@s, x)", "print(#s)"),
  with_undo("local s = {}", "s.old = x print(s.old)", "print(s.other)"),
  with_undo("local old", "local old old = x", "print(old)"),
  with_undo("local c", 'c = c or require("ssh").connect { host = "a" }', "print(c)"),
  procedure 'local old ctx:step("s", function() old = x end) print(old)',
}

require "support.with_natives"(function(native, case)
  local declarations, findings = native.internal("source/declarations").load(), native.internal("check/findings")

  local function compare(sources, has_private_variables)
    for _, marked in ipairs(sources) do
      local source = HEAD .. marked:gsub("@", "")
      assert(loadstring(source))
      local found = findings(source, "x.lua", declarations, nil, has_private_variables)
      for _, finding in ipairs(sources ~= VALUES and found or {}) do t.truthy(not finding.is_mistake) end
      for i = #found, 1, -1 do source = source:sub(1, found[i].at - 1) .. "@" .. source:sub(found[i].at) end
      t.equal(source:sub(#HEAD + 1), marked)
    end
  end

  case("an unrepeatable change in a clean-up is reported", function() compare(CLEANUPS, false) end)
  case("a wrong value or call is reported", function() compare(VALUES, false) end)
  case("a reboot in an own step is reported", function() compare(REBOOTS, false) end)
  case("a variable that a colleague's undo would lack is reported only if variables are private", function()
    compare(VARIABLES, true)
    compare({ (VARIABLES[1]:gsub("@", "")) }, false)
  end)
  case("a handler around a block is reported", function() compare(BLOCKS, false) end)
end)
