local library, param = require "ops.library", require("ops.procedure").param

return library.define {
  summary = "Check a whole site, and show each problem with its evidence and the next command", version = "0.8.0",
  oldest_run = "0.7.0",
  settings = {
    timeout = param.duration { default = "10s", doc = "how long one check may take; then its result is unknown" },
    parallel = param.integer { default = 200, doc = "how many hosts are checked at the same time" },
    skip = param.strings { default = {},
      doc = "checks or areas that do not run, such as host.reboot or docker; per host: triage_skip" },
    sudo = param.boolean { default = false, doc = "read as root on all hosts, as with --sudo" },
    recent = param.duration { default = "30m", doc = "how long a reboot, an OOM kill or a restart is reported" },
    restarts = param.integer { default = 3, doc = "a unit or container with this many automatic restarts is reported" },
    host = {
      disk_percent = param.integer { default = 95, doc = "a file system is full if this much space or inodes is used" },
      disk_free = param.size { default = "20GiB", doc = "but not while it has this much free space" },
      memory_percent = param.integer { default = 95, doc = "memory is short if this much is used, without caches" },
      memory_free = param.size { default = "2GiB", doc = "but not while this much is available" },
      limit_percent = param.integer { default = 90, doc = "how much of a limit of descriptors, tasks or tracked"
        .. " connections may be used" },
      cpu_pressure = param.integer { default = 60, doc = "the percentage of time in which tasks may wait for a CPU" },
      io_pressure = param.integer { default = 50, doc = "the same for all tasks at once, waiting for I/O" },
      memory_pressure = param.integer { default = 20, doc = "the same for all tasks at once, waiting for memory" },
      clock_offset = param.duration { default = "5s", doc = "how far a clock may differ from that of this machine" },
      ignore_mounts = param.strings { default = {}, doc = "mount points that are not checked; * is any text" },
    },
    services = {
      transition = param.duration { default = "2m", doc = "how long a unit may take to start or to stop" },
      ignore = param.strings { default = {}, doc = "units that are not checked, such as cloud-*.service" },
    },
    docker = {
      ignore = param.strings { default = {}, doc = "containers that are not checked; * is any text" },
    },
    logs = {
      repeats = param.integer { default = 5, doc = "how often a failure must be logged within `recent`; any other"
        .. " error needs twice as many lines" },
      files = param.strings { default = {},
        doc = "further log files, such as /srv/*/log/app.log; per host: triage_log_files" },
      ignore = param.strings { default = {},
        doc = "units, files or lines that are not reported, such as *cache miss*; * is any text" },
    },
    changes = {
      releases = param.strings { default = { "/srv", "/opt", "/var/www", "/home", "/app" },
        doc = "the directories with releases and configuration files of applications, four levels deep" },
      ignore = param.strings { default = {}, doc = "files whose changes are not listed; * is any text" },
    },
    mysql = {
      lock_wait = param.duration { default = "5s", doc = "how long a session may wait for a lock" },
      idle_transaction = param.duration { default = "5m", doc = "how long a session may be idle in a transaction" },
      long_transaction = param.duration { default = "1h", doc = "how long any transaction may be open" },
      slow_statement = param.duration { default = "30s", doc = "a statement that runs for this long is slow" },
      slow_sessions = param.integer { default = 10, doc = "this many slow statements at once are reported" },
      connections_percent = param.integer { default = 90, doc = "how much of max_connections may be used" },
      lag = param.duration { default = "30s", doc = "how far a replica may be behind, beyond its configured delay" },
      auto_increment_percent = param.integer { default = 90, doc = "how much of an AUTO_INCREMENT range may be used" },
      tables = param.integer { default = 2000, doc = "with more tables, their AUTO_INCREMENT counters are not read" },
    },
    postgresql = {
      lock_wait = param.duration { default = "5s", doc = "how long a session may wait for a lock or for a standby" },
      connections_percent = param.integer { default = 90, doc = "how much of a limit of connections may be used" },
      slot_size = param.size { default = "1GiB", doc = "how much WAL a replication slot may retain, if its disk has"
        .. " as much free" },
    },
    zookeeper = {
      outstanding = param.integer { default = 100, doc = "this many unanswered requests of a server are reported" },
      connections_percent = param.integer { default = 90, doc = "how much of maxClientCnxns one address may use" },
      connections = param.integer { default = 1000, doc = "this many connections of one address are always reported" },
      watches = param.integer { default = 1000000, doc = "this many watches on one server are reported" },
      nodes = param.integer { default = 1000000, doc = "this many nodes are reported" },
    },
    kubernetes = {
      contexts = param.strings { default = {}, doc = "the clusters to check, beside hosts with k8s_context" },
      kubeconfig = param.string { optional = true, doc = "the file that has these contexts" },
      grace = param.duration { default = "5m", doc = "how long a pod, rollout, service or claim may be unfinished" },
      ignore = param.strings { default = {},
        doc = "objects that are not checked, such as test/*, shop/service/standby or node/spare1" },
    },
    web = {
      urls = param.strings { default = {},
        doc = "URLs that this machine requests; those of the host variable triage_urls are requested from that host" },
      ignore = param.strings { default = {},
        doc = "URLs that get no request, and HAProxy's BACKEND/SERVER that are not reported; * is any text" },
    },
    tls = {
      expiry = param.duration { default = "336h", doc = "a certificate that expires within this time is reported" },
      ports = param.strings { default = { "443", "2281", "2376", "6443", "8443" },
        doc = "the ports whose certificate is read if something listens there; per host: triage_tls_ports" },
    },
  },
  checks = "a check of one host: function(host, report). docs/guides/triage.md has an example",
}
