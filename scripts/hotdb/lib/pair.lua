-- A pair of compute nodes behind keepalived: who has the virtual address, and whether the other node can take it over.
-- Changes nothing.
local config_db = require "hotdb.lib.config_db"
local keepalived = require "keepalived"
local keepalived_form = require "hotdb.lib.keepalived_form"
local machine = require "local"
local ops = require "ops"
local probes = require "hotdb.lib.program.probes"
local site = require "hotdb.site"

local M = {}
local Pair = {}
Pair.__index = Pair

--- `nodes`: two of `hotdb.lib.program`. Returns a pair with `nodes`, and `cluster` from `keepalived.cluster`.
function M.open(nodes)
  if #nodes ~= 2 or nodes[1].name == nodes[2].name then
    error(("a pair has two compute nodes, and %d are given; name both, as in --nodes hotdb1,hotdb2"):format(#nodes), 0)
  end
  local places = {}
  for _, node in ipairs(nodes) do
    places[node.name] = keepalived.node(node.machine.ssh,
      { as_user = node.machine.root, service = site.keepalived, file = site.keepalived_conf })
  end
  return setmetatable({ nodes = nodes, cluster = keepalived.cluster(places) }, Pair)
end

--- The node with this name.
function Pair:node(name) return self.nodes[1].name == name and self.nodes[1] or self.nodes[2] end

--- The other node.
function Pair:partner(node) return self.nodes[1] == node and self.nodes[2] or self.nodes[1] end

--- Keepalived on the host of a node, as `keepalived.node` returns it.
function Pair:keepalived(node) return self.cluster[node.name] end

--- The virtual address of the pair.
function Pair:address()
  local conf = self:keepalived(self.nodes[1]):conf()
  return (conf.instances[1].addresses[1].address:gsub("/%d+$", ""))
end

--- The node whose host has the virtual address; nil: none has it. Raises if both have it, or one cannot be asked.
function Pair:holder()
  local name = self.cluster:find_holder()
  return name and self:node(name) or nil
end

--- Whether the host of `node` has the virtual address alone; false if that cannot be told.
function Pair:has_address(node) return ops.try(function() return self:holder() end, { "keepalived.*" }) == node end

--- Whether the virtual address is on the host of `node` alone and the service port answers there. Returns a boolean and
--- what was seen.
function Pair:serves(node, address, port)
  -- A host may not answer, and during a move both may have the address.
  local holder, failure = ops.try(function() return self:holder() end, { "keepalived.*" })
  if failure then return false, failure.message end
  if holder ~= node then return false, ("%s is on %s"):format(address, holder and holder.name or "no host") end
  local answers, reason = machine.port_answers(address, port)
  return answers, ("%s is on %s, and its port %d %s"):format(address, node.name, port,
    answers and "answers" or "does not answer: " .. tostring(reason))
end

--- What the primary's address is called in the backup's server.xml: "10.0.0.1:3325".
function Pair:partner_address(primary, ports)
  return ("%s:%d"):format(primary.machine.internal_address, ports.manager)
end

local function ports_problems(node, goal, ports, add)
  for _, name in ipairs(goal.open) do
    if not node.machine:port_answers(ports[name]) then
      add(node, ("its %s port %d does not answer"):format(name, ports[name]))
    end
  end
  for _, name in ipairs(goal.closed or {}) do
    if node.machine:port_answers(ports[name]) then
      add(node, ("its %s port %d is open, though it is the backup"):format(name, ports[name]))
    end
  end
end

-- `partner`: the address of the primary, for the backup.
local function settings_problems(node, partner, add)
  local wanted = { haState = partner and "backup" or "master", haNodeHost = partner or "" }
  local settings = node:settings(node:text("conf/server.xml"), "conf/server.xml")
  for _, key in ipairs { "haState", "haNodeHost" } do
    local seen = settings:get(key) or ""
    if seen ~= wanted[key] then add(node, ("%s in server.xml is %q instead of %q"):format(key, seen, wanted[key])) end
  end
end

-- Scripts that fail, or that the daemon has not run yet.
local function script_problems(node, status, add)
  for _, instance in ipairs(status.instances) do
    for _, script in ipairs(instance.scripts) do
      if not script.passing then add(node, ("keepalived's check %s %s"):format(script.name,
        script.passing == false and "fails" or "has no result yet")) end
    end
  end
end

-- The vendor's form has `nopreempt` on the primary. That keepalived does not run is said already.
local function is_expected(problem, primary)
  local about = problem.members[#problem.members]
  return problem.severity == "note" or problem.code == "not_running"
    or problem.code == "never_takes_over" and about == primary.name
end

local function keepalived_problems(self, primary, add)
  local seen = self.cluster:status()
  for _, member in ipairs(seen.members) do
    local node = self:node(member.name)
    if not member.status then
      add(node, "keepalived cannot be queried: " .. tostring(member.error))
    elseif not member.status.running then
      add(node, "keepalived does not run")
    else
      script_problems(node, member.status, add)
    end
  end
  for _, entry in ipairs(seen.addresses) do
    if #entry.holders ~= 1 or entry.holders[1] ~= primary.name then
      add(primary, ("%s is on %s"):format(entry.address, #entry.holders > 0 and table.concat(entry.holders, " and ")
        or "no host"))
    end
  end
  for _, problem in ipairs(seen.problems) do
    if not is_expected(problem, primary) then add(nil, problem.text) end
  end
end

--- Whether server.xml of both nodes has the roles that they have now: a node that starts takes the role in its file.
--- Returns a boolean and what was seen.
function Pair:has_roles(primary, ports)
  local problems = {}
  local function add(node, text) problems[#problems + 1] = node.name .. ": " .. text end
  settings_problems(primary, nil, add)
  settings_problems(self:partner(primary), self:partner_address(primary, ports[primary.name]), add)
  return #problems == 0, #problems == 0 and primary.name .. " is the master" or table.concat(problems, "; ")
    .. "; use hotdb.pair.rebuild first"
end

--- Everything that keeps the pair from switching from `primary` to the other node: a list of texts, empty if nothing
--- does. `ports`: those of each node by its name. `open_db`: default is `config_db.open`.
function Pair:problems(primary, ports, open_db)
  local backup = self:partner(primary)
  local function conf_problems(node, role, add)
    for _, text in ipairs(keepalived_form.problems(self:keepalived(node):conf(), role)) do
      add(node, "keepalived.conf: " .. text)
    end
  end
  local looks = {
    { name = "primary", look = function(add)
      ports_problems(primary, probes.SERVING, ports[primary.name], add)
      local address, port = self:address(), ports[primary.name].service
      -- The switch is watched from here.
      if primary.machine:port_answers(port) and not machine.port_answers(address, port) then
        add(nil, ("port %d of %s cannot be reached from this machine"):format(port, address))
      end
      settings_problems(primary, nil, add)
      conf_problems(primary, "master", add)
    end },
    { name = "backup", look = function(add)
      ports_problems(backup, probes.WAITING, ports[backup.name], add)
      settings_problems(backup, self:partner_address(primary, ports[primary.name]), add)
      conf_problems(backup, "backup", add)
    end },
    { name = "keepalived", look = function(add) keepalived_problems(self, primary, add) end },
    { name = "config database", look = function(add)
      local db, unusable = (open_db or config_db.open)(primary, nil, true)
      if not db then return add(nil, "config database: " .. unusable) end
      local level, seen = db:becomes_level()
      if not level then add(nil, "config database: " .. seen) end
    end },
  }
  local results, problems, known = ops.each(looks, {}, function(one)
    local list = {}
    one.look(function(node, text) list[#list + 1] = node and node.name .. ": " .. text or text end)
    return list
  end), {}, {}
  for i in ipairs(looks) do
    for _, text in ipairs(results[i].value) do
      if not known[text] then problems[#problems + 1], known[text] = text, true end
    end
  end
  return problems
end

return M
