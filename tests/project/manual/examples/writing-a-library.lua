-- The module of docs/guides/writing-a-library.md, which set_key.lua calls.
local t = require "ops.test"

t.test("keys.set sets a key, and a rollback restores it", function(site)
  local host, value = site:host "web1", "off"
  host:on("read", t.like "^etcdctl .* get ", function() return { stdout = "/mode\n" .. value .. "\n" } end)
  host:on("run", t.like "^etcdctl .* put ", function(argv) value = argv[#argv] end)
  site:run "set_key.lua"
  t.equal(value, "on")
  site:rollback()
  t.equal(value, "off")
end)
