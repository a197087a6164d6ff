-- opshost run examples/many_hosts.lua web1 web2 db1: prints the system of each host. A failed host is reported.
local ops = require "ops"
local ssh = require "ssh"

if #ops.args == 0 then
  print("usage: opshost run many_hosts.lua HOST...")
  return
end
ops.print(ssh.hosts(ops.args):read { "uname", "-sr" })
