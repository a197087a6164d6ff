-- Brings transactions from log files to the candidate of a failover. Errors have the codes mysql.*, ssh.* and local.*.
return {
  inspect = require "mysql_ha.lib.salvage.inspect",
  save = require "mysql_ha.lib.salvage.save",
  apply = require "mysql_ha.lib.salvage.apply",
}
