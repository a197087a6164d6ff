-- Changes a setting on a fleet of web servers, a few hosts at a time. Each host is taken out of the load balancer,
-- changed, restarted, and put back once it answers. The first failure stops the procedure. `opshost resume`
-- continues it, `opshost resume last --rollback` undoes everything.
--
--   opshost plan examples/procedures/rolling_restart.lua --hosts web1,web2,web3 --workers 8
--
-- Each host needs these files in `folder`: `webctl start|stop`, `web.conf` with a line "workers=4", and
-- `health`, whose text the server sends to the load balancer ("serving" or "out").
local ensure, http, procedure, ssh = require "ops.ensure", require "http", require "ops.procedure", require "ssh"
local param = procedure.param

return procedure.define {
  summary = "Set the number of workers of web servers, a few hosts at a time",
  params = {
    hosts = param.hosts { doc = "the web servers" },
    workers = param.integer { doc = "the new number of workers" },
    port = param.integer { default = 8080, doc = "HTTP port of the servers" },
    folder = param.string { default = "/srv/web", doc = "folder of the service; {host} becomes the host's name" },
    batch = param.integer { default = 2, doc = "number of hosts at a time" },
  },
  uses = { ssh = "change", http = "observe" },
  run = function(ctx, p)
    ctx:rolling(p.hosts, { serial = p.batch }, function(name)
      local host, folder = ssh.connect { host = name }, (p.folder:gsub("{host}", name))
      local on, conf = ensure.on(ctx, host), folder .. "/web.conf"
      local before = ctx:fact("workers before", function() return host:read_file(conf):match("workers=(%d+)") end)
      if before == tostring(p.workers) then return end

      on:file(folder .. "/health", "out", { name = "take out" })
      ctx:handler("restart", {
        run = function()
          host:run { folder .. "/webctl", "stop" }
          host:run { folder .. "/webctl", "start" }
        end,
        verify = function() return http.answers("http://" .. name .. ":" .. p.port .. "/", { proxy = "none" }) end,
      }, function()
        on:line(conf, "workers=" .. p.workers, { match = "^workers=" })
      end)
      on:file(folder .. "/health", "serving", { name = "put back" })
    end)
  end,
}
