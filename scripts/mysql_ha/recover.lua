-- opshost plan mysql_ha.recover --target HOST --into /var/lib --before GTID --copy-back DATABASE.TABLE
-- opshost plan mysql_ha.recover --target HOST --into /var/lib --take-back GTID
-- Builds the cluster's data as it was at one point, from a backup and the archived logs. With --into it ends in a
-- private server. Without, it replaces the data of a spare's own server, whose old data is kept.
local procedure, recovery = require "ops.procedure", require "mysql_ha.lib.backups.recovery"
local merge, param = require("ops.table").merge, procedure.param

return procedure.define {
  summary = "Recover the data of one point in time, and copy tables back",
  forbid_skips = "the spare could end with other data than planned",
  params = {
    servers = param.strings { default = { "@mysql" }, doc = "the primary and all its replicas; they may be down" },
    target = param.host { lock_as = function(p) return p.into and "the private recovery" end,
      doc = "a host with the same version of the server; without --into, one that serves nobody" },
    into = param.string { optional = true,
      doc = "end in a private server in a new directory below this one, and leave the host's own server alone" },
    copy_back = param.strings { optional = true,
      doc = "with --into: a DATABASE, or tables as DATABASE.TABLE, to copy into a new schema on the primary" },
    take_back = param.string { optional = true,
      doc = "with --into: write a script that undoes transactions, such as GTID,FIRST..LAST, and keeps other writes" },
    before = param.string { optional = true, doc = "stop before the transaction with this GTID" },
    ["until"] = param.string { optional = true,
      doc = "stop before this time, with its zone, such as 2027-03-01T14:05:00+08:00; or `latest`" },
    table = param.string { optional = true,
      doc = "DATABASE.TABLE, for the command that copies it back; with --take-back, the tables to choose in a range" },
    backup = param.string { optional = true, doc = "the backup to begin with; default: the newest before the stop" },
    test = param.boolean { default = false,
      doc = "only test the recovery: delete its result, and leave the spare's server and data alone" },
  },
  uses = { mysql = "change", ssh = "destroy", ["local"] = "destroy" },
  run = function(ctx, p) return recovery(ctx, merge(p, { cleans_up = false })) end,
}
