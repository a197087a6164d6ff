-- Releases shop-VERSION.tar.gz, which is beside this file, to the first host. The others follow if its error rate
-- stays low; otherwise the release is rolled back.
--   opshost plan canary.lua --hosts @web --balancer lb1 --prometheus http://prometheus:9090 --release 1.1
local ensure, procedure = require "ops.ensure", require "ops.procedure"
local health, service, ssh = require "everyday.health", require "ops.service", require "ssh"
local haproxy, prometheus = require "everyday.haproxy", require "everyday.prometheus"
local releases, param = require "everyday.releases", procedure.param

local RELEASES, CURRENT = "/srv/shop/releases", "/srv/shop/current"
-- It counts the good requests, so that a wrong label gives no data instead of no errors.
local ERROR_RATE = [[1 - sum(rate(http_requests_total{instance=~"$host(:[0-9]+)?", code=~"[1-4].."}[1m]))
  / sum(rate(http_requests_total{instance=~"$host(:[0-9]+)?"}[1m]))]]

return procedure.define {
  summary = "Release the shop, to a canary first", on_failure = "rollback",
  params = {
    hosts = param.hosts { doc = "the web servers; the first one is the canary" },
    balancer = param.host { doc = "the host of HAProxy" },
    prometheus = param.string { doc = "the URL of Prometheus" },
    release = param.string { doc = "the version" },
    watch = param.duration { default = "5m", doc = "how long the canary must stay below 1% of errors" },
    min_rate = param.number { default = 0.1, doc = "the requests a second that HAProxy must send it meanwhile" },
    url = param.string { optional = true, doc = "a page with the version: http://ADDRESS:8080/version, or with HOST" },
  },
  uses = { ssh = "change", http = "observe" },
  run = function(ctx, p)
    local balancer, canary, running, pages = ssh.connect { host = p.balancer, as_user = "root" }, p.hosts[1], {}, {}
    local function inspect(name)
      local host = ssh.connect { host = name, as_user = "root" }
      running[name] = ctx:fact("running", function()
        if not host:exists(CURRENT) then return false end  -- a first installation
        service.status(host, "shop")  -- raises for a wrong name
        return host:stat(CURRENT, { follow = false }).target or CURRENT
      end)
      pages[name] = p.url and health.page(ctx, host, p.url, { version = p.release, is_new = not running[name],
        old_version = running[name] and running[name]:match("([^/]+)/*$") or nil })
    end
    local function release(name)
      local host, page = ssh.connect { host = name, as_user = "root" }, pages[name] or {}
      local on, directory = ensure.on(ctx, host), RELEASES .. "/" .. p.release
      on:archive("shop-" .. p.release .. ".tar.gz", directory)
      releases.prune(ctx, host, { directory = RELEASES, current = CURRENT, release = p.release, keep = 3 })
      if running[name] == directory then return end
      local restart = { run = function() service.restart(host, "shop") end,
        verify = page.verify, verify_undo = page.verify_undo }
      haproxy.drained(ctx, balancer, { backend = "web", server = name }, function()
        ctx:handler("restart", restart, function() on:link(CURRENT, directory) end)
      end)
    end

    ctx:group("check", function() ctx:each(p.hosts, {}, inspect) end)
    haproxy.check(ctx, balancer, { backend = "web", servers = p.hosts, canary = canary, repairs = true })
    prometheus.watched(ctx, p.prometheus, "few errors on the canary", {
      query = ERROR_RATE, variables = { host = canary }, max = 0.01, duration = p.watch,
      requests = function() return haproxy.requests(balancer, { backend = "web", server = canary }) end,
      min_requests = math.ceil(p.min_rate * p.watch),
    }, function() ctx:rolling({ canary }, {}, release) end)
    ctx:rolling({ unpack(p.hosts, 2) }, { serial = 1 }, release)
  end,
}
