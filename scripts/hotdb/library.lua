return require("ops.library").define {
  summary = "Upgrade a HotDB site", version = "0.8.0",
  oldest_run = "0.7.0",
  settings_files = { hotdb = "hotdb.site" },
  settings_errors = "hotdb.lib.program.commands",
  assumptions = "hotdb.lib.assumptions",
  -- The operator does these tasks, unless site.lua has the function. It gets a table with the fields in braces.
  hooks = {
    ["hotdb.backup.idle"] = "return whether no backup task is unfinished {host}",
    ["hotdb.balancer.drain"] = "send no new connections to a node of a cluster {host, address, port}",
    ["hotdb.balancer.restore"] = "send connections to the node again {host, address, port}",
    ["hotdb.config.check"] = "return whether the configuration check passes {host}",
    ["hotdb.settings.edit"] = "copy settings that cannot be written in place"
      .. " {host, program, old_folder, folder, settings}",
  },
}
