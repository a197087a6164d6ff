-- Measures how long a script waits for a real server that stays silent. Another opshost opens the stream in real time,
-- and then switches to the virtual clock of `opshost test`, which jumps to the next timer.
local machine = require "local"
local ops = require "ops"

local silence = {}

local SCRIPT = [[
local ops = require "ops"
local function natives()
  for i = 1, math.huge do
    local name, value = assert(debug.getupvalue(require, i))
    if name == "native" then return value end
  end
end
local function measure()
  local wait, native = (function() %s end)(), natives()
  native.add_test_natives()
  native.use_virtual_clock(os.time())
  local began = native.now()
  local _, failure = pcall(ops.deadline, %q, wait)
  print(("%%s after %%d min"):format(failure and failure.code, math.floor((native.now() - began + 1) / 60)))
end
%s
]]

local PROCEDURE = [[
return require("ops.procedure").define { summary = "Wait", uses = { %s = "change" }, run = function(ctx)
  ctx:step("wait", { run = measure, repeatable = true })
end }]]

--- Returns "CODE after N min". `code` returns the function that waits. `options`: `limit`, a deadline around it, by
--- default 20m; `uses`, the module of a procedure that runs it in place of a plain script.
function silence.outcome(code, options)
  options = options or {}
  local file = machine.temp() .. "/silence.lua"
  machine.write_file(file, SCRIPT:format(code, options.limit or "20m",
    options.uses and PROCEDURE:format(options.uses) or "measure()"))
  local program = machine.read(ops.shell "readlink /proc/$PPID/exe").stdout:gsub("\n", "")
  return machine.run({ program, "run", "--unsafe-lua", "--unchecked", file }).stdout:match "[^\n]*"
end

--- What `outcome` returns if nothing but its deadline has ended the wait.
silence.ENDLESS = "deadline.exceeded after 20 min"

return silence
