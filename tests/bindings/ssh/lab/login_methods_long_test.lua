-- `sudo -i`, `su -` and `sudo su -` with more rules and shells, both transports, timeouts, jobs and sockets.
-- opshost: one version
local lab = require "bindings.ssh.lab.support"
local logins = require "bindings.ssh.lab.login_methods"
local machine = require "local"
local methods = require "bindings.ssh.lab.as_user_methods"
local ops = require "ops"
local t = require "testing"
local test = t.test

-- These name their transport, so their second run, by the folder `openssh`, would be the same as the first.
for _, transport in ipairs(lab.is_openssh and {} or { "libssh2", "openssh" }) do
  test(transport .. ": more rules and shells", function()
    logins.each(logins.MORE_CASES, transport, logins.check_basics)
  end)

  test(transport .. ": a timeout kills the command, and a job outlives its channel", function()
    logins.each(logins.CASES, transport, function(host, user)
      host:read { "true" }
      for _, tracked in ipairs { false, true } do
        local failure = t.raises("ssh.timeout", nil, function()
          host:run({ "sleep", "7352" }, { timeout = "3s", tracked = tracked })
        end)
        t.truthy(failure.message:find("and was killed; "), failure.message)
        t.equal(machine.read({ "pgrep", "-fx", "sleep 7352" }, { accept = "any" }).stdout, "")
      end
      local job = host:start_job("outlives", ops.shell "sleep 1; id -un")
      t.equal(job:wait_exited().stdout, user .. "\n")
      job:delete()
    end)
  end)

  test(transport .. ": a socket that only the other user may open", function()
    local folder = machine.temp { parent = "/var/tmp" }
    machine.chmod(folder, "0755")
    machine.write_file(folder .. "/answer", "HTTP/1.1 200 OK\r\nApi-Version: 1.41\r\nConnection: close\r\n\r\nOK")
    local pid = machine.run(ops.shell(("cd %s; socat UNIX-LISTEN:engine.sock,fork,mode=660,group=65534 "
      .. "SYSTEM:'read line; cat answer' >/dev/null 2>&1 & echo $!"):format(folder))).stdout:match "%d+"
    ops.wait_until(function() return machine.exists(folder .. "/engine.sock") ~= nil end, { every = "20ms" })
    local ok, failure = pcall(logins.each, logins.CASES, transport, function(host)
      require("docker").connect("unix://" .. folder .. "/engine.sock", { via = host }):ping()
    end)
    machine.run { "kill", pid }
    machine.delete(folder, { recursive = true })
    if not ok then error(failure, 0) end
  end)
end

test("a wrong password ends the attempts", function()
  logins.with_server(function(connect)
    local host = connect("/usr/bin/su -", { as_user_method = "sudo su -", as_user_password = methods.wrong_password })
    t.raises("ssh.as_user", "lab@127.0.0.1:12290: command: cannot become root: sudo rejects the password",
      function() host:read { "id" } end)
    host:close()
  end)
end)
