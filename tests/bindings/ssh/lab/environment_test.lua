-- SetEnv and SendEnv, compared with ssh.
-- opshost: any version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local own = require "bindings.ssh.lab.own_server"
local t = require "testing"
local test = t.test

local OPSHOST = ("/proc/%s/exe"):format(machine.read_file("/proc/self/stat"):match("^%d+"))
local SHOW = "env | grep -E '^(APP_|LC_|LANG=|OTHER=)' | sort"
local SENT = "APP_A=two words\nAPP_B=\nAPP_C=set\nAPP_SENT=x=y\n"
local SCRIPT = [[local options = { host = "h", config = "config", transport = require("ops").args[1] }
local host = require("ssh").connect(options)
for _ = 1, 2 do io.write(host:read({ "sh", "-c", os.getenv "SHOW" }).stdout) end]]

test("both transports and the user's master send the variables that ssh sends, except the locale", function()
  own.with_sshd({ own.host_key "ed25519", "AcceptEnv APP_* LC_*" }, function()
    local folder = machine.temp()
    machine.write_file(folder .. "/show.lua", SCRIPT)
    machine.write_file(folder .. "/config", table.concat({ "HostName 127.0.0.1", "Port " .. own.PORT, "User keyonly",
      "IdentityFile " .. lab.env "LAB_SSH_KEY", "UserKnownHostsFile " .. folder .. "/known", "ControlPath master",
      "StrictHostKeyChecking accept-new", 'SetEnv APP_A="two words" OTHER=1 APP_B= APP_C=set', "SetEnv APP_LATE=1",
      "SendEnv LC_* APP_GONE APP_C", "SendEnv -APP_G* APP_S*", "" }, "\n"))
    local here = { cwd = folder, env = { SHOW = SHOW, APP_SENT = "x=y", APP_GONE = "1", APP_C = "sent",
      LC_TIME = "C" } }
    local function show(transport) return machine.run({ OPSHOST, "run", "show.lua", transport }, here) end
    local by_ssh = machine.run({ "ssh", "-F", "config", "h", SHOW }, here).stdout
    t.equal((by_ssh:gsub("L[%u_]+=.-\n", "")), SENT)
    for _, transport in ipairs { "libssh2", "openssh" } do
      local result = show(transport)
      t.equal(result.stdout, SENT:rep(2))
      local _, warnings = result.stderr:gsub("the server refuses the variable OTHER of SetEnv, so commands run without "
        .. "it; add it to AcceptEnv in the host's sshd_config", "")
      t.equal(warnings, 1)
    end
    machine.run({ "sh", "-c", "APP_SENT=master ssh -F config -MNf h >/dev/null 2>&1" }, here)
    local ok, result = pcall(show, "openssh")
    machine.run({ "ssh", "-F", "config", "-O", "exit", "h" }, here)
    -- Without the warning, because a master does not report a refusal.
    t.equal(ok and result.stdout .. result.stderr or result, SENT:rep(2))
  end)
end)
