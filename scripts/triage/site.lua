-- opshost triage [HOSTS] [OPTIONS]: shows each problem of a site, with the next command.
-- Exit code 2: there are problems, or something is unknown. Changes nothing. Without an inventory: this machine.
local data, ops, param = require "data", require "ops", require("ops.procedure").param
local run, plain_errors = require "triage.lib.run", require "triage.lib.plain_errors"

local OPTIONS = {
  summary = "Shows each problem of a site, with the next command. `opshost help triage.settings` lists the limits.",
  params = {
    hosts = param.string { optional = true, doc = "a selection, such as db1,@web, or the name of a cluster" },
    only = param.strings { optional = true, doc = "only these areas or checks, such as host,mysql.locks" },
    sudo = param.boolean { doc = "read as root on all hosts; ssh_as_user and ansible_become apply without it" },
    context = param.strings { optional = true, doc = "also check these contexts of the kubeconfig" },
    verbose = param.boolean { doc = "all notes and changes" },
    json = param.boolean { doc = "the result as one JSON object" },
  },
  positional = { "hosts" },
}

local p = plain_errors(function() return ops.options(OPTIONS) end)
-- An unset variable, as in `--only $CHECKS --json`, leaves no value or the next option.
for _, name in ipairs { "only", "context" } do
  if p[name] and not (p[name][1] or ""):find("^[^-]") then error(("--%s needs a value"):format(name), 0) end
end
local options = { hosts = p.hosts, sudo = p.sudo, verbose = p.verbose, only = p.only, contexts = p.context }

local result = plain_errors(function() return (p.json and run.check or run.print)(options) end)
if p.json then print(data.to_json(result)) end
if not result.healthy then os.exit(2) end
