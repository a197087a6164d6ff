-- The source of a procedure, changed to return one of its local functions: for `call_local` of products.ark.drivers.
local machine = require "local"
local testing = require "testing"

return function(file, name)
  local source = machine.read_file(testing.path("../scripts/ark/" .. file))
  return source:match("^(.*\n)return procedure%.define") .. "return " .. name
end
