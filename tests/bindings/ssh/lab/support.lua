-- The sshd of the lab this test runs in.
local machine = require "local"
local ops = require "ops"
local ssh = require "ssh"

local lab = {}

function lab.env(name)
  local value = os.getenv(name)
  if not value then error(name .. " is not set: these tests run in a lab (tests/support/in_lab)", 2) end
  return value
end

--- The advice in errors that the other transport would cure.
lab.USE_OPENSSH = 'use the OpenSSH client: transport = "openssh", ssh_transport in an inventory, or '
  .. "OPSHOST_SSH_TRANSPORT"

--- True in the tests' second run, by the folder `openssh`.
lab.is_openssh = os.getenv "OPSHOST_SSH_TRANSPORT" == "openssh"

--- The expected value, where the OpenSSH client reports less or can do more.
function lab.by_transport(libssh2, openssh)
  if lab.is_openssh then return openssh end
  return libssh2
end

function lab.key(name)
  return lab.env "LAB_SSH_KEYS" .. "/" .. name
end

--- Connects to a host of the lab, with nothing to log in with but what `options` says.
function lab.connect_bare(options)
  local all = { host = "127.9.0.1", port = tonumber(lab.env "LAB_SSH_PORT"),
    known_hosts = lab.env "LAB_SSH_KNOWN_HOSTS" }
  for name, value in pairs(options) do all[name] = value end
  return ssh.connect(all)
end

--- Connects as the user with keys; `options` changes what it says.
function lab.connect(options)
  local all = { user = lab.env "LAB_SSH_KEY_USER", key = lab.env "LAB_SSH_KEY" }
  for name, value in pairs(options or {}) do all[name] = value end
  return lab.connect_bare(all)
end

--- Runs fn with this ssh_config.
function lab.with_config(text, fn)
  local folder = os.getenv "HOME" .. "/.ssh"
  machine.mkdir(folder, { mode = "0700" })
  machine.write_file(folder .. "/config", text)
  local ok, failure = pcall(fn)
  machine.delete(folder .. "/config")
  if not ok then error(failure, 0) end
end

--- Runs fn(socket) with an ssh-agent that has these keys; each is what ssh-add takes.
function lab.with_agent(keys, fn)
  local socket = machine.temp() .. "/agent"
  local pid = machine.run({ "ssh-agent", "-a", socket }).stdout:match "SSH_AGENT_PID=(%d+)"
  local ok, failure = pcall(function()
    for _, key in ipairs(keys) do
      machine.run({ "ssh-add", "-q", unpack(key) }, { env = { SSH_AUTH_SOCK = socket } })
    end
    fn(socket)
  end)
  machine.run({ "kill", pid })
  if not ok then error(failure, 0) end
end

--- Runs fn(way, link) with a relay to the server that takes `seconds` in each direction. `way` has host, port and
--- known_hosts.
function lab.with_relay(seconds, fn)
  require("support.relay").to("127.9.0.1:" .. lab.env "LAB_SSH_PORT", function(link)
    if seconds > 0 then link:set { delay = seconds } end
    local way = { host = "127.0.0.1", port = link.port, known_hosts = machine.temp() .. "/known_hosts" }
    machine.write_file(way.known_hosts, "[127.0.0.1]:" .. way.port .. " "
      .. machine.read_file(lab.key "host_ed25519.pub"))
    fn(way, link)
  end)
end

--- Breaks or mends the lab: lab.lab("freeze", "sshd").
function lab.lab(...)
  machine.run({ lab.env "LAB_COMMAND", ... }, { timeout = "30s" })
end

--- "libssh2 1.10.0": what this opshost is built with.
function lab.library()
  local libraries = machine.read(ops.shell "/proc/$PPID/exe version --libs").stdout
  return "libssh2 " .. libraries:match "libssh2%-1%-dev ([%d.]+)"
end

local function is_from_1_11() return tonumber(lab.library():match "%d+%.(%d+)") >= 11 end

--- Whether it signs and checks with RSA keys as servers want it since OpenSSH 8.8.
lab.has_rsa_sha2 = is_from_1_11
--- Whether the client that logs in has those signatures, and the -etm MACs.
function lab.has_modern_client() return lab.is_openssh or is_from_1_11() end
--- The first number of the server's version.
function lab.server() return tonumber(lab.env "LAB_SSH_MAJOR") end
--- Whether libssh2 has only the old signatures of RSA keys, and the server takes them no more.
function lab.refuses_rsa() return not lab.has_modern_client() and lab.server() > 8 end
--- Whether it reaches a Unix socket without a program on the host that carries its bytes.
lab.has_unix_channels = is_from_1_11

--- A folder on the host that this test alone uses.
function lab.folder(host)
  return (host:run({ "mktemp", "-d" }).stdout:gsub("\n", ""))
end

--- Of this process: open descriptors, and KiB of memory in use now and at most.
function lab.descriptors()
  return tonumber(machine.read(ops.shell "ls /proc/$PPID/fd | wc -l").stdout)
end

local function status(name)
  return tonumber(machine.read(ops.shell("grep " .. name .. ": /proc/$PPID/status")).stdout:match "%d+")
end

function lab.memory() return status "VmRSS" end
function lab.peak_memory() return status "VmHWM" end

return lab
