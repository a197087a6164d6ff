-- What ark.deployment.check --fix asks before it changes hosts, and what it tells if some could not be changed.
local findings = require "ark.lib.deployment.findings"
local fixes = require "ark.lib.deployment.fixes"
local t = require "testing"
local test = t.test

local HOSTS = { { name = "jump", address = "192.0.2.1" }, { name = "node", address = "192.0.2.2" } }

-- A context that notes questions, and what is done in parallel without doing it. `failures`: errors by host.
local function context(failures)
  local ctx = { asked = {} }
  local function ask(self, name, options)
    self.asked[#self.asked + 1] = ("%s: %s"):format(name, options.text)
    return "yes"
  end
  ctx.confirm, ctx.choose = ask, ask
  function ctx:each(items)
    self.items = items
    local results = { failed = {} }
    for _, item in ipairs(items) do
      if failures and failures[item.name] then
        table.insert(results.failed, { item = item, error = { message = failures[item.name] } })
      end
    end
    return results
  end
  function ctx.fail(_, text) error(text, 0) end
  return ctx
end

-- Both hosts have a firewall that runs.
local function run(ctx, is_named)
  local seen = { firewalls = { running = { "firewalld" }, enabled = {}, is_known = true } }
  local requirement = { number = 5, name = "no firewall" }
  local rows = { { requirement = requirement, cells = { { state = "fail" }, { state = "fail" } } } }
  t.equal(fixes.is_known(requirement), true)
  t.equal(findings.names(HOSTS, { 1, 2 }), "all hosts")
  return fixes.run(ctx, { hosts = HOSTS, is_named = is_named },
    { hosts = { { name = "jump", seen = seen }, { name = "node", seen = seen } } }, rows)
end

local FIREWALL = "stop the firewall: Stop the firewall on jump, node, and keep it off at boot? Everything that listens "
  .. "there can be reached then."

test("questions name the hosts, and their names are not those of the questions of --ask", function()
  local ctx = context()
  t.equal(run(ctx, true), true)
  t.equal(ctx.asked, { FIREWALL })
end)

test("without a group for the platform's hosts a person confirms them first", function()
  local ctx = context()
  run(ctx, false)
  t.equal(ctx.asked, { "hosts of the platform: No group ark_hosts of the inventory says which hosts get the platform. "
    .. "Do all of these, and may they be changed: jump, node?", FIREWALL })
end)

test("the hosts themselves are worked on, which locks them", function()
  local ctx = context()
  run(ctx, true)
  t.equal(ctx.items, HOSTS)
end)

test("each host that could not be corrected is named", function()
  local ok, text = pcall(run, context { jump = "no sudo", node = "no route" }, true)
  t.equal({ ok, text }, { false, "2 of 2 hosts could not be corrected:\n  jump: no sudo\n  node: no route" })
end)
