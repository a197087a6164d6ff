-- No server of a control database becomes the primary while a copy that can be started has writes that it lacks.
local model = require "products.ark.recovery.pair_model"
local t = require "testing"
local test = t.test

local ROLE_OF_1, ROLE_OF_2 = "the role of " .. model.NAME .. 1, "the role of " .. model.NAME .. 2

test("if both servers are down, both are started, and the one with the last writes is opened", function(site)
  for ahead, roles in ipairs { "RW RO", "RO RW" } do
    local seen = model.recover(site, { "stopped", "dead" }, ahead, { answers = { [ROLE_OF_1] = "writable" } })
    t.equal({ seen.roles, seen.violations }, { roles, {} })
  end
end)

test("two writable servers are left as they are", function(site)
  local seen = model.recover(site, { "RW", "RW" }, nil, { fails = "procedure.failed" })
  t.truthy(seen.run.message:find("are both writable, and their data diverges", 1, true), seen.run.message)
  t.equal({ seen.roles, seen.run.changes }, { "RW RW", {} })
end)

test("without such writes, a person names the primary", function(site)
  t.equal(model.recover(site, { "dead", "stopped" }, nil, { questions = { { "the writable side", "h2" } } }).roles,
    "RO RW")
end)

test("a partner that is stopped on purpose stays so, and the question says why", function(site)
  local seen = model.recover(site, { "dead", "held" }, 2, { questions = { { ROLE_OF_1, "read-only" } } })
  t.equal({ seen.roles, seen.run.asked[1] }, { "RO down", ("The role of the other server of ark-metadb is unknown: "
    .. 'h2/%s2 does not answer, and was not started (it is stopped with the restart policy "no"). Make h1/%s1 the '
    .. "primary? Only if the other is dead or read-only: two primaries diverge. Its last writes may exist only there, "
    .. "and are then lost. If it can be brought back, answer read-only and do that first."):format(model.NAME,
    model.NAME) })
end)

test("a primary that does not start does not keep its replica from serving, if a person agrees", function(site)
  local seen = model.recover(site, { "broken", "RO" }, 1,
    { questions = { { ROLE_OF_2, "writable" } }, fails = "procedure.goal" })
  t.equal({ seen.roles, seen.violations }, { "down RW", { "lost writes" } })
end)

test("a replica with a stopped applier applies its relay log before it is opened", function(site)
  local options = { fails = "procedure.goal" }
  options.questions = { { ROLE_OF_2, "writable", function() options.servers[2].received = 9 end } }
  local seen = model.recover(site, { "broken", "RO" }, 1, options)
  t.equal({ seen.roles, seen.violations }, { "down RW", {} })
end)

test("a partner that is back when the question is answered keeps the replica from being promoted", function(site)
  local options = { fails = "procedure.guard" }
  options.questions = { { ROLE_OF_1, "writable", function()
    options.servers[2].runs, options.servers[2].role = true, "RO"
    options.servers[2].container.status = "running"
  end } }
  t.equal(model.recover(site, { "dead", "held" }, 2, options).roles, "RO RO")
end)
