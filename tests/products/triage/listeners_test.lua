-- The listening sockets of a host, with their processes.
local list, machine, t = require "ops.list", require "local", require "testing"
local hosts, listeners = require "triage.lib.hosts", require "triage.internal.listeners"
local reports, survey = require "triage.lib.report", require "triage.lib.survey"

t.test("addresses of both families, and the unit of a process", function()
  t.equal(listeners.parse { listener = { "1 0100007F:0CEA", "2 " .. ("0"):rep(32) .. ":0050", "3 /run/a.sock",
    "4 00000000000000000000000001000000:0051", "5 0000000000000000FFFF00000500000A:0052",
    "6 B80D0120000000000000000005000000:0053" },
    owner = { "3 70 0::/system.slice/system-app.slice/app@1.service/main my app", "2 71 - nginx" } }, {
    { address = "::", port = 80, pid = 71, process = "nginx" }, { address = "::1", port = 81 },
    { address = "10.0.0.5", port = 82 }, { address = "2001:db8::5", port = 83 }, { address = "127.0.0.1", port = 3306 },
    { socket = "/run/a.sock", pid = 70, process = "my app", unit = "app@1.service" } })
end)

t.test("the survey finds the process of a port and of a socket, also among many descriptors", function()
  local processes = tonumber(machine.read({ "sh", "-c", "ls -d /proc/[0-9]*/fdinfo/2 2>/dev/null | wc -l" }).stdout)
  -- CI does not notice the skip of a single case, so the case always runs there.
  if processes > 250 and os.getenv("CI") ~= "true" then
    t.skip(("the survey reads 300 processes, and this machine has %d"):format(processes))
  end
  for _, descriptors in ipairs { "0", "1010" } do
    local path = machine.temp() .. "/s"
    machine.read({ "python3", "-c", [[import os, socket, sys, time
tcp, unix = socket.create_server(("127.0.0.1", 0)), socket.create_server(sys.argv[1], family=socket.AF_UNIX)
for _ in range(int(sys.argv[2])): os.dup(0)
print(os.getpid(), tcp.getsockname()[1], flush=True)
while os.path.exists(sys.argv[1]): time.sleep(0.05)]], path, descriptors }, { on_line = function(line)
      local pid, port = line:match("^(%d+) (%d+)$")
      local host = hosts.select()[1]
      survey.read(host, reports.new("sh", "local"))
      machine.run { "rm", path }
      t.equal(list.map(list.filter(host.listeners, function(one) return one.pid == tonumber(pid) end),
        function(one) return one.socket or one.address .. ":" .. one.port end), { "127.0.0.1:" .. port, path })
    end })
  end
end)
