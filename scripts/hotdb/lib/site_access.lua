-- The hosts of a HotDB site, from the groups of the inventory (`site.groups`).
local machine = require "hotdb.lib.machine"
local ops = require "ops"
local program = require "hotdb.lib.program"
local site = require "hotdb.site"

local M = {}

--- Whether a host is in a group: "nodes", "platform" or "storage".
function M.is_in(host, group) return ops.list.contains(host.groups, site.groups[group]) end

--- The records of the hosts in a group. `hosts`: those of the inventory. In a procedure they are a fact:
--- `ctx:fact("hosts", inventory.hosts)`.
function M.select(hosts, group)
  local list = {}
  for _, host in ipairs(hosts) do
    if M.is_in(host, group) then list[#list + 1] = host end
  end
  return list
end

--- The record of one host. Raises if it is not in the group.
function M.host(hosts, group, name)
  local names = {}
  for _, host in ipairs(M.select(hosts, group)) do
    if host.name == name then return host end
    names[#names + 1] = host.name
  end
  error(("the group %s of the inventory has no host %s; it has: %s"):format(site.groups[group], name,
    #names > 0 and table.concat(names, ", ") or "none"), 0)
end

--- Opens the program `kind`, a name in `site.programs`, on these hosts: a list of `hotdb.lib.program`.
function M.programs(hosts, kind)
  local list = {}
  for i, host in ipairs(hosts) do list[i] = program.open(machine.open(host), kind) end
  return list
end

--- Calls fn(program) for each, at the same time. Returns a list of the results in their order; the first error is
--- raised.
function M.ask_all(programs, fn)
  local results, values = ops.each(programs, {}, function(one) return fn(one) end), {}
  for i in ipairs(programs) do values[i] = results[i].value end
  return values
end

return M
