-- Runs the examples that ops_examples_slow_test.sh has put into mocked/, on one model of a small site.
local machine, t = require "local", require "ops.test"

local FAILS = { ["Context:found.lua"] = "procedure.found", ["Context:fail.lua"] = "procedure.failed",
  ["Context:refuse.lua"] = "procedure.refused" }

local function prepare(site)
  for _, name in ipairs { "web1", "web2" } do
    local host = site:host(name)
    host.files = { ["/etc/shop.conf"] = "workers = 2\n", ["/etc/shop.licence"] = "", ["/etc/change-freeze"] = "" }
    host.services = { shop = "running", cron = "running", backup = "stopped" }
    for _, verb in ipairs { "flush", "start", "drain", "undrain" } do host:allow("run", { "shopctl", verb }, {}) end
    host:allow("run", { "shopctl", "warm" }, { exit_code = 1 })
    host:allow("run", { "find", "/var/log/shop", "-type", "f", "-mtime", t.like "^%+%d+$", "-delete" }, {})
  end
  site:at("http"):allow("get", t.like "/health$", { status = 200 })
  site:cluster "prod"
  local engine = site:engine "unix:///var/run/docker.sock"
  engine:allow("containers", { { name = "web", id = "web" }, { name = "db", id = "db" } })
  for _, name in ipairs { "web", "db" } do
    local container = site:at("container " .. name)
    engine:allow("container", name, container)
    for _, verb in ipairs { "start", "stop", "restart" } do container:allow(verb, nil) end
    container:allow("inspect", { Config = { Labels = { health = "true" } } })
    container:allow("read", {})
  end
end

for _, file in ipairs(machine.list("mocked")) do
  t.test(file.name, function(site)
    prepare(site)
    local result = site:run(file.path,
      { fails = FAILS[file.name], scripts = ".", yes = true, answers = { ticket = "CHG-42" } })
    local expected = machine.read_file(file.path):match("%-%-> ([^\n]*\n)")
    if expected then t.equal(result.output:sub(1, #expected), expected) end
  end)
end
