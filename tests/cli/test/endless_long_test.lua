local t = require "ops.test"

t.test("a procedure that never ends fails its test", function()
  t.equal(require("procedures").failure("while true do ops.sleep(0.001) end", "site:run(P)"),
    "the procedure has made no call for 10 real seconds after p.lua:1; look for an infinite loop")
end)
