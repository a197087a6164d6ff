-- Generated writes and commands have the results of `local` and of ssh.
-- opshost: one version
local compared = require "bindings.ssh.lab.compared"
local test = require("testing").test

test("writes", function()
  compared.seed(1)
  compared.writes(40)
end)

test("commands", function()
  compared.seed(1)
  compared.commands(6)
end)
