-- What ssh_config decides, as ssh itself does with the same file: the way, the login, the keys, whom to trust.
-- opshost: any version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local ops = require "ops"
local ssh = require "ssh"
local t = require "testing"
local test = t.test

local port, key, known = lab.env "LAB_SSH_PORT", lab.env "LAB_SSH_KEY", lab.env "LAB_SSH_KNOWN_HOSTS"
local rest = ("Host *\n  User keyonly\n  Port %s\n  IdentityFile %s\n  UserKnownHostsFile %s\n"):format(port, key,
  known)

local function has(text, part) t.truthy(text:find(part, 1, true), text .. " has " .. part) end

local function login(host) return ssh.connect({ host = host }):read({ "id", "-un" }).stdout end

--- The login that ssh has with this configuration; the agent that it asks.
local function login_of_ssh(host, agent)
  return machine.read({ "ssh", "-F", os.getenv "HOME" .. "/.ssh/config", "-o", "BatchMode=yes", host, "id", "-un" },
    { env = { SSH_AUTH_SOCK = agent }, accept = "any" }).stdout
end

test("Match with several criteria decides the login and the way", function()
  local me = machine.read({ "id", "-un" }).stdout:gsub("\n", "")
  lab.with_config("Match originalhost 127.9.0.31 localuser " .. me .. "\n  User mon\n" .. rest, function()
    t.equal({ login "127.9.0.31", login "127.9.0.32" }, { "mon\n", "keyonly\n" })
    t.equal(login_of_ssh "127.9.0.31", "mon\n")
  end)
  local jump = 'Match originalhost 127.9.0.34 exec "test %p = ' .. port .. '"\n  ProxyJump 127.9.0.33:1\n'
  -- The port is not known yet where the program is asked.
  lab.with_config(jump .. rest, function() t.equal(login "127.9.0.34", "keyonly\n") end)
  lab.with_config(rest .. jump:gsub("%.34", ".35"), function()
    t.raises("ssh.unreachable", "keyonly@127.9.0.33:1: connect: 127.9.0.33 port 1: connection refused (on the way to "
      .. "127.9.0.35 port " .. port .. ")", function() login "127.9.0.35" end)
  end)
end)

test("a program of Match exec that does not end is ended with the connection's time", function()
  lab.with_config("Match exec \"sleep 60\"\n  User mon\n" .. rest, function()
    t.raises("ssh.config", nil, function()
      ssh.connect({ host = "127.9.0.31", connect_timeout = "1s" }):read { "true" }
    end)
  end)
end)

test("options count before the files, for the host that is asked for alone", function()
  lab.with_config(rest, function()
    local host = ssh.connect { host = "somewhere", options = { "HostName=127.9.0.35", "User mon" } }
    t.equal(host:read({ "id", "-un" }).stdout, "mon\n")
    host = ssh.connect { host = "127.9.0.35", options = { "ProxyJump=127.9.0.36" } }
    t.equal(host:read(ops.shell "echo $SSH_CONNECTION").stdout:match "%S+", "127.0.0.1")
    t.raises("usage.argument", 'options: "Prot=22" names no setting of ssh_config; did you mean Port?',
      function() ssh.connect { host = "127.9.0.35", options = { "Prot=22" } } end)
  end)
  local file = machine.temp() .. "/config"
  machine.write_file(file, rest)
  t.equal(ssh.connect({ host = "127.9.0.35", config = file }):read({ "id", "-un" }).stdout, "keyonly\n")
  machine.write_file(os.getenv "HOME" .. "/other", rest)
  t.equal(ssh.connect({ host = "127.9.0.35", config = "~/other" }):read({ "id", "-un" }).stdout, "keyonly\n")
  t.raises("ssh.config", nil, function() ssh.connect({ host = "127.9.0.35", config = "/no/such" }):alive() end)
end)

test("a ProxyCommand that is another ssh is a jump", function()
  local command = "Host 127.9.0.37\n  ProxyCommand ssh -q -p %s -W %%h:%%p keyonly@127.9.0.38\n"
  lab.with_config(command:format(port) .. rest, function() t.equal(login "127.9.0.37", "keyonly\n") end)
  lab.with_config(command:format(1):gsub("%.37", ".48") .. rest, function()
    t.raises("ssh.unreachable", nil, function() login "127.9.0.48" end)
  end)
end)

test("keys that only the agent can open, with IdentitiesOnly", function()
  local folder = machine.temp()
  local closed, public = folder .. "/closed", folder .. "/work.pub"
  machine.run({ "cp", key, closed })
  machine.run({ "ssh-keygen", "-q", "-p", "-N", "secret words", "-f", closed })
  machine.write_file(public, machine.read({ "ssh-keygen", "-y", "-f", key }).stdout, { mode = "0644" })
  lab.with_agent({ { lab.key "user_unknown" }, { key } }, function(agent)
    for _, file in ipairs { closed, public, folder .. "/work" } do
      lab.with_config(("IdentityFile %s\nIdentitiesOnly yes\nIdentityAgent %s\nUser keyonly\nPort %s\n"
        .. "UserKnownHostsFile %s\n"):format(file, agent, port, known), function()
        t.equal({ file, login_of_ssh "127.9.0.39" }, { file, "keyonly\n" })
        t.equal({ file, login "127.9.0.39" }, { file, "keyonly\n" })
      end)
      local host = lab.connect { host = "127.9.0.39", key = file, options = { "IdentityAgent=" .. agent } }
      t.equal(host:read({ "id", "-un" }).stdout, "keyonly\n")
    end
    local other = lab.key "user_ed25519_passphrase"
    t.raises("ssh.key", "keyonly@127.9.0.39:12222: auth: key " .. other .. ": the key is encrypted: give `passphrase`, "
      .. "an ops.secret; the agent at " .. agent .. " does not have it", function()
      lab.connect({ host = "127.9.0.39", key = other, options = { "IdentityAgent=" .. agent } }):alive()
    end)
  end)
  t.raises("ssh.key", "keyonly@127.9.0.39:12222: auth: key " .. closed .. ": the key is encrypted: give `passphrase`, "
    .. "an ops.secret; the agent at /no/such cannot be reached: No such file or directory", function()
    lab.connect({ host = "127.9.0.39", key = closed, options = { "IdentityAgent=/no/such" } }):alive()
  end)
  t.raises("ssh.key", "keyonly@127.9.0.39:12222: config: key " .. public .. ": it is a public key, and the agent does "
    .. "not have its private key", function() lab.connect({ host = "127.9.0.39", key = public }):alive() end)
end)

test("StrictHostKeyChecking and the files of known hosts", function()
  local folder = machine.temp()
  local new = folder .. "/new"
  local function with(lines, fn)
    lab.with_config(lines .. ("User keyonly\nPort %s\nIdentityFile %s\n"):format(port, key), fn)
  end
  local function unknown(host) t.raises("ssh.host_key_unknown", nil, function() login(host) end) end
  with("UserKnownHostsFile " .. new .. "\nStrictHostKeyChecking accept-new\n", function()
    t.equal(login "127.9.0.42", "keyonly\n")
    -- ssh may store the name as a hash.
    has(lab.is_openssh and machine.read({ "ssh-keygen", "-F", "[127.9.0.42]:12222", "-f", new }).stdout
      or machine.read_file(new), lab.by_transport("[127.9.0.42]:12222", "") .. " ssh-ed25519 ")
  end)
  with("UserKnownHostsFile " .. new .. "\nStrictHostKeyChecking no\n", function()
    t.equal(login "127.9.0.42", "keyonly\n")
    unknown "127.9.0.43"
  end)
  with("UserKnownHostsFile none\nGlobalKnownHostsFile " .. known .. "\n", function()
    t.equal(login "127.9.0.43", "keyonly\n")
  end)
  -- The port is not said.
  local line = machine.read_file(lab.key "host_ed25519.pub"):match "^%S+ %S+"
  machine.write_file(new, "127.9.0.44 " .. line .. "\n")
  with("UserKnownHostsFile " .. new .. "\n", function()
    t.equal({ login_of_ssh "127.9.0.44", login "127.9.0.44" }, { "keyonly\n", "keyonly\n" })
  end)
  machine.write_file(new, "127.9.0.46 " .. machine.read_file(lab.key "user_ed25519.pub"):match "^%S+ %S+" .. "\n")
  with("UserKnownHostsFile " .. new .. "\n", function() unknown "127.9.0.46" end)
  machine.write_file(folder .. "/revoked", line .. "\n")
  with("RevokedHostKeys " .. folder .. "/revoked\nUserKnownHostsFile " .. known .. "\n", function()
    t.raises("ssh.host_key_changed", nil, function() login "127.9.0.47" end)
  end)
end)

test("known hosts: what hides a key is said", function()
  local file = machine.temp() .. "/known"
  local line = machine.read_file(lab.key "host_ed25519.pub"):match "^%S+ %S+"
  local function message()
    return t.raises("ssh.host_key_unknown", nil,
      function() lab.connect({ host = "127.9.0.45", known_hosts = file }):alive() end).message
  end
  machine.write_file(file, "@cert-authority * " .. line .. "\n")
  has(message(), " is not in " .. file .. " (it has no certificate for the @cert-authority). Compare it")
  machine.write_file(file, "[127.9.0.45]:12222\194\160" .. line .. "\n")
  has(message(), " is not in " .. file .. " (" .. file .. ":1: a no-break space (U+00A0)")
  if lab.is_openssh then return end  -- ssh takes a byte order mark for a part of the name
  machine.write_file(file, "\239\187\191[127.9.0.45]:12222 " .. line .. "\r\n")
  t.equal(lab.connect({ host = "127.9.0.45", known_hosts = file }):alive(), true)
end)
