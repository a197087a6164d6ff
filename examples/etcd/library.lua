local library, param = require "ops.library", require("ops.procedure").param

return library.define {
  summary = "Upgrade an etcd cluster", version = "1.0.0", requires = "0.3.0",
  settings = {
    archives = param.path { doc = "the local directory with the archives etcd-vVERSION-linux-amd64.tar.gz" },
    releases = param.string { default = "/opt/etcd", doc = "where each member keeps a directory for each version" },
    unit = param.string { default = "etcd", doc = "the systemd unit" },
    port = param.integer { default = 2379, doc = "the client port, without TLS" },
    timeout = param.duration { default = "2m", doc = "how long a member may take to start" },
  },
  hooks = { ["etcd.backup"] = "take a snapshot of the cluster {host}" },
  assumptions = "etcd.lib.assumptions",
}
