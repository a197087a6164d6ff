-- The warning about a time or random value outside a fact. In a source, "@" marks each call that must be reported.
local t = require "testing"

local MODULES = 'local ops, machine, procedure = require "ops", require "local", require "ops.procedure"\n'
local SAVE = ' ctx:step("save", { run = function() machine.write_file(name, "") end }) '

local function procedure(body, top)
  return (top or "") .. ' return procedure.define { summary = "x", uses = { ["local"] = "change" },\n'
    .. "run = function(ctx) " .. body .. " end }"
end

local REPORTED = {
  procedure('local name = @os.date("%F")' .. SAVE),
  procedure(SAVE, 'local name = "a" .. @os.time()'),
  procedure('local n = @math.random(9) local name = ("%d-%d"):format(n, math.floor(@ops.now()))' .. SAVE),
  procedure("local name if ctx.planning then name = 'a' else name = tostring(@os.clock()) end" .. SAVE),
  procedure("local name = stamp()" .. SAVE, 'local function stamp() return @os.date("%F") end'),
  procedure('local date = os.date local name = @date "%F"' .. SAVE),
  procedure('local name = os.date("%F", @os.time() - 86400)' .. SAVE),
  procedure('local name = @os.date("*t").year' .. SAVE),
  procedure('local c = { file = @os.date(), began = os.time() } local name = c.file' .. SAVE),
  procedure('local c = {} c.began, c.file = os.time(), @os.date() local name = c.file' .. SAVE),
  procedure('local name = ({ "a", "b" })[@math.random(2)]' .. SAVE),
  procedure('ctx:rolling({ "a" }, {}, function(host) local name = host .. @os.time()' .. SAVE .. "end)"),
  procedure('ctx:handler("h", { run = print }, function() local name = @os.date()' .. SAVE .. "end)"),
  procedure('ctx:during("d", { enter = print, leave = print }, function() local name = @os.date()' .. SAVE .. "end)"),
  procedure('local name = @os.date() ctx:step("s", function() machine.write_file(name, "") end)'),
  procedure('local name = @os.date() ctx:during("d", { leave = print,'
    .. ' enter = function() machine.write_file(name, "") end }, print)'),
  procedure('ops.deadline("1m", function() local name = @os.date()' .. SAVE .. "end)"),
  procedure('ctx:step("at " .. @os.time(), { run = print })'),
  procedure('require("ops.ensure").on(ctx, machine):directory("/srv/" .. @os.date "%F")'),
  procedure('local name = "a" if @os.date "%a" == "Sun" then' .. SAVE .. "end"),
  procedure('local name = @os.date() ctx:step("s", { run = function() save(name) end })',
    'local function save(name) machine.write_file(name, "") end'),
  procedure("local name = @os.date()" .. (" name = name .. name"):rep(100) .. SAVE),
  'return function(ctx, host) local n = @os.date() ctx:step("s", { run = function() host:run { "cp", n } end }) end',
}

local HARMLESS = {
  procedure('local day ctx:step("s", function() day = os.date() end) local name = day:lower()' .. SAVE),
  'machine.write_file(os.date "%F", tostring(math.random()))',
  procedure('local name = ctx:fact("name", function() return os.date "%F" end)' .. SAVE),
  procedure('local now = os.date() local name = ctx:fact("name", function() return now end)' .. SAVE),
  procedure('local name = ctx:fact("name", stamp)' .. SAVE, "local function stamp() return os.date() end"),
  procedure('local name = os.date("%F", ctx:fact("now", os.time)) .. os.time { year = 2030 }' .. SAVE),
  procedure('local name = ctx:step("s", { run = function() return os.date() end }).value' .. SAVE),
  procedure('ctx:step("s", { run = function() local a = ops.now() machine.write_file("t", ops.now() - a) end })'),
  procedure('ctx:step("s", { run = function() machine.write_file(stamp(), "") end })',
    "local function stamp() return os.date() end"),
  procedure('local began, name = ops.now(), "a"' .. SAVE .. 'ctx:log("took " .. ops.now() - began) return began'),
  procedure('local a = os.time() ctx:step("s", { run = function() print(os.time() - a) end, title = os.date() })'),
  procedure('local due = os.time() + 9 ctx:step("s", { run = print, timeout = due - os.time() })'),
  procedure('local name = "a" ops.sleep(math.random())' .. SAVE),
  procedure('local name = "a" if os.date "%H" > "06" then ctx:refuse "too late" end' .. SAVE),
  procedure('ctx:guard("night", function() return os.date "%H" < "06" end, function() local name = "a"' .. SAVE
    .. "end)"),
  procedure('ctx:step("s", function() machine.write_file("t", os.date()) end)'),
  procedure('ctx:during("d", { enter = function() machine.write_file("t", os.date()) end, leave = print }, print)'),
  procedure('ctx:cleanup("c", function() machine.write_file("ended", os.date()) end)'),
  procedure('local name = "a" note(ctx, os.date())' .. SAVE, "local function note(ctx, text) ctx:log(text) end"),
  procedure('local name = "a" print(machine.read { "logs", "--since", os.date "%F" }.stdout)' .. SAVE),
  procedure("local os = { date = tostring } local name = os.date(1)" .. SAVE),
}

require "support.with_natives"(function(native, case)
  local declarations, findings = native.internal("source/declarations").load(), native.internal("check/findings")

  local function compare(sources)
    for _, marked in ipairs(sources) do
      local source = MODULES .. marked:gsub("@", "")
      assert(loadstring(source))
      local found = findings(source, "x.lua", declarations)
      for i = #found, 1, -1 do source = source:sub(1, found[i].at - 1) .. "@" .. source:sub(found[i].at) end
      t.equal(source:sub(#MODULES + 1), marked)
    end
  end

  case("a value that reaches a step is reported where it is read", function() compare(REPORTED) end)
  case("other uses are not reported", function() compare(HARMLESS) end)

  case("the warning stops no run", function()
    local source = MODULES .. procedure('local name = os.date("%F")' .. SAVE)
    local finding = findings(source, "x.lua", declarations)[1]
    t.equal({ finding.is_mistake, finding.line }, { false, "x.lua:3:34: perhaps a mistake: os.date is called outside a "
      .. "fact, so the steps may get a different value in a resume or rollback; use ctx:fact(NAME, function() return "
      .. "os.date(...) end)" })
    t.equal(native.internal("check/before_run")(source, "x.lua"), nil)
  end)
end)
