-- Who is connected, in the words of `ss`.
local connections = require "hotdb.lib.connections"
local t = require "testing"
local test = t.test

-- A machine on which `ss` says `text`, and which notes its filter.
local function machine(text)
  local fake = {}
  function fake.read(_, command)
    fake.filter = table.concat(command, " ", 3)
    return { stdout = "Recv-Q Send-Q    Local Address:Port    Peer Address:Port\n" .. text }
  end
  return fake
end

test("the clients of a port, each once, also those of sockets for IPv6", function()
  local host = machine('0      0         10.94.0.43:3330     10.94.0.42:51000 users:(("java",pid=71,fd=9))\n'
    .. '0      0      [::ffff:10.94.0.43]:3330   [::ffff:10.94.0.41]:51002 users:(("java",pid=71,fd=8))\n'
    .. '0      0         10.94.0.43:3330     10.94.0.42:51004\n0 0 [fd00::1]:3330 [fd00::2]:51006\n')
  t.equal(connections.clients(host, 3330), { "10.94.0.41", "10.94.0.42", "[fd00::2]" })
  t.equal(host.filter, "state established sport = :3330")
  t.equal(connections.clients(machine(""), 3330), {})
end)

test("whether the program itself is connected with a server", function()
  local host = machine('0      0         10.94.0.43:51000     10.94.0.44:3322 users:(("java",pid=71,fd=9))\n')
  local function program(pid)
    return { machine = host, processes = function() return { { pid = pid } } end }
  end
  t.equal(connections.has_server(program(71), 3322), true)
  t.equal(host.filter, "state established dport = :3322")
  t.equal(connections.has_server(program(72), 3322), false)
end)

test("the format of CentOS 6", function()
  local host = machine('0      0   ::ffff:10.94.0.43:51000   ::ffff:10.94.0.44:3322  users:(("java",71,9))\n')
  t.equal(connections.clients(host, 51000), { "10.94.0.44" })
  t.equal(connections.has_server({ machine = host, processes = function() return { { pid = 71 } } end }, 3322), true)
end)
