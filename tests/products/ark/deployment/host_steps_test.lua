-- A host needs a service that keeps its clock right.
local driver = require "products.driver"
local fake = require "products.ark.fake_site"
local t = require "testing"

t.test("a host without a time service fails the installation, and is told what to install", function(site)
  local machine = fake.machine { name = "h1" }
  function machine.ssh.read_file(_, path) return machine.files[path] end
  function machine.ssh.write_file(_, path, text) machine.files[path] = text end
  machine.files["/etc/hosts"] = "10.0.0.1 h1\n"
  local world = { hosts = { { name = "h1" } }, of = { h1 = machine }, ntp = "10.0.0.9",
    names = { { address = "10.0.0.1", name = "h1" } } }
  local run = driver.run(site, { "ark.steps.deployment.hosts.run", world }, { fails = "procedure.failed" })
  t.equal(run.message, "h1 has none of the `time_services` of ark.deployment; install chrony there, then resume")
  t.equal(machine.did, {})
end)
