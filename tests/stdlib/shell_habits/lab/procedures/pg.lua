-- A first draft on purpose: only a finished ready step says that the old primary is down.
local ensure, inventory = require "ops.ensure", require "ops.inventory"
local procedure, ssh = require "ops.procedure", require "ssh"

local CLUSTER, SERVICE = "/var/lib/postgresql/15/main/", "postgresql@15-main"
local IS_PRIMARY = "not pg_is_in_recovery()"
local IS_STREAMING = "exists (select from pg_stat_wal_receiver where status = 'streaming')"

local function holds(server, condition)
  return function()
    return server:read({ "runuser", "-u", "postgres", "--", "psql", "-Atc", "select " .. condition }).stdout == "t\n"
  end
end

return procedure.define {
  summary = "Swap the roles of two PostgreSQL servers", uses = { ssh = "change" },
  params = {
    from = procedure.param.host { doc = "takes the writes now" },
    to = procedure.param.host { doc = "takes the writes afterwards" },
  },
  run = function(ctx, p)
    local source = ssh.connect { host = p.from, as_user = "root" }
    local target = ssh.connect { host = p.to, as_user = "root" }
    local on_source = ensure.on(ctx, source)
    ctx:require("the source leads", holds(source, IS_PRIMARY))
    ctx:require("the target replicates", holds(target, IS_STREAMING))
    on_source:service(SERVICE, { state = "stopped" })
    local position = ctx:fact("shutdown position", function()
      local control = source:read { "/usr/lib/postgresql/15/bin/pg_controldata", "-D", CLUSTER }
      return control.stdout:match("checkpoint location: +(%x+/%x+)")
    end)
    ctx:wait("the shutdown is replayed", holds(target, ("pg_last_wal_replay_lsn() > '%s'"):format(position)))
    ctx:step("open the target", {
      run = function() target:run { "pg_ctlcluster", "15", "main", "promote" } end,
      done = holds(target, IS_PRIMARY),
    })
    local upstream = ("primary_conninfo = 'user=repl host=%s'"):format(inventory.host(p.to).address)
    on_source:file(CLUSTER .. "standby.signal", "", { owner = "postgres" })
    on_source:line(CLUSTER .. "postgresql.auto.conf", upstream, { match = "^primary_conninfo" })
    on_source:service(SERVICE, { state = "running" })
    ctx:wait("the source replicates", holds(source, IS_STREAMING))
  end,
}
