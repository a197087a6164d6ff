-- The first run, without settings: triage uses the access that an inventory grants, and its next commands work with it.
local list, machine, t = require "ops.list", require "local", require "testing"
local catalogue, machines = require "products.triage.catalogue", require "products.triage.lab.nodes.machines"
local tools = require "products.triage.lab.tools"

local sh, SETTINGS = machines.sh, "{ timeout = '30s', mysql = { lock_wait = '1s' } }"

local function site(variables, args)
  return catalogue.site { settings = SETTINGS, args = args or { "--only", "docker,mysql" }, patience = "60s",
    inventory = tools.inventory(([[
node2 ansible_host=$LAB_NODE2
dk1 ansible_host=$LAB_DK1
[all:vars]
ansible_user=$LAB_NODES_SSH_USER
key=$LAB_NODES_SSH_KEY
known_hosts=$LAB_NODES_KNOWN_HOSTS
%s]]):format(variables)) }
end

local function follow(command)
  return machine.run({ "sh", "-c", (command:gsub("^opshost", catalogue.OPSHOST)) }).stdout
end

local function remedies(result)
  local all = {}
  for _, gap in ipairs(result.gaps) do all[gap.check:match("^%a+")] = gap.remedy end
  return all
end

local LOCK = { name = "a lock", host = "node2", check = "mysql.locks", says = "blocks 1 session",
  make = function()
    sh("node2", "mariadb -e 'CREATE DATABASE access; CREATE TABLE access.t (v INT); INSERT INTO access.t VALUES (1)'")
    machines.start("node2", "lock", {}, [[(echo 'BEGIN; UPDATE t SET v = 2;'; sleep 600) | mariadb access &
      until mariadb -Ne 'SELECT 1 FROM information_schema.INNODB_TRX' | grep -q 1; do sleep 0.2; done
      mariadb access -e 'SET innodb_lock_wait_timeout = 600; UPDATE t SET v = 3'; wait]])
  end,
  repair = function()
    machines.stop("node2", "lock")
    sh("node2", "mariadb -e 'DROP DATABASE IF EXISTS access'")
  end }
local CRASH = list.filter(require "products.triage.lab.nodes.faults", function(fault)
  return fault.name == "a container lacks a variable, and restarts"
end)[1]

t.test("ansible_become opens Docker and MySQL, and the next commands work", function()
  local become = site "ansible_become=true"
  LOCK.make()
  CRASH.make()
  local ok, failure = pcall(function()
    local result, commands = become:await { LOCK, CRASH }, {}
    t.equal(result.gaps, {})
    for _, finding in ipairs(result.findings) do commands[finding.host] = finding.command end
    t.truthy(follow(commands.dk1):find("QUEUE is not set"), commands.dk1)
    follow(commands.node2)
    become:await { CRASH }
  end)
  CRASH.repair()
  LOCK.repair()
  assert(ok, failure)
end)

t.test("without sudo nothing is checked, and the flag that the gaps name closes them", function()
  local plain = site ""
  local result = plain:triage()
  t.equal({ result.healthy, remedies(result) }, { false, { docker = "add --sudo", mysql = "add --sudo" } })
  t.truthy(plain:triage("--sudo").complete)
end)

t.test("if sudo fails, the login still checks what it can", function()
  local refused = site("ansible_become=true\nansible_become_user=nobody_has_this_name", { "--only", "host" })
  local result = refused:triage()
  t.equal({ result.healthy, result.complete, result.passed > 10 }, { true, false, true })
  t.truthy(remedies(result).host:find("^allow sudo"), remedies(result).host)
end)
