-- opshost run --inventory FILE tianqing.compare BEFORE [AFTER]: shows what has changed in the workloads of a cluster.
-- Each is the name of the cluster, which means its state now, or a file with an earlier state:
--   opshost run --inventory FILE --json tianqing.compare CLUSTER >before.json
-- Exit code 10: there are differences; 0: there are none, and nothing or only what was broken before is shown. Changes
-- nothing.
local data = require "data"
local inventory = require "ops.inventory"
local k8s = require "k8s"
local machine = require "local"
local ops = require "ops"
local workloads = require "tianqing.lib.workloads"

local function is_list_of_workloads(list)
  if type(list) ~= "table" or #list == 0 and next(list) ~= nil then return false end
  for _, one in ipairs(list) do
    if type(one) ~= "table" or not one.kind or not one.images then return false end
  end
  return true
end

local function read_file(path)
  local list = data.from_json(machine.read_file(path), { file = path })
  if is_list_of_workloads(list) then return list end
  error(path .. " has no list of workloads; write it with --json", 0)
end

local function read(word)
  for _, host in ipairs(inventory.hosts()) do
    if host.name == word then return workloads.read(k8s.connect(host)) end
  end
  if machine.exists(word) then return read_file(word) end
  return error(("%s is neither a host of the inventory nor a file"):format(word), 0)
end

if #ops.args < 1 or #ops.args > 2 then
  error("give the two states to compare, for example: opshost run --inventory site.yml tianqing.compare before.json "
    .. "tianqing",
    0)
end
local before = read(ops.args[1])
if not ops.args[2] then
  ops.print(before, { columns = { "namespace", "kind", "name", "replicas", "ready", "restarts", "rolled_out", "images",
    "problem" } })
  return
end
local rows = workloads.compare(before, read(ops.args[2]))
ops.print(data.list(rows), { columns = { "workload", "change", "before", "after" } })
if workloads.differ(rows) then os.exit(10) end
