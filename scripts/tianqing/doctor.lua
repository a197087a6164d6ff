-- opshost run --inventory FILE tianqing.doctor --target CLUSTER: checks all that the library assumes about a site.
-- Exit code 0: all is confirmed; 2: something differs or is unknown. Changes nothing.
local assumptions = require "tianqing.lib.assumptions"
local inventory = require "ops.inventory"
local ops = require "ops"
local site_access = require "tianqing.lib.site_access"

---@diagnostic disable-next-line: undefined-field (each run sets ops.args, so the stubs lack it)
local target = table.concat(ops.args, " "):match("^%-%-target[ =](%S+)$")
if not target then error("name the cluster: opshost run --inventory FILE tianqing.doctor --target CLUSTER", 0) end
local world, problem = site_access.of_hosts(inventory.hosts(), target)
assumptions:doctor(world or error(problem, 0))
