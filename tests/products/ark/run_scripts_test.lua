-- What a run script says of its container, and what is not understood.
local run_scripts = require "ark.lib.run_scripts"
local shell_words = require "ark.lib.shell_words"
local t = require "testing"
local test = t.test

-- As a deployment writes them, with each way to quote.
local SCRIPT = [[
#!/bin/sh
# The console.
docker run -d \
 -l aliyun.probe.cmd="sh /checkHealth.sh" \
 -l ark.component='tlog-console' \
 --label marked \
 -e url="jdbc:mysql://10.0.0.9:3306/tlog?a=1&b=\"2\"" \
 -e empty= -e DAUTH_EXCLUSIONS=\*/ok.html \
 -e affinity:container!=~task_7_g0_tlog* \
 -v /etc/hostinfo:/etc/hostinfo:ro \
 --restart=always --name task_7_g0_tlog-console_tlog --net=vlan7 --ip=10.0.1.30 --memory=4096M \
 registry.example:5000/tlog/console:1 start --port 80
]]

test("a script becomes the options of a new container", function()
  t.equal(run_scripts.parse(SCRIPT), {
    name = "task_7_g0_tlog-console_tlog", image = "registry.example:5000/tlog/console:1",
    command = { "start", "--port", "80" }, network = "vlan7", ip = "10.0.1.30", restart = "always",
    memory = 4096 * 1024 ^ 2, volumes = { "/etc/hostinfo:/etc/hostinfo:ro" },
    labels = {
      ["aliyun.probe.cmd"] = "sh /checkHealth.sh", ["ark.component"] = "tlog-console", marked = "",
      ["com.docker.swarm.affinities"] = '["container!=~task_7_g0_tlog*"]',
    },
    env = { url = 'jdbc:mysql://10.0.0.9:3306/tlog?a=1&b="2"', empty = "", DAUTH_EXCLUSIONS = "*/ok.html" },
  })
end)

test("a file as people save it: byte order mark and CRLF", function()
  t.equal(run_scripts.parse("\239\187\191" .. SCRIPT:gsub("\n", "\r\n")), run_scripts.parse(SCRIPT))
end)

test("exec, sudo and a path before docker", function()
  for _, start in ipairs { "exec docker run", "sudo /usr/bin/docker run" } do
    t.equal(run_scripts.parse(start .. " -d --name=a image:1"),
      { name = "a", image = "image:1", labels = {}, env = {}, volumes = {} })
  end
  t.equal(run_scripts.parse("docker pull image:1"), nil)
end)

test("what is not understood is named", function()
  for text, message in pairs {
    ["docker run --gpus=all image"] = "the option --gpus of `docker run` is not understood",
    ["docker run -e HOME image"] = "the variable HOME has no value there",
    ["docker run --memory=much image"] = "--memory much is not a size",
    ["docker run --name"] = "--name has no value",
    ["docker run -d"] = "`docker run` names no image",
    ["\ndocker run -e a=$HOME image"] = "line 2: $ is shell syntax that is not supported here",
    ['docker run -e a="`date`" image'] = "line 1: ` is shell syntax that is not supported here",
    ["docker run image | tee log"] = "line 1: | is shell syntax that is not supported here",
    ["docker run 'image"] = "a single quote is not closed",
    ['docker run "image'] = "a double quote is not closed",
  } do
    local ok, failure = pcall(run_scripts.parse, text)
    t.equal({ text, ok, type(failure) == "table" and failure.message or failure }, { text, false, message })
  end
end)

test("commands end at line ends and semicolons", function()
  t.equal(shell_words.commands("a 'b c' # no\nd\\\n e; f"), { { "a", "b c" }, { "d", "e" }, { "f" } })
end)

test("a lost container is classed by its script, without its variables", function()
  local container = run_scripts.container({ name = "task_7_g0_tlog-console_tlog", spec = run_scripts.parse(SCRIPT) },
    "h1")
  t.equal({ container.class, container.component, container.host, container.address, container.is_gone, container.env },
    { "middleware", "tlog-console", "h1", "10.0.1.30", true })
end)

test("the options for an engine hide the values of variables, and leave the script as it is", function()
  local spec = run_scripts.parse("docker run -e url=db://me:pw@h -e constraint:nodetype==drds --name a image:1")
  local options = run_scripts.options(spec)
  t.equal(tostring(options.env.url), "<***>")
  t.equal(options.labels, { ["com.docker.swarm.constraints"] = '["nodetype==drds"]' })
  t.equal(spec.env, { url = "db://me:pw@h" })
end)

test("all constraints of a script count", function()
  local spec = run_scripts.parse([[docker run -e constraint:a==1 -l 'com.docker.swarm.constraints=["b==2"]' \
    -e constraint:c==3 -l other=[1] -l other=[2] image]])
  t.equal(spec.labels, { [run_scripts.CONSTRAINTS] = '["a==1","b==2","c==3"]', other = "[2]" })
end)

test("passwords in arguments and labels are found by their names", function()
  t.equal(run_scripts.passwords(run_scripts.parse([[docker run --name=dbpaas -e DB_PASSWORD=first-1 -e PWD=unused \
    -l probe="mysqladmin -uroot -p'second 2' ping" -l other="check --db-pass third-3 | wc" -l ports="run -p8080" \
    image start first-1 --password fourth-4 --token=fifth-5 --no-password --port 80 --pwd dbpaas]])),
    { "fifth-5", "first-1", "fourth-4", "second 2", "third-3" })
end)

test("each `docker run` of a file counts, also if the file cannot be parsed", function()
  local fake_site = require "products.ark.fake_site"
  local world = fake_site.world(fake_site.machine { name = "h1", vars = { run_scripts = "/s", control_host = "h1" },
    answers = fake_site.run_scripts { ["/s/1.sh"] = "docker run --name a i; sudo docker container run --name b i",
      ["/s/2.sh"] = "docker run --name c $IMAGE; docker run --name=d i", ["/s/3.sh"] = "# docker run --name e i",
      ["/s/4.sh"] = "docker run --name f i; docker -H :4000 run --name g i; docker run --rm i ls" } })
  local found = {}
  for _, script in ipairs(run_scripts.read(world)) do found[script.name] = script.spec ~= nil end
  t.equal(found, { a = true, b = true, c = false, d = false, f = true, g = false })
  t.equal({ run_scripts.paths(world, { name = "a" }) }, { { "/s/1.sh" }, "/s/1.sh" })
end)

test("a wrong value of an option is refused", function()
  for option, message in pairs {
    ["--cpus many"] = "--cpus many is not a number", ["-m 4x"] = "-m 4x is not a size",
    ["-p localhost:80:80"] = "-p: localhost is not an IP address", ["--tty=yes"] = "--tty takes true or false",
    ["-p 1-2:1-3"] = "-p 1-2:1-3: the two ranges have different sizes",
    ["--expose 1-99999999"] = "--expose: 1-99999999 is not a port or a range of ports",
    ["--health-timeout 5"] = "--health-timeout 5 is not a duration such as 30s",
    ["-dZ"] = "the option -Z of `docker run` is not understood",
  } do t.equal({ pcall(run_scripts.parse, "docker run " .. option .. " i") }, { false, message }) end
end)
