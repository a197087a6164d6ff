-- The functions whose first argument may also be a string that names hosts, with that form for help. Wrappers in Lua
-- resolve the string (inventory/connect_options.lua), so the declarations do not have it.
return {
  ["docker.cluster"] = 'a selection of the inventory: docker.cluster "@web"',
  ["docker.connect"] = 'the name of a host: docker.connect "db2". Without `docker_endpoint` in the inventory, opshost '
    .. "uses the host's socket through ssh. So does the endpoint ssh://[USER@]HOST[:PORT][/SOCKET]",
  ["k8s.connect"] = 'the name of a host of the inventory, or else of a context: k8s.connect "north"',
  ["mysql.connect"] = 'the name of a host: mysql.connect "db2", or "USER@HOST:PORT"',
  ["ssh.connect"] = 'the name of a host: ssh.connect "db2", or "USER@HOST:PORT", also in the option `host`',
  ["ssh.host_keys"] = 'the name of a host: ssh.host_keys "db2", or "HOST:PORT"',
  ["ssh.hosts"] = 'names or a selection in one string: ssh.hosts "@web,!web3", or "ops@web1:2222,web2"',
  ["keepalived.cluster"] = 'the names of the hosts: keepalived.cluster "@web", or "web1,web2"',
  ["mysql.topology"] = 'the names of the servers: mysql.topology "@mysql", or "db1,db2"',
  ["zk.connect"] = 'the names of the servers: zk.connect "@zk", or "zk1,zk2,zk3"',
}
