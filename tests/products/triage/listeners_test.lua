-- The listening sockets of a host, with their processes.
-- opshost: not portable
local list, machine, t = require "ops.list", require "local", require "testing"
local hosts, listeners = require "triage.lib.hosts", require "triage.lib.host.listeners"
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

-- The crowd has twice as many processes as the survey reads.
local SERVER = [[
import os, socket, subprocess, sys, time
idle_input, release = os.pipe()
crowd = [subprocess.Popen(["cat"], stdin=idle_input) for _ in range(int(sys.argv[3]))]
if os.fork():
    os.wait()
    os.close(release)
    sys.exit(any([one.wait() for one in crowd]))
with open("/proc/self/comm", "w") as name: name.write("one-server")
tcp, unix = socket.create_server(("127.0.0.1", 0)), socket.create_server(sys.argv[1], family=socket.AF_UNIX)
for _ in range(int(sys.argv[2])): os.dup(0)
print(os.getpid(), tcp.getsockname()[1], flush=True)
while os.path.exists(sys.argv[1]): time.sleep(0.05)]]

t.test("the survey finds the process of a port and of a socket, also among many descriptors or processes", function()
  for _, case in ipairs { { descriptors = "0", crowd = "600" }, { descriptors = "1010", crowd = "0" } } do
    local path = machine.temp() .. "/s"
    machine.read({ "python3", "-c", SERVER, path, case.descriptors, case.crowd }, { on_line = function(line)
      local pid, port = line:match("^(%d+) (%d+)$")
      local host = hosts.select()[1]
      survey.read(host, reports.new("sh", "local"))
      machine.run { "rm", path }
      t.equal(list.map(list.filter(host.listeners, function(one) return one.pid == tonumber(pid) end),
        function(one) return one.socket or one.address .. ":" .. one.port end), { "127.0.0.1:" .. port, path })
    end })
  end
end)
