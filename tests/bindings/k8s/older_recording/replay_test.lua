local t = require "ops.test"

t.test("a recording of apply that lacks the server's version has no differences", function(site)
  site:replay "service.rec"
  t.equal(site:plan("service.lua").exit_code, 10)
  t.equal(site:differences(), {})
end)
