return require("ops.library").define {
  summary = "Install, maintain and recover an Ark site", version = "0.8.0",
  oldest_run = "0.7.0",
  settings_files = { ark = "ark.site", ["ark.recovery"] = "ark.recovery.settings",
    ["ark.deployment"] = "ark.deployment.site" },
  settings_errors = "ark.lib.checks.setting_errors",
  assumptions = "ark.lib.assumptions",
  checks = "health checks that get a container, and run wherever its probe runs",
  -- The operator does these tasks, unless site.lua has the function. It gets a table with the fields in braces.
  hooks = {
    ["ark.business_database.switch"] = "force a server of a business database to become writable {instance, from, to}",
    ["ark.butler.green"] = "return whether the monitoring shows no alarm {host}",
    ["ark.client_node.back_up"] = "save the installer and the image registry {host}",
    ["ark.database.switch"] = "make the other server of a control database writable {pair, from, to}",
    ["ark.drds.no_anomalies"] = "return whether the DRDS-Manager lists no anomaly for a node"
      .. " {host, container, address}",
    ["ark.drds.node"] = "return a text with the instance, specification and version of a node from the console's"
      .. ' inventory, or "none"; it is compared when the node is back {host, container, address}',
    ["ark.drds.release"] = "stop and release the machine of a node that is in no instance"
      .. " {host, container, address, node}",
    ["ark.drds.release_stand_in"] = "remove the stand-in node from its instance, and stop it {stand_in, node}",
    ["ark.drds.scale_down"] = "remove a node from its instance {host, container, address, node}",
    ["ark.drds.scale_up"] = "add a node of the same kind again {host, container, address, node}",
    ["ark.drds.stand_in"] = "add a stand-in node, and return its address {host, node}",
    ["ark.host.power_on"] = "switch on a host that does not answer, or switch it off and on {host, address}",
    ["ark.installer.unpack"] = "put the vendor's installer on the client host {host, folder}",
    ["ark.installer.upload"] = "put Panama's two files there {host, folder}",
    ["ark.installer.trust"] = "run this menu step of the vendor's installer {host, folder, number, task}",
    ["ark.installer.hosts"] = "run this menu step {host, folder, number, task}",
    ["ark.installer.base"] = "run this menu step {host, folder, number, task}",
    ["ark.installer.network"] = "run this menu step {host, folder, number, task}",
    ["ark.installer.middleware"] = "run this menu step {host, folder, number, task}",
    ["ark.metadb.initialise"] = "load the SQL files of Aliware 3.0 into the customer's MySQL"
      .. " {address, port, user, schemas}",
    ["ark.support.compare_table"] = "have a table compared that may differ between two servers"
      .. " {table, server, partner}",
    ["ark.support.rebuild_database"] = "make a database whose data is lost a read-only copy of its partner"
      .. " {lost, partner}",
    ["ark.support.repair_replication"] = "have replication repaired where the guide cannot {server, state}",
    ["ark.swarm.start_zookeeper"] = "start Swarm's ZooKeeper on a host where it is no service {host, address}",
  },
}
