return {
  settings = { mysql_ha = { lossless = true } },
  hooks = { ["mysql_ha.fence"] = function(failed) require("local").run { "power-off", failed.server } end },
}
