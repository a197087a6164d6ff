-- Timeouts, jobs, sockets and ready steps with su and doas.
-- opshost: one version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local methods = require "bindings.ssh.lab.as_user_methods"
local ops = require "ops"
local t = require "testing"
local test = t.test

local function in_each_case(fn)
  methods.with_server(function(connect, known_hosts)
    for name, case in pairs(methods.CASES) do
      local host = connect(unpack(case))
      local ok, failure = pcall(fn, host, case, known_hosts)
      t.truthy(ok, name .. ": " .. tostring(failure))
      host:close()
    end
  end)
end

test("a timeout kills the command, and a job outlives its channel", function()
  in_each_case(function(host)
    local failure = t.raises("ssh.timeout", nil, function() host:read({ "sleep", "7351" }, { timeout = "3s" }) end)
    t.truthy(failure.message:find("and was killed; it wrote nothing$"), failure.message)
    t.equal(machine.read({ "pgrep", "-fx", "sleep 7351" }, { accept = "any" }).stdout, "")
    local job = host:start_job("outlives", ops.shell "sleep 1; id -un")
    t.equal(job:wait_exited().stdout, "root\n")
    job:delete()
  end)
end)

test("a process that cannot be read hides no other one from a kill", function()
  methods.with_server(function(connect)
    local host = connect("root", {})
    -- In the mount namespace of this sshd. The file opens and its read fails, as with a process that has just ended.
    host:run(ops.shell "mount --bind /proc/$PPID/mem /proc/1/stat")
    t.raises("ssh.timeout", nil, function() host:read({ "sleep", "7352" }, { timeout = "3s" }) end)
    local job = host:start_job("hidden", { "sleep", "7353" })
    job:stop()
    t.equal(machine.read({ "pgrep", "-afx", "sleep 735[23]" }, { accept = "any" }).stdout, "")
    job:delete()
    host:close()
  end)
end)

test("a socket that only root may open", function()
  local socket = machine.temp { parent = "/var/tmp" } .. "/engine.sock"
  machine.run { "chmod", "755", (socket:gsub("/[^/]*$", "")) }
  local answer = socket .. ".answer"
  machine.write_file(answer, "HTTP/1.1 200 OK\r\nApi-Version: 1.41\r\nContent-Length: 2\r\nConnection: close\r\n\r\nOK")
  local pid = machine.run(ops.shell(("socat UNIX-LISTEN:%s,fork,mode=600 SYSTEM:'read line; cat %s; cat >/dev/null'"
    .. " >/dev/null 2>&1 & echo $!"):format(socket, answer))).stdout:match "%d+"
  ops.wait_until(function() return machine.exists(socket) ~= nil end, { every = "20ms", timeout = "20s" })
  local ok, failure = pcall(in_each_case, function(host)
    require("docker").connect("unix://" .. socket, { via = host }):ping()
  end)
  machine.run { "kill", pid }
  if not ok then error(failure, 0) end
end)

test("ready steps; the journal has no password", function()
  in_each_case(function(_, case, known_hosts)
    local folder, password = machine.temp(), case[2].as_user_password
    machine.write_file(folder .. "/p.lua", ([[
return require("ops.procedure").define { summary = "x", uses = { ssh = "destroy" }, run = function(ctx)
  local host = require("ssh").connect { host = "127.0.0.1", port = 12290, known_hosts = %q, key = %q, user = %q,
    as_user = "root", as_user_method = %q, as_user_password = %s }
  local on = require("ops.ensure").on(ctx, host, { backups = %q })
  on:file(%q, "new\n")
  ctx:step("tracked", { run = function() host:run { "true" } end })
end }]]):format(known_hosts, lab.env "LAB_SSH_KEY", case[1], case[2].as_user_method or "sudo",
      password and 'require("ops.secret").env "PASSWORD"' or "nil", folder .. "/backups", folder .. "/file"))
    local result = machine.run(ops.shell [[/proc/$PPID/exe run p.lua && ! grep -rF -e "$PASSWORD" state]],
      { cwd = folder, env = { OPSHOST_STATE = folder .. "/state", PASSWORD = password or methods.wrong_password } })
    t.equal({ result.exit_code, machine.read_file(folder .. "/file") }, { 0, "new\n" })
  end)
end)
