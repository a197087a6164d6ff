-- Many generated writes and commands have the results of `local` and of ssh. SEED=N gives other inputs.
-- opshost: one version
local compared = require "bindings.ssh.lab.compared"
local test = require("testing").test

test("writes", function()
  compared.seed(2)
  for _ = 1, 5 do compared.writes(150) end
end)

test("commands", function()
  compared.seed(2)
  for _ = 1, 6 do compared.commands(15) end
end)
