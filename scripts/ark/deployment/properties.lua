-- opshost run ark.deployment.properties --file ark --mode physical: names all that is missing or wrong in
-- ark.properties, before the installer reads it. Changes nothing.
local machine = require "local"
local ops = require "ops"
local procedure = require "ops.procedure"
local properties_check = require "ark.lib.deployment.properties_check"
local ssh = require "ssh"
local param = procedure.param

local function print_rows(rows)
  for _, row in ipairs(rows) do
    row.state = row.problem and (row.value and "wrong" or "missing") or row.parameter and "ok" or "not checked"
    if not row.problem and row.parameter and not row.value then row.state = "not set" end
  end
  ops.print(rows, { columns = { "parameter", "key", "value", "state" } })
end

local function run(ctx, p)
  local place = p.host and properties_check.place_on(ssh.connect { host = p.host, as_user = false }) or machine
  local found = properties_check.read(place, p.file, p.mode, p.host)
  print_rows(found.rows)
  if #found.warnings > 0 then ops.print(found.warnings) end
  if #found.problems > 0 then ctx:fail(properties_check.problem_text(found)) end
end

return procedure.define {
  summary = "Check the file ark.properties of an Ark deployment",
  source = "Ark deployment guide 5, table 5-1",
  params = {
    file = param.string { doc = "the file, or the folder of Ark that has it" },
    mode = param.choice { choices = { "physical", "virtual" }, doc = "machine type" },
    host = param.host { optional = true, doc = "the client host that has the file; default is this machine" },
  },
  uses = { ["local"] = "observe", ssh = "observe" },
  run = run,
}
