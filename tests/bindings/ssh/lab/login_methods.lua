-- An sshd with the real sudo and su, whose sudoers rules a test replaces. The profiles of root and of the accounts
-- `in_dash`, `in_tcsh` and `in_fish` print text, and set FROM_PROFILE.
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local methods = require "bindings.ssh.lab.as_user_methods"
local own = require "bindings.ssh.lab.own_server"
local ssh = require "ssh"
local t = require "testing"

local logins = {}

local SHELLS = { in_dash = "/bin/dash", in_tcsh = "/usr/bin/tcsh", in_fish = "/usr/bin/fish" }
local PROFILES = {
  [".profile"] = "echo Welcome; printf 'no line break' >&2; export FROM_PROFILE=yes\n",
  [".login"] = "echo Welcome\n", [".cshrc"] = "setenv FROM_PROFILE yes\n",
  [".config/fish/config.fish"] = "echo Welcome; set -x FROM_PROFILE yes\n",
}

local function home_of(uid)
  local home = machine.temp { parent = "/var/tmp" }
  for name, text in pairs(PROFILES) do machine.write_file(home .. "/" .. name, text, { parents = true }) end
  machine.run { "chown", "-R", tostring(uid), home }
  return home
end

--- Runs fn(connect, known_hosts). connect(rule, options) allows the login `lab` only that, and connects as it.
function logins.with_server(fn)
  local folder, homes, uid = machine.temp(), { home_of(0) }, 7300
  local passwd, shadow = machine.read_file("/etc/passwd"):gsub(":/root:", ":" .. homes[1] .. ":"), ""
  for name, shell in pairs(SHELLS) do
    uid = uid + 1
    homes[#homes + 1] = home_of(uid)
    passwd = passwd .. ("%s:x:%d:65534::%s:%s\n"):format(name, uid, homes[#homes], shell)
    shadow = shadow .. name .. ":*:19000::::::\n"
  end
  local hash = machine.read({ "openssl", "passwd", "-6", "-stdin" }, { stdin = methods.ROOT_PASSWORD }).stdout
  machine.write_file(folder .. "/etc/shadow", "root:" .. hash:match "%S+" .. machine.read_file("/etc/shadow")
    :match "^root:[^:]*(.*)" .. shadow, { parents = true, mode = "0600" })
  machine.write_file(folder .. "/etc/passwd", passwd)
  machine.write_file(folder .. "/etc/group", machine.read_file "/etc/group")
  machine.write_file(folder .. "/etc/sudoers", "Defaults !fqdn\n@include " .. folder .. "/rules\n", { mode = "0440" })
  local known_hosts = folder .. "/known_hosts"
  machine.write_file(known_hosts, ("[127.0.0.1]:%d %s"):format(own.PORT, machine.read_file(lab.key "host_ed25519.pub")))
  local ok, failure = pcall(own.with_sshd, { own.host_key "ed25519" }, function()
    fn(function(rule, options)
      machine.write_file(folder .. "/rules", "lab ALL=(ALL) " .. rule .. "\n", { mode = "0440" })
      local all = { host = "127.0.0.1", port = own.PORT, known_hosts = known_hosts, user = "lab",
        key = lab.env "LAB_SSH_KEY", as_user = "root" }
      for name, value in pairs(options) do all[name] = value end
      return ssh.connect(all)
    end, known_hosts)
  end, ("mount -t overlay overlay -o lowerdir=%s/etc:/etc /etc"):format(folder))
  machine.run { "rm", "-rf", unpack(homes) }
  if not ok then error(failure, 0) end
end

--- Calls fn(host, user) for each case: { rule, method, password, user }.
function logins.each(cases, transport, fn)
  logins.with_server(function(connect)
    for _, case in ipairs(cases) do
      local host = connect(case[1], { as_user_method = case[2], as_user_password = case.password, as_user = case.user,
        transport = transport })
      local ok, failure = pcall(fn, host, case.user or "root")
      t.truthy(ok, ("%s with the rule %s: %s"):format(case[2], case[1], tostring(failure)))
      host:close()
    end
  end)
end

logins.CASES = {
  { "NOPASSWD: ALL", "sudo -i" },
  { "NOPASSWD: /usr/bin/su - root -c *", "sudo su -" },
  { "/usr/bin/su -", "sudo su -", password = methods.password_of_lab },
  { "NOPASSWD: /usr/bin/su - in_dash", "sudo su -", user = "in_dash" },
  { "/bin/false", "su -", password = methods.password_of_root },
}

logins.MORE_CASES = {
  { "ALL", "/usr/bin/sudo -Hi", password = methods.password_of_lab },
  { "/usr/bin/su", "sudo su -", password = methods.password_of_lab },
  { "NOPASSWD: /usr/bin/su -", "sudo su -", password = methods.password_of_lab },
  { "/usr/bin/su - in_dash", "sudo su -", password = methods.password_of_lab, user = "in_dash" },
  { "NOPASSWD: /usr/bin/su -\nDefaults requiretty, use_pty", "sudo su -" },
  { "NOPASSWD: ALL", "sudo -i", user = "in_tcsh" },
  { "NOPASSWD: ALL", "sudo -i", user = "in_fish" },
  { "NOPASSWD: ALL", "sudo su -", user = "in_tcsh" },
}

local BYTES = {}
for code = 0, 255 do BYTES[#BYTES + 1] = string.char(code) end
BYTES = table.concat(BYTES)

--- Commands, tracked commands and files.
function logins.check_basics(host, user)
  local word, input = BYTES:sub(2) .. "$HOME ~101 \\n\n", BYTES:rep(400) .. "\r\nPassword: "
  local result = host:read({ "sh", "-c", 'printf "%s %s" "$(id -un)" "$FROM_PROFILE" >&2; printf %s "$0"; cat; exit 7',
    word }, { stdin = input, accept = { 7 } })
  t.equal({ result.stdout == word .. input, result.stderr }, { true, user .. " yes" })
  result = host:run({ "sh", "-c", 'echo "$PWD $PLAIN $TOKEN"' },
    { tracked = true, cwd = "/usr", env = { PLAIN = "$a", TOKEN = methods.wrong_password } })
  t.equal(result.stdout, "/usr $a not-the-password\n")
  host:write_file("file", input, { mode = "0600" })
  t.equal({ host:read_file "file" == input, host:read({ "stat", "-c", "%U", "file" }).stdout }, { true, user .. "\n" })
end

return logins
