-- The hosts of a HotDB site, from the groups of the inventory (`site.groups`).
local machine = require "hotdb.lib.machine"
local ops = require "ops"
local program = require "hotdb.lib.program"
local shared = require "shared.machine"
local site = require "hotdb.site"

local M = {}

--- The programs, and the group of hosts that has each of them.
M.KINDS = { "node", "platform", "backup_program", "listener" }
M.GROUPS = { node = "nodes", platform = "platform", backup_program = "storage", listener = "storage" }

--- Whether a host is in a group: "nodes", "platform" or "storage".
function M.is_in(host, group) return ops.list.contains(host.groups, site.groups[group]) end

--- The records of the hosts in a group. `hosts`: those of the inventory. In a procedure they are a fact:
--- `ctx:fact("hosts", inventory.hosts)`.
function M.select(hosts, group) return ops.list.filter(hosts, function(host) return M.is_in(host, group) end) end

--- The record of one host. Raises if it is not in the group.
function M.host(hosts, group, name)
  local members = M.select(hosts, group)
  return ops.list.filter(members, function(host) return host.name == name end)[1]
    or error(("the group %s of the inventory has no host %s; it has: %s"):format(site.groups[group], name,
      members[1] and table.concat(M.names(members), ", ") or "none"), 0)
end

--- Opens the program `kind`, a name in `site.programs`, on these hosts: a list of `hotdb.lib.program`.
function M.programs(hosts, kind)
  return ops.list.map(hosts, function(host) return program.open(machine.open(host), kind) end)
end

--- The program `kind` on all hosts of its group.
function M.all(hosts, kind) return M.programs(M.select(hosts, M.GROUPS[kind]), kind) end

--- The names of hosts, programs, files or rows.
function M.names(list) return ops.list.map(list, function(one) return one.name end) end

M.ask_all = shared.ask_all

return M
