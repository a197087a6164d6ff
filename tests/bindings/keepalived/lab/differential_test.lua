-- Generated configurations: the verdict of test_conf against what the daemon does.
local differential = require "bindings.keepalived.lab.differential"
local t = require "testing"

t.test("test_conf and the daemon agree", function()
  differential.run({ {}, { "same_vrid_and_interface" }, { "no_interface" }, { "loopback" }, { "strict_unicast" },
    { "same_vrid_other_peers" }, { "include_by_folder" }, { "include_with_braces" } }, 6, 1)
end)
