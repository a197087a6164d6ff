-- For tests of stdlib/internal that need the real natives. Call it with a function(native, case) that has the cases.
-- Scripts cannot reach the natives, so the test file runs again with --unsafe-lua, where the debug library can.
local t = require "testing"

local function natives()
  for i = 1, math.huge do
    local name, value = assert(rawget(debug, "getupvalue")(require, i))
    if name == "native" then return value end
  end
end

return function(cases)
  local file, mode = unpack(require("ops").args)
  if mode == "with natives" then
    return cases(natives(), function(name, body)
      print(name)
      body()
    end)
  end
  t.test("all cases", function()
    assert(mode == nil, "give `opshost test` only this file")
    local machine = require "local"
    local program = machine.read(require("ops").shell "readlink /proc/$PPID/exe").stdout:gsub("\n", "")
    local result = machine.run({ program, "run", "--unsafe-lua", "--scripts", t.path(""), file, file, "with natives" },
      { accept = { 0, 1, 2 }, timeout = "4m" })
    assert(result.exit_code == 0 and result.stdout ~= "", result.stdout .. result.stderr)
  end)
end
