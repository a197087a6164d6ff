-- opshost run --inventory FILE ark.deployment.place --components task.yml --subnet 10.0.1.0/24 --first 10 --last 100:
-- where the containers of a task go, and which addresses they get. Labels of hosts are in the variable `ark_labels` of
-- the inventory. The file has a list of components:
--   - { name: drds-server, count: 2, labels: { nodetype: drds } }
-- Changes nothing.
local addresses = require "ark.lib.addresses"
local csv = require "shared.csv"
local data = require "data"
local host_labels = require "ark.lib.deployment.host_labels"
local inventory = require "ops.inventory"
local ipv4 = require "ark.lib.deployment.ipv4"
local machine = require "local"
local ops = require "ops"
local placement = require "ark.lib.deployment.placement"
local procedure = require "ops.procedure"
local sizing = require "ark.lib.deployment.sizing"
local survey = require "ark.lib.survey"
local swarm = require "ark.lib.swarm"
local param = procedure.param

local COLUMNS = { "container", "host", "address" }

local function read_components(ctx, path)
  local list = data.from_yaml(machine.read_file(path), { file = path })
  if type(list) ~= "table" or #list == 0 then ctx:refuse(path .. " has no list of components") end
  for i, one in ipairs(list) do
    local is_right = type(one) == "table" and type(one.name) == "string"
      and (one.labels == nil or type(one.labels) == "table")
    if not is_right then
      ctx:refuse(("%s: entry %d must be a component, such as { name: drds-server, count: 2 }"):format(path, i))
    end
    one.count = one.count or 1
    if type(one.count) ~= "number" or one.count < 1 or one.count % 1 ~= 0 then
      ctx:refuse(("%s: the count of %s is not a number of containers"):format(path, one.name), one.count)
    end
  end
  return list
end

local function read_pool(ctx, p)
  if not p.subnet then return nil end
  local subnet, problem = ipv4.subnet(p.subnet)
  if not subnet then ctx:refuse("--subnet: " .. problem, p.subnet) end
  if not p.first or not p.last then
    ctx:refuse("--subnet needs --first and --last: the last octet of the first address and of the last one")
  end
  local pool
  pool, problem = ipv4.pool(subnet, p.first, p.last)
  return pool or ctx:refuse(("--first %d, --last %d: %s"):format(p.first, p.last, problem))
end

-- What the site has already: the addresses in use, and the number of containers of each host.
local function read_site(endpoint, hosts)
  local engine = swarm.open("tcp://" .. endpoint)
  local containers = survey.containers(engine)
  return addresses.used(engine, containers), placement.counts(containers, survey.hosts(engine), hosts)
end

local function check_parts(ctx, components, names)
  if not names then return {} end
  local products, unknown = sizing.products(names)
  if not products then ctx:refuse("there is no product " .. unknown) end
  return placement.missing(components, products)
end

local function run(ctx, p)
  local hosts, used, counts = ctx:fact("hosts", inventory.hosts), {}, {}
  if p.swarm then used, counts = read_site(p.swarm, hosts) end
  local task = { components = read_components(ctx, p.components), pool = read_pool(ctx, p), used = used, hosts = {} }
  for i, host in ipairs(hosts) do
    used[host.address] = host.name
    task.hosts[i] = { name = host.name, labels = host_labels.read(ctx, host), count = counts[host.name] }
  end
  if p.gateway then used[p.gateway] = "the gateway" end
  local missing = check_parts(ctx, task.components, p.products)
  local placed, problems = placement.place(task)
  if p.format == "json" then
    print(data.to_json(data.list(placed), { indent = 2 }))
  elseif p.format == "csv" then
    print((csv.text(placed, COLUMNS):gsub("\n$", "")))
  else
    ops.print(data.list(placed), { columns = COLUMNS })
  end
  for _, problem in ipairs(missing) do problems[#problems + 1] = problem end
  if #problems > 0 then ctx:fail("the task would fail:\n  " .. table.concat(problems, "\n  ")) end
end

return procedure.define {
  summary = "Place the containers of an Ark task on hosts and addresses",
  source = "Ark deployment guide 5",
  params = {
    components = param.string { doc = "YAML file with the components: name, count, labels" },
    subnet = param.string { optional = true, doc = "subnet of the containers; without it they use the hosts' network" },
    first = param.integer { optional = true, doc = "last octet of the first address" },
    last = param.integer { optional = true, doc = "last octet of the last address" },
    gateway = param.string { optional = true, doc = "gateway of the containers" },
    products = param.strings { optional = true, doc = "products of the task: also check that it has what they need" },
    swarm = param.string { optional = true, doc = "HOST:PORT of a Swarm manager, if containers run already" },
    format = param.choice { choices = { "table", "json", "csv" }, default = "table", doc = "output format" },
  },
  uses = { ["local"] = "observe", docker = "observe" },
  run = run,
}
