local procedure, ssh = require "ops.procedure", require "ssh"
local param = procedure.param

-- A connection is closed after its step, so that the lab's sshd need not hold thousands of sessions.
return procedure.define {
  summary = "One change on each host",
  params = { hosts = param.hosts { doc = "addresses of the lab" }, known_hosts = param.string { doc = "a file" } },
  uses = { ssh = "change" },
  run = function(ctx, p)
    ctx:each(p.hosts, { parallel = 50 }, function(address)
      local host = ssh.connect { host = address, port = tonumber(os.getenv "LAB_SSH_PORT"),
        user = os.getenv "LAB_SSH_KEY_USER", key = os.getenv "LAB_SSH_KEY", known_hosts = p.known_hosts }
      ctx:step("change", { run = function() host:run({ "true" }, { repeatable = true }) end })
      host:close()
    end)
  end,
}
