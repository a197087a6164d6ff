return require("ops.library").define {
  summary = "Upgrade, stop and start a Tianqing V10 site", version = "0.8.0",
  oldest_run = "0.7.0",
  settings_files = { tianqing = "tianqing.site" },
  settings_errors = "tianqing.lib.commands",
  assumptions = "tianqing.lib.assumptions",
  -- The operator does these tasks, unless site.lua has the function. It gets a table with the fields in braces.
  hooks = {
    ["tianqing.bm.start_all"] = "start all services in the BM platform, and wait until they are healthy {target}",
    ["tianqing.bm.stop_all"] = "stop all services in the BM platform {target}",
    ["tianqing.updates.off"] = "stop automatic updates of the clients {target}",
    ["tianqing.updates.on"] = "let all clients update {target}",
    ["tianqing.updates.some"] = "let some clients update, and check them {target}",
  },
}
