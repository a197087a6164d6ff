-- The area "web": whether web servers and proxies serve.
local list, machine = require "ops.list", require "local"
local requests, servers = require "triage.lib.web.requests", require "triage.lib.web.servers"
local addresses, urls = require "triage.lib.web.addresses", require "triage.lib.web.urls"

---@param report triage.Report
---@param all triage.WebRequest[]
---@param read fun(argv: string[]): table
---@param host string?  nil: the host of the check
local function request_urls(report, all, read, host)
  for index, answer in ipairs(all[1] and requests.send(read, all) or {}) do
    local request = all[index]
    if answer.failure == "no_client" then
      report:not_seen(requests.url(request) .. " (needs curl)", host)
    elseif requests.has_failed(answer) then
      report:problem { host = host, stage = "symptom", harms = true, next = { sh = requests.command(request) },
        text = "the server " .. requests.describe(request, answer), hint = requests.hint(answer),
        needs = { addresses.upstream(addresses.join(request.address, request.port)) } }
    end
  end
end

---@param _ triage.Host[]
---@param report triage.Report
---@param site triage.Site
local function site_urls(_, report, site)
  request_urls(report, urls.of_site(site), function(argv)
    return machine.read(argv, { accept = "any", grace = 0.2 })
  end, "local")
end

--- Also in a container with the host's network, whose configuration triage cannot read.
---@param host triage.Host
---@return boolean
local function has_server(host)
  return servers.run_on(host)
    or list.filter(host.listeners, function(one) return one.port ~= nil and servers.is_known(one.process) end)[1] ~= nil
end

---@param host triage.Host
---@return boolean
local function has_urls(host) return host.reachable and host.vars.triage_urls ~= nil end

---@type triage.Area
return {
  name = "web",
  applies = function(host) return has_server(host) or has_urls(host) end,
  without_hosts = urls.are_listed,
  checks = {
    { name = "web.requests", applies = has_server, host = require "triage.lib.web.sites" },
    { name = "web.backends", applies = function(host) return host.processes.haproxy ~= nil end,
      host = require "triage.lib.web.backends" },
    { name = "web.host_urls", applies = has_urls, host = function(host, report)
      request_urls(report, urls.of_host(host), function(argv) return host:read(argv) end)
    end },
    { name = "web.urls", applies = function() return false end, site = site_urls },
  },
}
