-- Tests of the plain scripts in this folder: opshost test examples_test.lua
local t = require "ops.test"

t.test("docker_status lists the containers, or says that there is no engine", function(site)
  local engine = site:at "engine unix:///var/run/docker.sock"
  engine:on("containers", { { name = "web", description = "Up 2 hours" } })
  engine:on("alive", true)
  engine:once("alive", false)
  t.equal(site:run("docker_status.lua").output, "no Docker engine answers here\n")
  t.equal(site:run("docker_status.lua").output, "web: Up 2 hours\n")
end)

t.test("edit_a_file keeps the old text, also in a second run", function(site)
  local here = site:host "local"
  here.files["my.cnf"] = "max_connections = 100\n"
  site:run { "edit_a_file.lua", "my.cnf" }
  t.equal(site:run { "edit_a_file.lua", "my.cnf" }.output, "already done\n")
  t.equal(here.files, { ["my.cnf"] = "max_connections = 500\n", ["my.cnf.before"] = "max_connections = 100\n" })
end)

t.test("look_around prints the kernel and the load", function(site)
  local here = site:host "local"
  here.files["/proc/loadavg"] = "0.52 0.40 0.33 1/420 9001\n"
  here:on("read", { "uname", "-r" }, { stdout = "6.1.0\n" })
  t.equal(site:run("look_around.lua").output, "kernel: 6.1.0\nload:   0.52\n")
end)

t.test("many_at_once waits for a check that hangs only as long as its timeout", function(site)
  site:at("local"):on("read", t.any, {})
  site:at("local"):on("read", "sleep 0.1", t.hang)
  t.equal(site:run("many_at_once.lua").output, "ok      true\nfailed  sleep 0.1: no answer within 5s\nok      exit 3\n")
  t.equal(math.floor(site:now() + 0.5), 5)
end)

t.test("many_hosts reports a host that is down", function(site)
  site:at("host web1"):on("read", { "uname", "-sr" }, { stdout = "Linux 6.1.0\n" })
  site:at("host web2"):on("read", t.any, t.error("ssh.unreachable", { message = "no route" }))
  local output = site:run({ "many_hosts.lua", "web1", "web2" }, { fails = "group.overlooked" }).output
  t.truthy(output:find("web1.*Linux 6%.1%.0.*web2.*no route"), "a line for each host in " .. output)
end)

t.test("wait_with_deadline says what it has seen last", function(site)
  site:host "local"
  t.equal(site:run("wait_with_deadline.lua").output, "wait.timeout\tno file yet\n")
end)
