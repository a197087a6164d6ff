-- opshost run ark.deployment.size --products EDAS,MQ,DRDS --mode physical --edition production: the machines that a
-- deployment needs, by class. Changes nothing.
local csv = require "shared.csv"
local data = require "data"
local lists = require "ark.lib.lists"
local ops = require "ops"
local procedure = require "ops.procedure"
local sizing = require "ark.lib.deployment.sizing"
local tables = require "ark.lib.deployment.resource_tables"
local param = procedure.param

local COLUMNS = { "class", "count", "cores", "memory_gb", "disks", "purpose" }

local function lines_of(title, texts)
  if #texts == 0 then return {} end
  local lines = { "", title }
  for _, text in ipairs(texts) do lines[#lines + 1] = "  " .. text end
  return lines
end

local function print_table(plan)
  ops.print(plan.machines, { columns = COLUMNS })
  local lines = { "", "Numbers from: " .. plan.basis }
  for _, part in ipairs {
    lines_of("What runs there:", plan.layout),
    lines_of("Also needed:", plan.also_needed),
    lines_of("The guide is not clear here; ask the vendor before you order:", plan.to_clarify),
  } do
    for _, line in ipairs(part) do lines[#lines + 1] = line end
  end
  ops.print(lines)
end

-- Who orders by a spreadsheet has to see what is no machine, too: it has rows without a class.
local function print_csv(plan)
  local rows = {}
  for i, machine in ipairs(plan.machines) do
    rows[i] = { basis = plan.basis }
    for _, column in ipairs(COLUMNS) do rows[i][column] = machine[column] end
  end
  for _, text in ipairs(plan.also_needed) do rows[#rows + 1] = { purpose = text, basis = "also needed" } end
  for _, text in ipairs(plan.to_clarify) do rows[#rows + 1] = { purpose = text, basis = "ask the vendor" } end
  print((csv.text(rows, lists.with(COLUMNS, "basis")):gsub("\n$", "")))
end

local function run(ctx, p)
  local products, unknown = sizing.products(p.products)
  if not products then
    ctx:refuse(("there is no product %s; the products are %s"):format(unknown, table.concat(tables.products, ", ")))
  end
  local request = { products = products, mode = p.mode, edition = p.edition }
  local problem = sizing.problem(request)
  if problem then ctx:refuse(problem) end
  local plan = sizing.plan(request)
  if p.format == "json" then
    print(data.to_json(plan, { indent = 2 }))
  elseif p.format == "csv" then
    print_csv(plan)
  else
    print_table(plan)
  end
  return plan
end

return procedure.define {
  summary = "Plan the machines for an Ark deployment",
  source = "Ark deployment guide 3.1",
  params = {
    products = param.strings { doc = "any of " .. table.concat(tables.products, ", ") },
    mode = param.choice { choices = { "physical", "virtual" }, doc = "machine type" },
    edition = param.choice {
      choices = { "trial", "poc", "production" }, doc = "trial: 5 machines for a first look; poc: a proof of concept",
    },
    format = param.choice { choices = { "table", "json", "csv" }, default = "table", doc = "output format" },
  },
  uses = {},
  run = run,
}
