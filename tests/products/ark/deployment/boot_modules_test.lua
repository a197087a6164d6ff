-- The file that names kernel modules for the boot.
local boot_modules = require "ark.lib.deployment.boot_modules"
local t = require "testing"
local test = t.test

test("a module is added beside those of others, and once", function()
  t.equal(boot_modules.with("br_netfilter", "openvswitch"), "br_netfilter\nopenvswitch\n")
  t.equal(boot_modules.with("#openvswitch\n", "openvswitch"), "#openvswitch\nopenvswitch\n")
  t.equal(boot_modules.with("br_netfilter\n openvswitch \n", "openvswitch"), "br_netfilter\n openvswitch \n")
end)
