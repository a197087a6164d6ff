-- opshost run zookeeper.doctor [--servers HOSTS]: checks that the procedures of this library would work on an ensemble.
-- Exit code 0: all is confirmed; 2: something differs or is unknown. Changes nothing.
local ops = require "ops"
local group, health = require "zookeeper.lib.group", require "zookeeper.lib.health"
local layout = require "zookeeper.lib.layout"

---@diagnostic disable-next-line: undefined-field (each run sets ops.args, so the stubs lack it)
local ensemble = group.of_arguments(ops.args)
local read, configs = layout.read(ensemble)
layout.apply(ensemble, read)
require("zookeeper.lib.assumptions"):doctor { group = ensemble, problem = read.problem, configs = configs,
  survey = health.survey(ensemble) }
