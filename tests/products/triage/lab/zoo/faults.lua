-- The catalogue of the area zookeeper, on three hosts.
local tools = require "products.triage.lab.tools"
local by_shell, with_client = tools.by_shell, tools.with_client

local function on(id, line)
  return ([[ssh -F none -i "$LAB_ZOO_SSH_KEY" -o UserKnownHostsFile="$LAB_ZOO_KNOWN_HOSTS" "root@$LAB_ZOO%d" '%s']])
    :format(id, line)
end
local function kazoo(id, code)
  return ([[/usr/bin/python3 -c '
import sys, time
from kazoo.client import KazooClient
def connect():
    client = KazooClient(sys.argv[1], timeout=4)
    client.start()
    return client
%s
time.sleep(600)' "$LAB_ZOO%d"]]):format(code, id)
end
-- The init script returns before the port is open. The next fault must find a member that serves.
local SERVES = [[; until (exec 3<>"/dev/tcp/$LAB_ZOO1/2181" && echo srvr >&3 && grep -q Mode <&3); do sleep 0.5; done]]
local CUT = "for end in dports sports; do iptables -A OUTPUT -p tcp -m multiport --$end 2888,3888 -j DROP; done"
local CONF = "/etc/zookeeper/conf/zoo.cfg"

local faults = {
  with_client(kazoo(2, "clients = [connect() for _ in range(16)]"), { name = "a client leaks connections",
    source = "kafka-monitor: Zookeeper connections are increasing", host = "zoo2", check = "zookeeper.connections",
    says = "has 1%d connections to ZooKeeper, and maxClientCnxns is 30" }),
  with_client(kazoo(3, 'z = connect()\nfor i in range(300): z.exists(f"/missing{i}", watch=print)'), {
    name = "a client leaks watches on missing nodes", host = "zoo3", check = "zookeeper.watches", says = "300 watches",
    source = "ClickHouse: Fix potential memory leak caused by zookeeper exist calling" }),
  by_shell(on(1, "service zookeeper stop"), on(1, "service zookeeper start") .. SERVES, { name = "a member is down",
    host = "zoo1", check = "zookeeper.status", says = "^ZooKeeper is down", uses = { "zoo1" } }),
  by_shell(on(1, "kill -STOP $(cat /run/zookeeper.pid)"), on(1, "kill -CONT $(cat /run/zookeeper.pid)"), {
    name = "a member is frozen", host = "zoo1", check = "zookeeper.status", says = "does not answer",
      uses = { "zoo1" } }),
  by_shell(on(1, CUT),
    on(1, "iptables -F OUTPUT"), { name = "a firewall cuts a member off", host = "zoo1", check = "zookeeper.status",
    says = "cannot connect to its peers\nzoo2 at .*888: no answer", uses = { "zoo1" } }),
  by_shell(on(1, "echo snapCount=500 >>" .. CONF), on(1, "sed -i /^snapCount/d " .. CONF), {
    name = "a setting differs between members", host = "zookeeper", check = "zookeeper.status",
    says = "snapCount differs", uses = { "zoo1" } }),
}

-- No other fault can be seen at the same time.
local outage = by_shell(on(1, CUT) .. ";" .. on(2, CUT),
  on(1, "iptables -F OUTPUT") .. ";" .. on(2, "iptables -F OUTPUT") .. SERVES,
  { name = "a firewall separates all members", host = "zoo3", check = "zookeeper.status",
    says = "cannot connect to its peers\nzoo1 at .*888: no answer.*\nzoo2 at ", also = { "zookeeper.status$" } })

local function site()
  for id = 1, 3 do
    tools.sh(on(id, "zookeeper-install maxClientCnxns=30 && service zookeeper start") .. ' <"$LAB_ZOO_OLD_ARCHIVE"')
  end
  return tools.site(os.getenv("LAB_ZOO_INVENTORY"), "zookeeper", [[{ zookeeper = { min_free = "1MiB" },
    triage = { zookeeper = { watches = 200, connections_percent = 50 } } }]])
end

return { faults = faults, outage = outage, site = site }
