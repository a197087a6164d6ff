-- The machines that a deployment needs, from the tables of the guide. Control machines are shared: the largest number
-- of any product counts once, the service machines of all products are added. That gives the printed numbers of
-- physical combinations. The numbers of virtual combinations follow no rule.
local data = require "data"
local lists = require "ark.lib.lists"
local ops = require "ops"
local tables = require "ark.lib.deployment.resource_tables"

local M = {}

local function has(plan, product) return ops.list.contains(plan.products, product) end

--- Reads names of products in any case. Returns them in the order of the guide and nil; or nil and the first unknown
--- name.
function M.products(names)
  local chosen = {}
  for _, name in ipairs(names) do
    local product = tables.other_names[name:upper()] or name:upper()
    if not ops.list.contains(tables.products, product) then return nil, name end
    chosen[product] = true
  end
  return ops.list.filter(tables.products, function(product) return chosen[product] end)
end

local function add(plan, class, count, purpose)
  local about = tables.classes[class]
  plan.machines[#plan.machines + 1] = {
    class = class, count = count, cores = about.cores, memory_gb = about.memory, disks = about.disks, purpose = purpose,
  }
end

local function also(plan, text, ...) plan.also_needed[#plan.also_needed + 1] = text:format(...) end
local function clarify(plan, text, ...) plan.to_clarify[#plan.to_clarify + 1] = text:format(...) end

-- Service machines by class, in the order in which the classes appear, and the shared control machines.
local function count_by_rule(plan)
  local classes, by_class, control = {}, {}, 0
  local main = plan.mode == "physical" and "Q46.22" or "8c32g"
  for _, product in ipairs(plan.products) do
    local single = tables.single[plan.mode][product]
    -- Virtual control machines are added: the table of combinations has no smaller number for any other set.
    control = plan.mode == "physical" and math.max(control, single.control) or control + single.control
    for _, service in ipairs(single.service) do
      local class, count, purpose = service[1], service[2], service[3]
      if not by_class[class] then
        classes[#classes + 1], by_class[class] = class, { count = 0, purposes = {} }
      end
      by_class[class].count = by_class[class].count + count
      table.insert(by_class[class].purposes, count .. " " .. purpose)
    end
  end
  by_class[main] = by_class[main] or { count = 0, purposes = {} }
  by_class[main].count = by_class[main].count + control
  table.insert(by_class[main].purposes, 1, control .. " control")
  local ordered = { main }
  for _, class in ipairs(classes) do
    if class ~= main then ordered[#ordered + 1] = class end
  end
  return ordered, by_class
end

local function add_by_rule(plan)
  local classes, by_class = count_by_rule(plan)
  for _, class in ipairs(classes) do
    add(plan, class, by_class[class].count, table.concat(by_class[class].purposes, ", "))
  end
end

local function find_combination(plan)
  local name = table.concat(plan.products, "+")
  return lists.find(tables.combined[plan.mode], function(row) return row[1] == name end)
end

local function add_single(plan)
  local product = plan.products[1]
  local single = tables.single[plan.mode][product]
  plan.basis = plan.mode == "physical" and "table 3-1" or "table 3-3"
  add_by_rule(plan)
  if single.tests then add(plan, single.tests[1], single.tests[2], "test of " .. product) end
  if not single.tests then also(plan, "a machine with an application of the customer, for the test of %s", product) end
  local sum = 0
  for _, service in ipairs(single.service) do sum = sum + service[2] end
  sum = sum + single.control
  if single.total and single.total ~= tostring(sum) then
    clarify(plan, "table 3-1 prints %s machines for %s alone; its columns, and the combinations in table 3-2, give %d",
      single.total, product, sum)
  end
end

-- What the virtual machines for the platform have together: their memory and disks in GB, and their number.
local function sum_virtual(plan)
  local memory, disk, count = 0, 0, 0
  for _, machine in ipairs(plan.machines) do
    if machine.class == "8c32g" or machine.class == "16c32g" then
      count = count + machine.count
      memory = memory + machine.count * machine.memory_gb
      disk = disk + machine.count * tables.classes[machine.class].disk
    end
  end
  return memory, disk, count
end

-- A single product has to get its memory and disks, too. CPUs may be shared.
local function check_totals(plan)
  local product = plan.products[1]
  local totals = plan.mode == "virtual" and tables.virtual_totals[product]
  if not totals then return end
  local memory, disk, count = sum_virtual(plan)
  if memory < totals.memory or disk < totals.disk then
    local enough = math.max(math.ceil(totals.memory / 32), math.ceil(totals.disk / 300))
    clarify(plan, "table 3-3 has %d machines for %s, which have %d GB of memory together; the list of totals says that "
      .. "it needs %d GB, which are %d machines", count, product, memory, totals.memory, enough)
  end
end

local HOW_ESTIMATED = {
  physical = "this is an estimate by its rule: the service machines of all products, and the most control machines "
    .. "that one of them needs",
  virtual = "this is an upper estimate, the sum of its tables for single products",
}

local function add_combined(plan)
  local row = find_combination(plan)
  if row and plan.mode == "virtual" then
    add(plan, "8c32g", row[2], "control and service")
  else
    add_by_rule(plan)
  end
  if row then
    plan.basis, plan.layout = plan.mode == "physical" and "table 3-2" or "table 3-4", row[3]
  else
    plan.basis = "estimate"
    clarify(plan, "the guide has no table for %s; %s", table.concat(plan.products, "+"), HOW_ESTIMATED[plan.mode])
  end
  add(plan, tables.combined_tests[1], tables.combined_tests[2], "tests")
end

local function tell_arms(plan)
  if plan.mode ~= "physical" or not has(plan, "ARMS") then return end
  local row, printed = find_combination(plan), tables.printed_with_arms
  if row then
    clarify(plan, "table 3-2 prints %d machines with ARMS, and beside them %d Q46.22 and %d Q48, which are %d; the "
      .. "standard edition has %d. This plan has the machines without ARMS, and 5 Q48 for it", row[2],
      printed["Q46.22"], printed.Q48, printed["Q46.22"] + printed.Q48, tables.standard.machines)
  end
  clarify(plan, "ARMS can run on 4 Q46.22 instead of 5 Q48, says table 3-1")
end

local function tell_dbpaas(plan)
  local own, more, memory, disk = tables.virtual_totals.DRDS, tables.dbpaas_totals, sum_virtual(plan)
  clarify(plan, "the list of totals has DBPaaS beside DRDS. If they add up, both need %d GB of memory and %d GB of "
    .. "disks, or %d and %d with disaster tolerance; all machines for the platform here have %d and %d",
    own.memory + more.single.memory, own.disk + more.single.disk, own.memory + more.tolerant.memory,
    own.disk + more.tolerant.disk, memory, disk)
end

local function tell_drds(plan)
  if not has(plan, "DRDS") then return end
  if plan.edition == "production" then
    also(plan, "business databases for DRDS: agree on them with the customer's DBA")
  else
    add(plan, tables.business_databases[1], tables.business_databases[2], "business databases of DRDS")
  end
  if plan.edition == "trial" then return end
  if plan.mode == "physical" then
    clarify(plan, "the guide says that DRDS needs at least 3 machines of its own, and counts 2 in its tables")
    if has(plan, "GTS") then
      clarify(plan, "table 3-2 has 6 drds-server with GTS, and 12 on the same machines without it or with CSB")
    end
  elseif #plan.products > 1 then
    clarify(plan, "drds-server runs on machines with 16 cores in table 3-3, and with 8 in table 3-4")
  end
  if plan.mode == "virtual" then tell_dbpaas(plan) end
end

local function add_trial(plan)
  plan.basis = "trial edition"
  add(plan, tables.trial.class, tables.trial.machines, "control and service together")
  plan.layout = {
    "for development and functional tests, not for production", "EDAS: at most 50 nodes, which the customer provides",
    "DRDS: instances of at most 32 cores", "MQ: one broker without a replica, at most 10,000 messages",
  }
end

local function tell_what_else(plan)
  add(plan, tables.verification[1], tables.verification[2], "verification of the deployment")
  if plan.edition ~= "trial" then
    clarify(plan, "the guide lists machines with 80 GB for tests, and 5 with 100 GB for verification; ask whether the "
      .. "same may serve for both")
  end
  if plan.mode == "physical" then also(plan, "a VLAN of its own, with a subnet for the containers") end
  also(plan, "a MySQL server for the metadata, version 5.6 or later")
  if plan.edition == "production" then also(plan, "an FTP server for backups of the metadata") end
  if has(plan, "EDAS") and plan.mode == "physical" and plan.edition ~= "trial" then
    also(plan, "3 more Q46.22 for HBase, only if EDAS has to process its logs fast")
  end
end

--- Why no plan can be made: a text; nil: it can.
function M.problem(request)
  if #request.products == 0 then return "no product is named" end
  if #request.products == 1 and request.products[1] == tables.never_alone then
    return tables.never_alone .. " is only deployed with other products; name them, too"
  end
  if request.edition ~= "trial" then return nil end
  if request.mode ~= "physical" then return "the guide has a trial edition only for physical machines; plan a PoC" end
  if not ops.list.contains(request.products, tables.trial.without) then return nil end
  return tables.trial.without .. " is not in the trial edition; plan a PoC"
end

--- Plans machines. `request`: {products, mode, edition}, with products as `M.products` returns them, the mode
--- "physical" or "virtual", and the edition "trial", "poc" or "production". Returns these and
---   machines      a list of {class, count, cores, memory_gb, disks, purpose}
---   basis         the table that has these numbers, or "estimate"
---   layout        what runs on them: a list of texts
---   also_needed   what is needed besides machines, or whose number the guide does not give: a list of texts
---   to_clarify    where the guide contradicts itself: a list of texts
function M.plan(request)
  local plan = {
    products = request.products, mode = request.mode, edition = request.edition,
    machines = data.list {}, layout = data.list {}, also_needed = data.list {}, to_clarify = data.list {},
  }
  if plan.edition == "trial" then
    add_trial(plan)
  elseif #plan.products == 1 then
    add_single(plan)
    check_totals(plan)
  else
    add_combined(plan)
  end
  tell_arms(plan)
  tell_drds(plan)
  tell_what_else(plan)
  return plan
end

return M
