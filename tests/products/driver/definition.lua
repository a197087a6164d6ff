-- Defines the procedure that products.driver runs. Each call of a fixture is a command that the test's stub answers.
local machine = require "local"
local procedure = require "ops.procedure"
local wire = require "products.driver.wire"

-- Functions of fixtures with these names are changes: they need a step, pass the guards, and are not sent by a plan.
-- All count as repeatable, so this procedure is not for crash tests.
local CHANGES = { close_gaps = true, connect = true, create = true, delete = true, make_work_folder = true, put = true,
  rename = true, restart = true, run = true, run_unlogged = true, set = true, start = true, start_unit = true,
  start_until = true, stop = true, stop_unit = true, unpause = true, update = true, write_file = true }

local function run(ctx)
  local shared, setup = {}, nil
  local function connect(number, name)
    return function(...)
      local request = wire.pack(...)
      request.number = number
      if request[1] == ctx then request[1] = nil end
      -- A command's stdin may be a secret, which only a binding can read.
      local stdin = type(request[3]) == "table" and request[3].stdin or nil
      local command, options = { name, wire.encode(request, shared) }, { stdin = stdin, repeatable = CHANGES[name] }
      if CHANGES[name] and setup.before_change then setup.before_change(name) end
      local result = (CHANGES[name] and machine.run or machine.read)(command, options)
      if CHANGES[name] and ctx.planning then return end
      local reply = wire.decode(result.stdout, shared, connect)
      if not reply[1] then error(reply[2], 0) end
      return unpack(reply, 2, reply.n)
    end
  end
  setup = wire.decode(machine.read({ "setup" }, { stdin = os.getenv "OPSHOST_STATE" }).stdout, shared, connect)
  for module, fields in pairs(setup.replace or {}) do
    for name, value in pairs(fields) do require(module)[name] = value end
  end
  local module, name = setup.call[1]:match("^(.*)%.(.*)$")
  return (require(module)[name](ctx, unpack(setup.call, 2, table.maxn(setup.call))))
end

return procedure.define {
  summary = "Call a function of a library for a test", command_timeout = "60s",
  uses = { ["local"] = "change", http = "observe", ssh = "change" },
  run = run,
}
