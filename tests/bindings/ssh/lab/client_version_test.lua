-- The OpenSSH transport with the client of the lab's version: 8.4 in the group ssh8, and else the installed one.
-- opshost: any version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local own = require "bindings.ssh.lab.own_server"
local t = require "testing"
local test = t.test

local OPSHOST = ("/proc/%s/exe"):format(machine.read_file("/proc/self/stat"):match("^%d+"))
local old_client = lab.env "LAB_DIR" .. "/artefacts/suite-bullseye-ssh/run/ssh"
local is_old = machine.exists(old_client) ~= nil

local LOG_IN = [[local ok, result = pcall(function()
  return require("ssh").connect({ host = "127.0.0.1", port = %d, user = "lab", transport = "openssh",
    known_hosts = "known", host_key = %q, password = require("ops.secret").env "LAB_SSH_PASSWORD" })
    :read { "id", "-un" }
end)
io.write(ok and result.stdout or result.code .. " " .. result.message)]]

local function log_in(host_key)
  local folder = machine.temp()
  if is_old then machine.run { "ln", "-s", old_client, folder .. "/ssh" } end
  return machine.run({ OPSHOST, "eval", LOG_IN:format(own.PORT, host_key) },
    { cwd = folder, env = { PATH = folder .. ":" .. lab.env "PATH" } }).stdout
end

test("a password answers keyboard-interactive, and a pinned key works or names the version that it needs", function()
  own.with_sshd({ own.host_key "ed25519", "UsePAM yes", "PasswordAuthentication no" }, function()
    t.equal(log_in "accept-new", "lab\n")
    local pin = machine.read({ "ssh-keygen", "-lf", lab.key "host_ed25519.pub" }).stdout:match "SHA256:%S+"
    local outcome = log_in(pin):gsub("; ssh wrote: .*", "")
    t.equal(outcome, not is_old and "lab\n" or "ssh.config lab@127.0.0.1:" .. own.PORT
      .. ": config: a pinned host_key needs OpenSSH 8.5 or newer on this machine, and `ssh -V` shows an older one: "
      .. 'upgrade it, or use transport = "libssh2"')
  end)
end)
