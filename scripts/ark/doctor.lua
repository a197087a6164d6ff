-- opshost run --inventory FILE ark.doctor: checks all that the library assumes about a site. Exit code 0: all is
-- confirmed; 2: something differs or is unknown. Changes nothing.
local assumptions = require "ark.lib.assumptions"
local inventory = require "ops.inventory"
local worlds = require "ark.lib.recovery.world"

assumptions:doctor(worlds.of_hosts(inventory.hosts()))
