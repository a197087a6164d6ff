-- Fault recovery guide 4.1.3: makes a server replicate from its partner again. The repairs are those of
-- shared.replication.repair, with Ark's settings and its support.
local control_databases = require "ark.lib.control_databases"
local pair_evidence = require "ark.lib.pair_evidence"
local pairs_of_databases = require "ark.lib.pairs"
local patience = require "shared.patience"
local refused_row = require "ark.lib.recovery.refused_row"
local repair = require "shared.replication.repair"
local settings = require "ark.recovery.settings"
local site = require "ark.site"

local M = {}

-- Replication from another server would bring in the rows of another database.
local function require_source(ctx, server, side, partner)
  pair_evidence.identify(side, partner.side, partner)
  local problem = pairs_of_databases.source_problem(side, partner.side)
  if problem then ctx:fail(("%s %s; have database support rebuild it"):format(server.name, problem)) end
end

local function unequal(ctx, server, partner, name)
  ctx:manual("compare the table", {
    text = ("%s could not be verified as equal on %s and %s: it differs, is being written to, or is too large. Compare "
      .. "its rows yourself."):format(name, server.name, partner.name),
    host = server.host, answer = "noted", recheck = false,
    hook = "ark.support.compare_table",
    args = { table = name, server = server.name, partner = partner.name },
  })
end

local function escalate(ctx, server, state, why)
  ctx:manual("have it repaired", {
    text = ("%s does not replicate, and %s: error %s, %s. Call database support; the run's journal has the "
      .. "state of its replication."):format(server.name, why or "the guide has no repair for that",
      state.errno or "unknown", state.error or "no text"),
    host = server.host, answer = "repaired",
    hook = "ark.support.repair_replication",
    args = { server = server.name, state = state },
    done = function()
      local both, seen = control_databases.threads(server.look())
      return both, seen
    end,
    timeout = settings.times.catch_up,
  })
end

--- Makes a server replicate from its partner. `partner`: the other server; nil if it is dead. `on_delay`: optional,
--- called as on_delay(why) before a repair or a long wait, and perhaps more than once.
function M.restore(ctx, server, partner, on_delay)
  local policy = {
    times = { start = site.times.start, in_sync = site.times.in_sync, catch_up = settings.times.catch_up,
      compare = settings.times.compare },
    repairs = settings.replication_repairs, workers = settings.slave_parallel_workers,
    saved_tables = { schema = settings.saved_tables.schema, most = settings.saved_tables.most,
      setting = "saved_tables.most in ark.recovery.settings" },
    rows = refused_row, poll = patience.look, threads = control_databases.threads,
    require_source = require_source, unequal = unequal, escalate = escalate,
  }
  ctx:section("recovery 4.1.3", {
    deviation = "A duplicate key is replaced only after a question and a copy of its tables. Afterwards "
      .. "slave_parallel_workers gets its earlier value, and not 16.",
  }, function() repair.restore(ctx, policy, server, partner, on_delay) end)
end

return M
