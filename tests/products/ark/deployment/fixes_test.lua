-- What ark.deployment.check --fix asks before it changes hosts, and what it tells if some could not be changed.
local driver = require "products.driver"
local findings = require "ark.lib.deployment.findings"
local fixes = require "ark.steps.deployment.fixes"
local t = require "ops.test"
local test = t.test

local HOSTS = { { name = "jump" }, { name = "node" } }

-- Both hosts have a firewall that runs. `failures`: errors by host.
local function run(site, is_named, failures)
  for _, host in ipairs(HOSTS) do
    site:at("host " .. host.name):on("run", { "systemctl", "stop", "firewalld" },
      failures and t.error("ssh.exit", { message = failures[host.name] }) or {})
  end
  local questions = { { "stop the firewall", "yes" } }
  if not is_named then table.insert(questions, 1, { "hosts of the platform", "yes" }) end
  local seen = { firewalls = { running = { "firewalld" }, enabled = {}, is_known = true } }
  local requirement = { number = 5, name = "no firewall" }
  local rows = { { requirement = requirement, cells = { { state = "fail" }, { state = "fail" } } } }
  t.equal(fixes.is_known(requirement), true)
  t.equal(findings.names(HOSTS, { 1, 2 }), "all hosts")
  return driver.run(site, { "products.ark.drivers.fix_hosts", is_named,
    { hosts = { { name = "jump", seen = seen }, { name = "node", seen = seen } } }, rows },
    { inventory = "fixes_hosts.ini", questions = questions, fails = failures and "procedure.failed" })
end

local FIREWALL = "Stop the firewall on jump, node, and keep it off at boot? All its listening ports become reachable."

test("questions name the hosts, and their names are not those of the questions of --ask", function(site)
  local result = run(site, true)
  t.equal(result.value, true)
  t.equal(result.asked, { FIREWALL })
end)

test("without a group for the platform's hosts a person confirms them first", function(site)
  local result = run(site, false)
  t.equal(result.asked, { "No group ark_hosts of the inventory lists the platform's hosts. Are these its hosts, and "
    .. "may they be changed: jump, node?", FIREWALL })
end)

test("the hosts themselves are worked on, which locks them", function(site)
  local locked = {}
  for _, record in ipairs(run(site, true).journal) do
    if record.k == "target" then locked[record.name] = true end
  end
  t.equal(locked, { jump = true, node = true })
end)

test("each host that could not be corrected is named", function(site)
  t.equal(run(site, true, { jump = "no sudo", node = "no route" }).message,
    "2 of 2 hosts could not be corrected:\n  jump: no sudo\n  node: no route")
end)
