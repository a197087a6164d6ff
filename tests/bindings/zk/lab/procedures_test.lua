-- opshost: one version
-- Random procedures with real locks. Each undo checks that the locks around its step are held.
local search = require "stdlib.property.search"
local t = require "testing"

search.zk = assert(os.getenv "LAB_ZK_CONNECT")

t.test("60 random procedures with locks", function() search.test(5001, 60) end)
