-- /etc/hosts of a host gets the names of its site, each once.
local hosts_file = require "ark.lib.deployment.hosts_file"
local t = require "testing"
local test = t.test

local ENTRIES = { { address = "10.0.0.1", name = "h1" }, { address = "10.0.0.2", name = "h2" } }

test("names are added at the end, and then stay", function()
  local text = hosts_file.with("127.0.0.1 localhost", ENTRIES)
  t.equal(text, "127.0.0.1 localhost\n10.0.0.1 h1\n10.0.0.2 h2\n")
  t.equal(hosts_file.with(text, ENTRIES), text)
end)

test("a name at another address is taken from there, and everything else stays", function()
  t.equal(hosts_file.with("# by hand\n127.0.0.1 localhost h1 # own\n127.0.1.1 h1\n\n10.0.0.2\th2.site h2\n", ENTRIES),
    "# by hand\n127.0.0.1 localhost\n\n10.0.0.2\th2.site h2\n10.0.0.1 h1\n")
end)

test("a file that has all names is not touched, also without its last line break", function()
  for _, text in ipairs { "10.0.0.1 h1\n10.0.0.2 h2", "10.0.0.2 x h2 y\n::1 localhost\n10.0.0.1 h1 # first\n" } do
    t.equal(hosts_file.with(text, ENTRIES), text)
  end
end)
