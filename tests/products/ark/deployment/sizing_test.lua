-- The machines that ark.deployment.size plans: the printed numbers of the guide, and what is told where it contradicts
-- itself.
local sizing = require "ark.lib.deployment.sizing"
local tables = require "ark.lib.deployment.resource_tables"
local t = require "testing"
local test = t.test

local function plan(mode, edition, ...)
  return sizing.plan { products = sizing.products { ... }, mode = mode, edition = edition }
end

-- {"Q46.22" = 11, ...}, without the machines for tests and verification.
local function counts(made)
  local found = {}
  for _, machine in ipairs(made.machines) do
    if not machine.class:find("^%dc%d+g%d+G$") then found[machine.class] = machine.count end
  end
  return found
end

local function tells(made, text)
  for _, one in ipairs(made.to_clarify) do
    if one:find(text, 1, true) then return true end
  end
  return false
end

test("each printed combination has its printed number, also where the plan follows the rule", function()
  for mode, rows in pairs(tables.combined) do
    for _, row in ipairs(rows) do
      local names = {}
      for name in row[1]:gmatch("[^+]+") do names[#names + 1] = name end
      local made = plan(mode, "poc", unpack(names))
      t.equal(made.basis, mode == "physical" and "table 3-2" or "table 3-4")
      t.equal(counts(made)[mode == "physical" and "Q46.22" or "8c32g"], row[2])
      t.equal(made.layout, row[3])
    end
  end
end)

test("one product: its own machines and the control machines", function()
  t.equal(counts(plan("physical", "poc", "MQ")), { ["Q46.22"] = 8 })
  t.equal(counts(plan("physical", "poc", "DRDS")), { ["Q46.22"] = 7 })
  t.equal(counts(plan("physical", "poc", "ARMS")), { ["Q46.22"] = 4, Q48 = 5 })
  t.equal(counts(plan("virtual", "poc", "MQ")), { ["8c32g"] = 15 })
  t.equal(counts(plan("virtual", "poc", "DRDS")), { ["8c32g"] = 16, ["16c32g"] = 6 })
end)

test("a set that no table has is an estimate, and says so", function()
  local physical = plan("physical", "poc", "MQ", "DRDS")
  t.equal(physical.basis, "estimate")
  t.equal(counts(physical), { ["Q46.22"] = 11 })
  t.truthy(tells(physical, "the guide has no table for MQ+DRDS; this is an estimate by its rule"))
  local virtual = plan("virtual", "poc", "EDAS", "CSB")
  t.equal(counts(virtual), { ["8c32g"] = 12 })
  t.truthy(tells(virtual, "the guide has no table for EDAS+CSB; this is an upper estimate"))
end)

test("an estimate of virtual machines is never below what is printed", function()
  for _, row in ipairs(tables.combined.virtual) do
    local sum = 0
    for name in row[1]:gmatch("[^+]+") do
      local single = tables.single.virtual[name]
      sum = sum + single.control
      for _, service in ipairs(single.service) do sum = sum + service[2] end
    end
    t.truthy(sum >= row[2], row[1] .. ": " .. sum)
  end
end)

test("the contradictions of the guide are told", function()
  local all = plan("physical", "production", "EDAS", "MQ", "DRDS", "GTS", "CSB", "ARMS")
  t.equal(counts(all), { ["Q46.22"] = 11, Q48 = 5 })
  t.truthy(tells(all, "table 3-2 prints 11 machines with ARMS, and beside them 9 Q46.22 and 5 Q48, which are 14; "
    .. "the standard edition has 16."))
  t.truthy(tells(plan("physical", "poc", "EDAS"), "table 3-1 prints 4/5 machines for EDAS alone; its columns, and the "
    .. "combinations in table 3-2, give 4"))
  t.truthy(tells(plan("virtual", "poc", "EDAS"), "table 3-3 has 9 machines for EDAS, which have 288 GB of memory "
    .. "together; the list of totals says that it needs 396 GB, which are 13 machines"))
  t.truthy(not tells(plan("virtual", "poc", "MQ"), "the list of totals"))
  t.truthy(tells(plan("virtual", "poc", "DRDS"), "both need 398 GB of memory and 5700 GB of disks, or 486 and 8100 "
    .. "with disaster tolerance; all machines for the platform here have 704 and 6600"))
end)

test("business databases are machines in a PoC, and agreed on for production", function()
  local function count(made)
    for _, machine in ipairs(made.machines) do
      if machine.class == "8c16g500G" then return machine.count end
    end
    return 0
  end
  local poc, production = plan("virtual", "poc", "EDAS", "DRDS"), plan("virtual", "production", "EDAS", "DRDS")
  t.equal({ count(poc), count(production) }, { 3, 0 })
  t.equal(production.also_needed, {
    "business databases for DRDS: agree on them with the customer's DBA",
    "a MySQL server for the metadata, version 5.6 or later", "an FTP server for backups of the metadata",
  })
end)

test("names of products, and what cannot be planned", function()
  t.equal(sizing.products { "mq", "Edas", "TXC", "dbpaas", "MQ" }, { "EDAS", "MQ", "DRDS", "GTS" })
  t.equal({ sizing.products { "mq", "edsa" } }, { nil, "edsa" })
  local function problem(mode, edition, ...)
    return sizing.problem { products = { ... }, mode = mode, edition = edition }
  end
  t.equal(problem("physical", "poc"), "no product is named")
  t.equal(problem("physical", "poc", "GTS"), "GTS is only deployed with other products; name them, too")
  t.equal(problem("virtual", "trial", "MQ"),
    "the guide has a trial edition only for physical machines; plan a PoC")
  t.equal(problem("physical", "trial", "MQ", "ARMS"), "ARMS is not in the trial edition; plan a PoC")
  t.equal(problem("physical", "trial", "MQ"), nil)
end)
