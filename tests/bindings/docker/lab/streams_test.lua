-- Commands, files, logs and events over a slow link, and with the middle hop restarted.
local docker = require "docker"
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local relay = require "support.relay"
local t = require "testing"

local NUMBERS = relay.numbers(300000)

--- fn(container, link, direct, engine): `container` and `engine` are behind the relay.
local function test(name, fn, options)
  t.test(name, function()
    lab.with_container(options or {}, function(direct)
      relay.to(lab.socket, function(link)
        local engine = docker.connect("tcp://127.0.0.1:" .. link.port, { tls = false })
        fn(engine:container(direct:name()), link, direct, engine)
      end)
    end)
  end)
end

--- The engine drops output only if the program ends just after it has filled all buffers, whose size varies. So this
--- tries many sizes at once, each on a link that stalls. Returns the results of read(container, size).
local function with_stalled_links(name, read)
  local sizes = {}
  for size = 1100000, 2300000, 100000 do sizes[#sizes + 1] = size end
  return ops.each(sizes, { parallel = #sizes, on_error = "collect" }, function(size)
    local found
    relay.to(lab.socket, function(link)
      local container = docker.connect("tcp://127.0.0.1:" .. link.port, { tls = false }):container(name)
      link:set { stall_after = 65536, stall = 4 }
      found = read(container, size)
    end)
    return found
  end)
end

test("a command's output is whole although the reader stalls at its end", function(container)
  local results = with_stalled_links(container:name(), function(stalled, size)
    local output = size % 200000 == 0 and "stdout" or "stderr"
    local line = ("head -c %d /dev/zero >&%d; exit 3"):format(size, output == "stdout" and 1 or 2)
    local result = stalled:read({ "sh", "-c", line }, { accept = { 3 } })
    return { #result[output], #result.stdout + #result.stderr }
  end)
  for _, result in ipairs(results) do t.equal(result.error or result.value, { result.item, result.item }) end
end)

test("without a shell, the output is whole or the command fails", function(container, _, direct)
  direct:delete_path "/bin/sh"
  local lines = {}
  local result = container:run({ "cat" }, { stdin = "a\nb\n", on_line = function(line) lines[#lines + 1] = line end })
  t.equal({ result.stdout, lines }, { "a\nb\n", { "a", "b" } })
  relay.same(container:read({ "busybox", "sh", "-c", "sleep 2.5; seq 1 300000" }).stdout, NUMBERS)
  local failures = 0
  for _, one in ipairs(with_stalled_links(container:name(), function(stalled, size)
    return #stalled:read({ "head", "-c", size, "/dev/zero" }).stdout
  end)) do
    if one.error then failures = failures + 1 end
    t.equal(one.error and one.error.code or one.value, one.error and "docker.connection_lost" or one.item)
  end
  t.truthy(failures > 0, "a late output")
end)

test("stdin, stdout_file and files pass a slow link", function(container, link, direct)
  local path = machine.temp() .. "/saved"
  link:slowly(function() container:run({ "cat" }, { stdin = NUMBERS, stdout_file = path }) end)
  relay.same(machine.read_file(path), NUMBERS)
  link:during({ rate = 4e6 }, function()
    container:write_file("/tmp/numbers", NUMBERS)
    relay.same(container:read_file "/tmp/numbers", NUMBERS)
  end)
  relay.same(direct:read({ "cat", "/tmp/numbers" }).stdout, NUMBERS)
end)

test("a restart between two lines gives neither a success nor a false exit code", function(container, link, direct)
  local line = "echo one; until [ -e /tmp/cut ]; do sleep 0.02; done; echo two"
  local failure = t.raises("docker.connection_lost", function()
    container:run({ "sh", "-c", line }, { accept = "any", on_line = function()
      link:restart()
      direct:write_file("/tmp/cut", "")
    end })
  end)
  t.equal(failure.message:gsub("exec %x+", "exec ID"), ("sh -c '%s' in container %s (exec ID): the connection was lost "
    .. "or the container was stopped before the end of its output"):format(line, container:name()))
  t.equal(failure.maybe_applied, true)
end)

test("a restart fails commands and copies, and keeps the old files", function(container, link, direct)
  local path = machine.temp() .. "/saved"
  machine.write_file(path, "old")
  link:breaks("docker.connection_lost", function() container:run({ "seq", "1", "300000" }, { stdout_file = path }) end)
  t.equal(machine.read_file(path), "old")
  link:breaks("docker.connection_lost", function() container:run({ "wc", "-c" }, { stdin = NUMBERS }) end, "up")
  direct:write_file("/tmp/numbers", NUMBERS)
  link:breaks("docker.connection_lost", function() container:read_file "/tmp/numbers" end)
  local failure = link:breaks("docker.connection_lost", function() container:write_file("/tmp/new", NUMBERS) end, "up")
  t.equal(failure.maybe_applied, true)
end)

test("a log is whole, or reading it fails", function(container, link, direct)
  direct:wait_exited()
  for _, follow in ipairs { false, true } do
    local function read() return relay.text_of(container:logs { follow = follow }) end
    relay.same(link:during({ rate = 2e6 }, read), relay.numbers(40000))
    link:breaks("docker.connection_lost", read)
  end
end, { command = { "seq", "1", "40000" } })

test("events report a restart as a gap, and none is missed or repeated", function(container, link, direct, engine)
  link:set { rate = 20000 }
  local events = engine:events { container = container:name(), timeout = "30s", since = "1m", type = "container" }
  while events().action ~= "start" do end
  direct:pause()
  t.equal(events().action, "pause")
  link:restart()
  direct:unpause()
  t.equal({ events().type, events().action }, { "gap", "unpause" })
end)
