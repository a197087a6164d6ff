local alertmanager, haproxy = require "everyday.alertmanager", require "everyday.haproxy"
local http, procedure, ssh = require "http", require "ops.procedure", require "ssh"

return procedure.define {
  summary = "Restart a server with a silence, or drained from several balancers",
  uses = { http = "destroy", ssh = "change" },
  params = { balancers = procedure.param.strings { optional = true } },
  run = function(ctx, p)
    local function post() http.post "http://web1/restart" end
    local function restart() ctx:step("restart", { run = post, undo = post, repeatable = true }) end
    if not p.balancers then return alertmanager.silenced(ctx, "http://alerts", { instance = "web1" }, restart) end
    local balancers = {}
    for i, name in ipairs(p.balancers) do balancers[i] = ssh.connect { host = name } end
    haproxy.check(ctx, balancers, { servers = { "web1" } })
    haproxy.drained(ctx, balancers, { server = "web1" }, restart)
  end,
}
