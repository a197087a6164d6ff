-- opshost run --inventory FILE ark.deployment.check --mode physical: checks the environment of a deployment, on all
-- hosts at once. With --fix it also corrects what it can. Exit code 0: nothing fails; 2: something does. The check is
-- done then, too: repair the rest, and run it again.
local csv = require "shared.csv"
local data = require "data"
local findings = require "ark.lib.deployment.findings"
local fixes = require "ark.steps.deployment.fixes"
local inventory = require "ops.inventory"
local ipv4 = require "ark.lib.deployment.ipv4"
local ops = require "ops"
local planned = require "shared.planned"
local procedure = require "ops.procedure"
local secret = require "ops.secret"
local sizing = require "ark.lib.deployment.sizing"
local survey = require "ark.lib.deployment.survey"
local param = procedure.param

local function endpoint(ctx, flag, text)
  if not text then return nil end
  local host, port = text:match("^([%w.-]+):(%d+)$")
  return host and host .. " " .. port or ctx:refuse(("%s takes HOST:PORT"):format(flag), text)
end

local function read_subnet(ctx, text)
  if not text then return nil end
  local subnet, problem = ipv4.subnet(text)
  return subnet or ctx:refuse("--subnet: " .. problem, text)
end

local function read_version(ctx, text)
  if text and not text:find("^%d+%.[%d.]+$") then ctx:refuse("--version takes a version, such as 3.1.0", text) end
  return text
end

local function read_gateway(ctx, text)
  if text and not ipv4.number(text) then ctx:refuse("--gateway takes an address", text) end
  return text
end

local function read_products(ctx, names)
  if not names then return nil end
  local set, products, unknown = {}, sizing.products(names)
  if not products then ctx:refuse("there is no product " .. unknown) end
  for _, product in ipairs(products) do set[product] = true end
  return set
end

-- The parameters as the survey and the requirements take them.
local function read_about(ctx, p)
  return {
    mode = p.mode, products = read_products(ctx, p.products), version = read_version(ctx, p.version), ntp = p.ntp,
    gateway = read_gateway(ctx, p.gateway), subnet = read_subnet(ctx, p.subnet),
    sms = endpoint(ctx, "--sms", p.sms), mail = endpoint(ctx, "--mail", p.mail), packages = true,
  }
end

-- Corrects what opshost can. Returns true in a plan of changes, behind which there is nothing new to see.
local function fix(ctx, sorted, about, password)
  -- A resume has to find the same work as the run before it.
  local found = ctx:fact("hosts before", function()
    return survey.read_hosts(sorted, { mode = about.mode }, password)
  end)
  local world = { hosts = found, about = about, others = {} }
  if not fixes.run(ctx, sorted, world, findings.judge(world), password) then return false end
  return planned.is_plan(ctx, "look again")
end

-- The answer in a plan, where nobody is asked.
local OPEN = "not yet"

-- Has a person tell what no machine does.
local function ask_person(ctx, rows, hosts)
  for _, row in ipairs(rows) do
    local hints, cells = {}, {}
    for _, group in ipairs(findings.with_state(row, "ask")) do
      if group.seen then
        hints[#hints + 1] = ("\n  %s: %s"):format(findings.names(hosts, group.hosts), group.seen)
      end
      for _, j in ipairs(group.hosts) do cells[#cells + 1] = row.cells[j] end
    end
    if #cells > 0 then
      local answer = ctx:choose(row.requirement.name, {
        text = row.requirement.question .. table.concat(hints), choices = { "yes", "no" },
        assume = OPEN,
      })
      for _, cell in ipairs(cells) do
        if answer == "yes" then cell.state, cell.seen = "ok", nil end
        if answer == "no" then cell.state, cell.seen = "fail", "confirmed by the operator" end
      end
    end
  end
end

local function print_rows(rows, hosts, format)
  if format == "table" then
    local records, columns = findings.table(rows, hosts)
    return ops.print(records, { columns = columns })
  end
  local records = findings.records(rows, hosts)
  if format == "json" then return print(data.to_json(records, { indent = 2 })) end
  return print((csv.text(records, { "no", "requirement", "host", "state", "seen" }):gsub("\n$", "")))
end

-- What to do about the rest, for a table.
local function print_hints(rows)
  local open, fixable = {}, {}
  for _, row in ipairs(rows) do
    if #findings.with_state(row, "ask") > 0 then open[#open + 1] = row.requirement.number end
    if #findings.with_state(row, "fail") > 0 and fixes.is_known(row.requirement) then
      fixable[#fixable + 1] = row.requirement.number
    end
  end
  local lines = {}
  if #open > 0 then lines[1] = ("The operator must confirm %s: --ask"):format(table.concat(open, ", ")) end
  if #fixable > 0 then lines[#lines + 1] = ("opshost can correct %s: --fix"):format(table.concat(fixable, ", ")) end
  if #lines > 0 then ops.print(lines) end
end

local function run(ctx, p)
  local about = read_about(ctx, p)
  local password = p.sudo_password and secret.from(p.sudo_password) or nil
  local sorted = survey.sort(ctx:fact("hosts", inventory.hosts))
  if #sorted.hosts == 0 then ctx:refuse("the inventory has no host for the platform") end
  if p.fix and ctx:section("deployment 3.2", function() return fix(ctx, sorted, about, password) end) then return end
  local world = survey.read(sorted, about, password)
  local rows = findings.judge(world)
  if p.ask then ask_person(ctx, rows, world.hosts) end
  print_rows(rows, world.hosts, p.format)
  if p.format == "table" then print_hints(rows) end
  local failures = findings.failures(rows, world.hosts)
  if #failures == 0 then return end
  ctx:found(("the environment is not ready:\n  %s"):format(table.concat(failures, "\n  ")))
end

return procedure.define {
  summary = "Check the environment of an Ark deployment",
  source = "Ark deployment guide 3.2",
  command_timeout = "60s",
  params = {
    mode = param.choice { choices = { "physical", "virtual" }, doc = "machine type" },
    products = param.strings { optional = true, doc = "only what these products need; default is all" },
    version = param.string { optional = true, doc = "version of Aliware, such as 3.1.0; default is the newest" },
    fix = param.boolean { default = false,
      doc = "correct what opshost can; asks before it disables the firewall or SELinux" },
    ask = param.boolean { default = false, doc = "ask a person about what cannot be checked automatically" },
    ntp = param.string { optional = true, doc = "the NTP server" },
    subnet = param.string { optional = true, doc = "subnet of the containers, such as 10.0.1.0/24" },
    gateway = param.string { optional = true, doc = "gateway of the containers" },
    sms = param.string { optional = true, doc = "HOST:PORT of the SMS gateway" },
    mail = param.string { optional = true, doc = "HOST:PORT of the mail server" },
    sudo_password = param.string { optional = true, doc = "where sudo's password is: env:NAME, file:PATH or input" },
    format = param.choice { choices = { "table", "json", "csv" }, default = "table", doc = "output format" },
  },
  uses = { ssh = "change", mysql = "observe" },
  run = run,
}
