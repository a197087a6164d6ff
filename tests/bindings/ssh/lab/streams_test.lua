-- Commands, jobs, files and forwarded connections over a slow link, and with the middle hop restarted.
local http = require "http"
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local relay = require "support.relay"
local server_test = require "bindings.http.server"
local t = require "testing"

local NUMBERS, SEQ = relay.numbers(200000), { "seq", "1", "200000" }

local function with_host(fn) lab.with_relay(0, function(way, link) fn(lab.connect(way), link, lab.connect()) end) end

--- fn(host, link, direct): `host` is behind the relay.
local function test(name, fn) t.test(name, function() with_host(fn) end) end

test("commands and jobs pass a slow link", function(host, link)
  local path = machine.temp() .. "/saved"
  link:slowly(function() host:run({ "cat" }, { stdin = NUMBERS, stdout_file = path }) end)
  relay.same(machine.read_file(path), NUMBERS)
  link:set { rate = 6e6 }
  local both = { "sh", "-c", "seq 1 200000; seq 1 200000 >&2; exit 3" }
  for _, result in ipairs { host:read(both, { accept = { 3 } }), host:run(both, { accept = { 3 }, tracked = true }) } do
    relay.same(result.stdout, NUMBERS)
    relay.same(result.stderr, NUMBERS)
  end
  relay.same(relay.text_of(host:start_job("slow", SEQ):follow { every = "20ms" }), NUMBERS)
end)

test("a restart fails a command, and a job keeps its output", function(host, link, direct)
  local folder, path = lab.folder(direct), machine.temp() .. "/saved"
  machine.write_file(path, "old")
  link:breaks("ssh.lost", function() host:read(SEQ) end)
  link:breaks("ssh.lost", function() host:run(SEQ, { stdout_file = path }) end)
  t.equal(machine.read_file(path), "old")
  link:breaks("ssh.lost", function() host:run({ "wc", "-c" }, { stdin = NUMBERS }) end, "up")
  -- A tracked command never starts with a part of its input.
  local tee = { "tee", folder .. "/in" }
  link:breaks("ssh.lost", function() host:run(tee, { stdin = NUMBERS, tracked = true }) end, "up")
  t.equal(direct:exists(folder .. "/in"), nil)
  link:breaks("ssh.lost", function() host:run(SEQ, { tracked = "cut" }) end)
  link:breaks("ssh.lost", function() relay.text_of(host:job("cut"):follow()) end)
  relay.same(host:job("cut"):wait_exited().stdout, NUMBERS)
end)

test("copies are whole, or leave the old file", function(host, link, direct)
  local here, there = machine.temp() .. "/file", lab.folder(direct) .. "/file"
  local source = machine.temp() .. "/numbers"
  machine.write_file(source, NUMBERS)
  for _, write in ipairs { function() host:put(source, there) end, function() host:write_file(there, NUMBERS) end } do
    direct:write_file(there, "old")
    link:breaks("ssh.lost", write, "up")
    t.equal(direct:read_file(there), "old")
    link:during({ rate = 6e6 }, write)
    relay.same(direct:read({ "cat", there }).stdout, NUMBERS)
  end
  machine.write_file(here, "old")
  link:breaks("ssh.lost", function() host:get(there, here) end)
  link:breaks("ssh.lost", function() host:read_file(there) end)
  t.equal(machine.read_file(here), "old")
  link:set { rate = 6e6 }
  host:get(there, here)
  relay.same(machine.read_file(here), NUMBERS)
  relay.same(host:read_file(there), NUMBERS)
end)

-- Such a body ends with its connection, so only the tunnel can report a cut.
server_test("the loss of a tunnel is not the end of the data in it", function(base)
  with_host(function(host, link)
    local path = "/until-close?pieces=100"
    local forward = host:forward { host = "127.0.0.1", port = tonumber(base:match "%d+$") }
    local function via() return http.get(base .. path, { via = host }).body end
    local function curl()
      return machine.read({ "curl", "-s", "--noproxy", "*", "http://127.0.0.1:" .. forward:port() .. path }).stdout
    end
    for _, read in ipairs { via, curl } do relay.same(link:during({ rate = 6e6 }, read), ("x"):rep(1e6)) end
    link:breaks("http.connection_lost", via)
    link:breaks("local.exit", curl)
  end)
end)
