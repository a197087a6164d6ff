-- opshost run --inventory FILE hotdb.doctor: checks all that the library assumes about a site.
-- Exit code 0: all is confirmed; 2: something differs or is unknown. Changes nothing.
local assumptions = require "hotdb.lib.assumptions"
local inventory = require "ops.inventory"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"

local hosts, programs = inventory.hosts(), {}
if #site_access.select(hosts, "nodes") == 0 then
  error(("the inventory has no compute nodes; add them to the group %s"):format(site.groups.nodes), 0)
end
for _, kind in ipairs(site_access.KINDS) do
  for _, program in ipairs(site_access.all(hosts, kind)) do
    program.is_optional = site_access.GROUPS[kind] == "storage"
    programs[#programs + 1] = program
  end
end
assumptions:doctor(programs)
