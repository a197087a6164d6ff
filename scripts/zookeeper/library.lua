local library, param = require "ops.library", require("ops.procedure").param

return library.define {
  summary = "Check, restart, upgrade, repair and restore a ZooKeeper ensemble", version = "0.8.0",
  oldest_run = "0.7.0",
  settings = {
    service = param.string { default = "zookeeper",
      doc = "the systemd unit or init script; per host: zookeeper_service" },
    container = param.string { optional = true,
      doc = "instead of a service: the Docker container; per host: zookeeper_container" },
    commands = {
      start = param.string { optional = true,
        doc = "instead of a service: a shell command that starts the server, as root; per host: zookeeper_start" },
      stop = param.string { optional = true, doc = "the command that stops it; per host: zookeeper_stop" },
    },
    config = param.string { default = "/etc/zookeeper/conf/zoo.cfg",
      doc = "zoo.cfg, as the server sees it; per host: zookeeper_config" },
    port = param.integer { default = 2181,
      doc = "the client port, if zoo.cfg names none or cannot be read; per host: zookeeper_port" },
    user = param.string { default = "zookeeper", doc = "the owner of a data directory that has to be recreated" },
    link = param.string { default = "/opt/zookeeper",
      doc = "for archives: the symbolic link through which the service starts. Versions are unpacked to LINK-VERSION" },
    min_free = param.size { default = "1GiB", doc = "the free space that each data directory needs" },
    times = {
      query = param.duration { default = "5s", doc = "how long a member may take to answer, or to catch up" },
      election = param.duration { default = "30s", doc = "how long the guard waits for a quorum before it refuses" },
      start = param.duration { default = "5m", doc = "how long a member may take to start and to get in sync" },
      settle = param.duration { default = "5s", doc = "how long a member must stay in sync before the next one stops" },
    },
  },
  hooks = {
    ["zookeeper.fence"] = "make sure that an unreachable member is down and does not start again {server, address}",
  },
  assumptions = "zookeeper.lib.assumptions",
}
