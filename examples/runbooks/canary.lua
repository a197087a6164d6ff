-- Releases shop-VERSION.tar.gz, which is beside this file, to the first host. The others follow if its error rate
-- stays low; otherwise the release is rolled back.
--   opshost plan canary.lua --hosts @web --balancer lb1 --prometheus http://prometheus:9090 --release 1.1
local ensure, procedure = require "ops.ensure", require "ops.procedure"
local http, service, ssh = require "http", require "ops.service", require "ssh"
local haproxy, prometheus = require "everyday.haproxy", require "everyday.prometheus"
local releases, param = require "everyday.releases", procedure.param

local RELEASES, CURRENT = "/srv/shop/releases", "/srv/shop/current"
-- It counts the good requests, so that a wrong label gives no data instead of no errors.
local ERROR_RATE = [[1 - sum(rate(http_requests_total{instance=~"$host(:[0-9]+)?", code=~"[1-4].."}[1m]))
  / sum(rate(http_requests_total{instance=~"$host(:[0-9]+)?"}[1m]))]]

return procedure.define {
  summary = "Release the shop, to a canary first", api = 2, on_failure = "rollback",
  params = {
    hosts = param.hosts { doc = "the web servers; the first one is the canary" },
    balancer = param.host { doc = "the host of HAProxy" },
    prometheus = param.string { doc = "the URL of Prometheus" },
    release = param.string { doc = "the version" },
    watch = param.duration { default = "5m", doc = "how long the canary must stay below 1% of errors" },
    min_rate = param.number { default = 0.1, doc = "the requests a second that HAProxy must send it meanwhile" },
    url = param.string { optional = true, doc = "a page that shows a server's version: http://HOST:8080/version" },
  },
  uses = { ssh = "change", http = "observe" },
  run = function(ctx, p)
    local balancer = ssh.connect { host = p.balancer, as_user = "root" }
    local function release(name)
      local host = ssh.connect { host = name, as_user = "root" }
      local on, directory = ensure.on(ctx, host), RELEASES .. "/" .. p.release
      on:archive("shop-" .. p.release .. ".tar.gz", directory)
      releases.prune(ctx, host, { directory = RELEASES, current = CURRENT, release = p.release, keep = 3 })
      local running = ctx:fact("running", function() return host:stat(CURRENT, { follow = false }).target end)
      if running == directory then return end
      local function serves(version)
        return p.url and version and function()
          local url = p.url:gsub("HOST", name)
          local is_up, problem = http.answers(url)
          if not is_up then return false, problem end
          local page = http.get(url).body
          return page:find("%f[%w.]v?" .. version:gsub("%p", "%%%0") .. "%f[^%w.-]") ~= nil, page
        end
      end
      local restart = { run = function() service.restart(host, "shop") end,
        verify = serves(p.release), verify_undo = serves(running and running:match("([^/]+)/*$")) }
      haproxy.drained(ctx, balancer, { backend = "web", server = name }, function()
        ctx:handler("restart", restart, function() on:link(CURRENT, directory) end)
      end)
    end

    local canary = p.hosts[1]
    haproxy.check(ctx, balancer, { backend = "web", servers = p.hosts, canary = canary })
    prometheus.watched(ctx, p.prometheus, "few errors on the canary", {
      query = ERROR_RATE, variables = { host = canary }, max = 0.01, duration = p.watch,
      requests = function() return haproxy.requests(balancer, { backend = "web", server = canary }) end,
      min_requests = math.ceil(p.min_rate * p.watch),
    }, function() ctx:rolling({ canary }, {}, release) end)
    ctx:rolling({ unpack(p.hosts, 2) }, { serial = 1 }, release)
  end,
}
