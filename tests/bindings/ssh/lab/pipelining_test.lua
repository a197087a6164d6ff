-- Requests and channels that are sent ahead to save round trips must never change a result.
-- opshost: one version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local ops = require "ops"
local own = require "bindings.ssh.lab.own_server"
local t = require "testing"
local test = t.test

local function with_host(line, fn)
  own.with_sshd({ own.host_key "ed25519", line }, function(connect)
    local host = connect { user = "root", key = lab.env "LAB_SSH_KEY" }
    fn(host, machine.temp())
    host:close()
  end)
end

local function write_and_read_in_parallel(host, folder)
  ops.each({ 0, 1, 32767, 32768, 32769, 300000 }, { parallel = 6 }, function(size)
    local path = folder .. "/" .. size
    for round = 1, 2 do
      local text = (size .. "." .. round):rep(size):sub(1, size)
      host:write_file(path, text)
      t.raises("ssh.not_found", nil, function() host:write_file(folder .. "/missing/file", "lost") end)
      t.truthy(host:read_file(path) == text and machine.read_file(path) == text, "the content of " .. path)
    end
  end)
  t.equal(#machine.list(folder), 6)
end

test("parallel calls and failed ones never reach another call's file", function()
  with_host("", write_and_read_in_parallel)
end)

test("a server whose handles are not the expected ones", function()
  with_host("Subsystem sftp /usr/bin/python3 " .. t.path("bindings/ssh/lab/other_handles.py"),
    write_and_read_in_parallel)
end)

test("a channel that was opened early is given up for a command that needs it", function()
  with_host("MaxSessions 2", function(host, folder)
    host:read { "true" }
    ops.group(function(group)
      group:spawn(function()
        host:run(ops.shell "touch begun; until [ -e go ]; do sleep 0.05; done", { tracked = true, cwd = folder })
      end)
      group:spawn(function()
        ops.wait_until(function() return machine.exists(folder .. "/begun") ~= nil end,
          { every = "20ms", timeout = "60s" })
        host:run { "touch", folder .. "/go" }
      end)
    end)
  end)
end)

test("stat names the current owner", function()
  with_host("", function(host, folder)
    for _, user in ipairs { "root", "daemon", "daemon", "bin", "sys", "games", "root" } do
      machine.run { "chown", user .. ":", folder }
      local info = host:stat(folder)
      t.equal({ info.owner, info.group }, { user, user })
    end
  end)
end)
