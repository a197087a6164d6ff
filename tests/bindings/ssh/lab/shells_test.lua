-- Logins that print text, start no command, or have a sudo that wants a terminal; and what a tracked command inherits.
-- opshost: one version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local ops = require "ops"
local own = require "bindings.ssh.lab.own_server"
local secret = require "ops.secret"
local service = require "ops.service"
local t = require "testing"
local test = t.test

local NAME = "keyonly@127.0.0.1:12290"
local GREETING = [[printf 'Loading profile... \033]0;title\007'; printf 'no mail' >&2]]

test("a greeting is in no checksum, copy or line, also with an external sftp-server", function()
  own.with_login({ startup = GREETING, sshd = { "Subsystem sftp /usr/lib/openssh/sftp-server" } }, function(host)
    local here = machine.temp() .. "/file"
    machine.write_file(here, "content")
    host:put(here, "-")
    t.equal(host:checksum "-", machine.checksum(here))
    for _, options in ipairs { {}, { tracked = true }, { pty = true } } do
      local lines = {}
      options.on_line = function(line) lines[#lines + 1] = line:gsub("\r", "") end
      host:run({ "echo", "one" }, options)
      t.equal(lines, { "one" })
    end
  end)
end)

test("a login that starts no command gives no answer", function()
  local function refused(host, wrote)
    t.raises("ssh.shell", NAME .. ": command: the login did not start it: check the user's login shell, its startup "
      .. "files, and ForceCommand; " .. wrote, function() host:read({ "test", "-e", "/" }, { accept = { 0, 1 } }) end)
  end
  own.with_login({ shell = "/bin/false" }, function(host) refused(host, "it wrote nothing") end)
  own.with_login({ sshd = { "ForceCommand echo Please log in as admin" } }, function(host)
    refused(host, "nothing on stderr; stdout: Please log in as admin")
    t.raises("ssh.shell", nil, function() host:read_file "/etc/passwd" end)
  end)
end)

test("a login with only SFTP still replaces files", function()
  own.with_login({ sshd = { "ForceCommand internal-sftp" } }, function(host)
    for _, content in ipairs { "1", "2", "3" } do host:write_file("file", content) end
    t.equal(host:read_file "file", "3")
  end)
end)

test("a login with only SFTP copies, appends and renames", function()
  own.with_login({ sshd = { "ForceCommand internal-sftp" } }, function(host)
    local here = machine.temp() .. "/file"
    machine.write_file(here, "1")
    host:put(here, "new")
    host:append_file("new", "2")
    host:rename("new", "done")
    host:get("done", here)
    t.equal(machine.read_file(here), "12")
    t.raises("ssh.checksum", NAME .. ": this login has only SFTP, and cannot run sha256sum; set checksum = false",
      function() host:put(here, "checked", { checksum = true }) end)
    t.equal(host:exists "checked", nil)
  end)
end)

-- Like script of util-linux 2.23.2, it exits with 0 once its input has ended. It looks at that only before the start.
local OLD_SCRIPT = [[#!/bin/bash
if read -r -t 0; then exit 0; fi
exec /usr/bin/script "$@"
]]

test("requiretty: a script(1) that exits at the end of its input still gives the exit code", function()
  local folder = machine.temp()
  machine.write_file(folder .. "/script", OLD_SCRIPT, { mode = "0755" })
  machine.chmod(folder, "0755")
  local prepare = ("mount --bind %s /usr/local/bin"):format(folder)
  own.with_login({ sudoers = "Defaults requiretty", prepare = prepare }, function(host)
    t.equal(host:read({ "sh", "-c", "command -v script" }).stdout, "/usr/local/bin/script\n")
    local result = host:read(ops.shell "id -un; cat; exit 7", { as_user = "root", stdin = "input", accept = "any" })
    t.equal({ result.exit_code, result.stdout }, { 7, "root\ninput" })
  end)
end)

test("a command that is too long to quote twice runs in a POSIX shell, and not at all in others", function()
  local word = ("'"):rep(5000) .. "\n\nend\n"
  own.with_login({}, function(host) t.equal(host:read({ "printf", "%s", word }).stdout, word) end)
  for _, shell in ipairs { "/usr/bin/tcsh", "/usr/bin/fish" } do
    own.with_login({ shell = shell }, function(host)
      t.raises("ssh.shell", nil, function() host:run { "echo", word, "\ntouch ran\n" } end)
      t.equal(host:exists "ran", nil)
    end)
  end
end)

test("requiretty: files, jobs and commands work as another user, with a password and with a single program", function()
  own.with_login({ sudoers = "Defaults requiretty" }, function(host, connect)
    local bytes = ("\0\3\4\r\n\127\255"):rep(20000)
    host:write_file("file", bytes, { as_user = "root" })
    t.equal(host:read_file("file", { as_user = "root" }) == bytes, true)
    local with_password = connect { user = "lab", key = lab.env "LAB_SSH_KEY" }
    local job = with_password:start_job("requiretty", { "id", "-un" },
      { as_user = "keyonly", as_user_password = secret.env "LAB_SSH_PASSWORD" })
    t.equal(job:wait_exited({ every = "20ms" }).stdout, "keyonly\n")
    t.equal(connect({ user = "mon", key = lab.env "LAB_SSH_KEY" }):read({ "id", "-un" }, { as_user = "root" }).stdout,
      "root\n")
    local late = t.raises("ssh.timeout", nil, function()
      host:run({ "sleep", "600" }, { as_user = "root", timeout = "1s" })
    end)
    t.truthy(not late.message:find "may still run", late.message)
  end)
end)

test("sudo's demand for a password is no exit code, although another rule needs none", function()
  own.with_login({ sudoers = "mon ALL=(root) PASSWD: /usr/bin/test" }, function(_, connect)
    t.raises("ssh.as_user", nil, function()
      connect({ user = "mon", key = lab.env "LAB_SSH_KEY" }):read({ "test", "-e", "/" },
        { as_user = "root", accept = { 0, 1 } })
    end)
  end)
end)

test("a tracked command and a job ignore the same signals as a plain command", function()
  local host, command = lab.connect(), { "grep", "SigIgn", "/proc/self/status" }
  local plain = host:run(command).stdout
  t.equal(host:run(command, { tracked = true }).stdout, plain)
  t.equal(host:run(command, { tracked = true, on_line = function() end }).stdout, plain)
  t.equal(host:start_job("signals", command):wait_exited({ every = "20ms" }).stdout, plain)
end)

test("a full disk never cuts the output of a tracked command silently", function()
  local home = machine.read_file("/etc/passwd"):match "\nkeyonly:[^:]*:%d+:%d+:[^:]*:([^:]*):"
  own.with_login({ prepare = "mount -t tmpfs -o size=512k,uid=7002 none " .. home }, function(host)
    -- A short output is complete, although the command itself fills the disk.
    local filling = host:run(ops.shell "cat /dev/zero >filler 2>/dev/null || echo done", { tracked = true })
    t.equal(filling.stdout, "done\n")
    host:delete "filler"
    local folder = home .. "/.opshost/jobs/" .. machine.read({ "uname", "-n" }).stdout:gsub("\n", "") .. "/list"
    local cut = host:run(ops.shell "seq 100000 || true", { tracked = "list" })
    t.equal({ cut.exit_code, cut.disk_full, cut.stdout_tail:sub(1, 4) }, { 0, true, "1\n2\n" })
    t.raises("command.output_cut", "the command's stdout may be incomplete, because the host's disk was full",
      function() return cut.stdout end)
    t.raises("command.output_cut", function() return host:job("list"):wait_exited().stderr end)
    local failure = t.raises("ssh.no_space", NAME .. ": job list ended with exit code 0, but its output may be "
      .. "incomplete: the disk of " .. folder .. " was full; free some space there, or run it with tracked = false",
      function() host:run(ops.shell "seq 100000 || true", { tracked = "list", on_line = function() end }) end)
    t.equal(failure.maybe_applied, true)
    t.raises("ssh.no_space", nil, function() for _ in host:job("list"):follow() do end end)
    -- A nearly full disk has room for a short output.
    host:job("list"):delete()
    host:run(ops.shell "cat /dev/zero >filler 2>/dev/null || truncate -s -48K filler", { tracked = false })
    t.equal(host:run({ "echo", "short" }, { tracked = true }).stdout, "short\n")
  end)
end)

test("ops.service finds `service` outside of the login's PATH", function()
  local scripts = machine.temp()
  machine.write_file(scripts .. "/db", "#!/bin/sh\necho db is running.\n", { mode = "0755" })
  machine.chmod(scripts, "0755")
  own.with_login({ startup = "PATH=/usr/bin:/bin", prepare = "mount --bind " .. scripts .. " /etc/init.d" },
    function(host)
      t.equal(service.status(host, "db").state, "running")
      t.equal(service.restart(host, "db", { as_user = "root" }).state, "running")
    end)
end)
