-- opshost plan reads.lua: calls every function of keepalived that is declared as reading, and prints its name.
local call = require "support.call_reads"
local keepalived = require "keepalived"
local lab = require "bindings.keepalived.lab.support"

local text = lab.a:read_file "/etc/keepalived/keepalived.conf"
local PRIORITY = { "vrrp_instance VI_1", "priority" }
local made = call("keepalived", keepalived, { { "from_conf", text }, { "edit_conf", text }, { "node", lab.a },
  { "cluster", { a = lab.a, b = lab.b } } })
call("ConfText", made.edit_conf, { { "get", PRIORITY }, { "set", PRIORITY, 99 }, { "text" }, { "masked" },
  { "delete", PRIORITY } })
call("Cluster", made.cluster, { { "wait_held_by", "a", { steady = 0 } }, { "find_holder" }, { "status" } })
call("Node", made.node, { { "holds", lab.address }, { "status" }, { "counters" }, { "wait_primary" },
  { "wait_scripts_passing" }, { "test_conf" }, { "test_conf", made.edit_conf:text() }, { "conf" } })
call("Node", made.cluster.b, { { "wait_backup" } })
local _, failure = pcall(made.node.wait_stopped, made.node, { timeout = "200ms" })
assert(failure.code:find("timeout"), failure)
print("Node:wait_stopped")
