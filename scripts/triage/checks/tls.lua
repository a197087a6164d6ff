-- The area "tls": server certificates that clients reject, or that expire soon. It reads what a server sends, not its
-- files: a renewed file that the server has not loaded is a common cause of an outage.
local k8s, list, machine, ops = require "k8s", require "ops.list", require "local", require "ops"
local clusters, mysql = require "triage.checks.kubernetes.clusters", require "triage.checks.mysql.server"
local addresses, urls = require "triage.lib.web.addresses", require "triage.lib.web.urls"
local certificates, web = require "triage.lib.tls.certificates", require "triage.lib.web.servers"
local settings, trust = require("triage.library").settings, require "triage.lib.tls.trust"

local MOST_HANDSHAKES = 30

---@param argv string[]
---@return table
local function read_here(argv) return machine.read(argv, { accept = "any", grace = 0.2 }) end

---@param host triage.Host
---@return integer[]  the ports with TLS on which something listens
local function ports_of(host)
  local ports, zk_port = {}, (host.vars.zk_tls or host.vars.zk_ca_file) and host.vars.zk_port
  local given = host.vars.triage_tls_ports or settings.tls.ports
  local text = (type(given) == "table" and table.concat(given, ",") or tostring(given)) .. "," .. tostring(zk_port)
  for digits in text:gmatch("%d+") do
    local port = tonumber(digits)
    if host.ports[port] and not list.contains(ports, port) then ports[#ports + 1] = port end
  end
  return ports
end

--- MariaDB shows its certificate only to a session with TLS. A handshake without a login comes only from the loopback
--- address, because the server blocks any other address after max_connect_errors of them.
---@param host triage.Host
---@param report triage.Report
---@param read function
local function of_mysql(host, report, read)
  local seen = mysql.of(host)
  local values, port = seen.values, mysql.port(host)
  local target = { owner = "MySQL", addresses = { "127.0.0.1:" .. port }, options = "-starttls mysql",
    subjects = { "port:" .. port } }
  if (values.ssl_server_not_after or "") ~= "" then
    certificates.judge(report, target, { from = values.ssl_server_not_before, to = values.ssl_server_not_after },
      { sql = "SHOW GLOBAL VARIABLES LIKE 'ssl_c%'" })
    return
  end
  if host.reachable and (values.have_ssl == "YES" or seen.failure and seen.failure.code == "mysql.tls") then
    certificates.probe(report, { target }, read)
  elseif values.have_ssl == "YES" or seen.failure then
    -- mysql.status says why the server cannot be queried.
    report:not_seen("the certificate of MySQL", nil, seen.failure and false)
  end
end

---@param host triage.Host
---@return boolean
local function has_mysql(host) return mysql.has_login(host) and mysql.runs_on(host) end

--- One target for each certificate of the web servers, catch-all servers last.
---@param host triage.Host
---@return triage.TlsTarget[]
---@return table<integer, boolean>  their ports
local function web_targets(host)
  local targets, catch_alls, is_known, ports = {}, {}, {}, {}
  for _, server in ipairs(web.of(host)) do
    for _, site in ipairs(server.sites) do
      local address = addresses.join(site.address, site.port)
      local key = ("%s %s %s"):format(address, site.name and site.certificate, site.name ~= nil)
      if site.tls and not is_known[key] then
        is_known[key], ports[site.port] = true, true
        table.insert(site.is_catch_all and catch_alls or targets, { addresses = { address },
          owner = "port " .. site.port .. (site.name and " for " .. site.name or ""), is_catch_all = site.is_catch_all,
          options = site.name and "-servername " .. site.name, subjects = { "port:" .. site.port } })
      end
    end
  end
  for _, target in ipairs(catch_alls) do targets[#targets + 1] = target end
  return targets, ports
end

---@param requests triage.WebRequest[]
---@return triage.TlsTarget[]
local function url_targets(requests)
  return list.map(list.filter(requests, function(request) return request.tls == true end), function(request)
    local address = addresses.join(request.address, request.port)
    return { owner = address, addresses = { address }, options = "-servername " .. request.address }
  end)
end

---@param host triage.Host
---@param report triage.Report
---@param read function
local function of_ports(host, report, read)
  local found, is_web = web_targets(host)
  local targets = host.reachable and url_targets(urls.of_host(host)) or {}
  for _, port in ipairs(list.filter(ports_of(host), function(port) return not is_web[port] end)) do
    local listener = list.filter(host.listeners, function(one) return one.port == port end)[1]
    local own = listener and addresses.split(addresses.join(listener.address, port))
    targets[#targets + 1] = { owner = "port " .. port, subjects = { "port:" .. port },
      addresses = { addresses.join(own or "127.0.0.1", port), not own and addresses.join("::1", port) or nil } }
  end
  for _, target in ipairs(found) do targets[#targets + 1] = target end
  if #targets > MOST_HANDSHAKES then
    report:not_seen(("%d certificates after the first %d"):format(#targets - MOST_HANDSHAKES, MOST_HANDSHAKES))
    targets = { unpack(targets, 1, MOST_HANDSHAKES) }
  end
  if targets[1] then certificates.probe(report, targets, read) end
end

---@param requests triage.WebRequest[]
---@return triage.TlsClient[]
local function url_clients(requests)
  local clients = {}
  for _, request in ipairs(requests) do clients[#clients + 1] = trust.client_of_url(request) end
  return clients
end

--- Sites that share a certificate are verified one by one, because it may lack the name of one.
---@param host triage.Host
---@param report triage.Report
---@param read function
local function of_names(host, report, read)
  local clients = host.reachable and url_clients(urls.of_host(host)) or {}
  local of_aliases = {}
  for _, server in ipairs(web.of(host)) do
    for _, site in ipairs(server.sites) do
      for index, client in ipairs(trust.clients_of(site)) do
        table.insert(index == 1 and clients or of_aliases, client)
      end
    end
  end
  -- The number of handshakes is limited, and each site should get one.
  for _, client in ipairs(of_aliases) do clients[#clients + 1] = client end
  trust.verify(report, clients, read)
end

---@param host triage.Host
---@param report triage.Report
local function servers(host, report)
  ---@param argv string[]
  ---@return table
  local function read(argv) return host:read(argv) end
  ops.group(function(group)
    if has_mysql(host) then group:spawn(of_mysql, host, report, read) end
    group:spawn(of_ports, host, report, read)
    group:spawn(of_names, host, report, read)
  end)
end

---@param cluster triage.Cluster
---@param report triage.Report
---@return nil
local function api_server(cluster, report)
  clusters.probe(cluster)
  local wanted, code = cluster.options.context, cluster.failure and cluster.failure.code
  local context = (cluster.has_answer or code == "k8s.tls") and list.filter(
    k8s.contexts { kubeconfig = cluster.options.kubeconfig },
    function(one) return one.name == wanted or not wanted and one.current end)[1]
  local address = context and (context.server or ""):match("^https://([^/]+)")
  if not address then
    -- kubernetes.api says why a cluster cannot be queried.
    return report:not_seen("the certificate of the API server", cluster.name, cluster.failure and false)
  end
  certificates.probe(report,
    { { owner = "the API server", addresses = { address:find(":%d+$") and address or address .. ":443" },
      subjects = { "certificate:" .. cluster.name } } },
    read_here, { host = cluster.name, runs_on = "local" })
end

local secrets = clusters.check("the TLS Secrets", require "triage.lib.tls.secrets")

---@param hosts triage.Host[]
---@param report triage.Report
---@param site triage.Site
local function of_clusters(hosts, report, site)
  ops.group(function(group)
    group:spawn(secrets, hosts, report, site)
    for _, cluster in ipairs(clusters.of(site)) do group:spawn(api_server, cluster, report) end
  end)
end

---@param _ triage.Host[]
---@param report triage.Report
---@param site triage.Site
local function of_urls(_, report, site)
  local listed = urls.of_site(site)
  ops.group(function(group)
    group:spawn(certificates.probe, report, url_targets(listed), read_here, { host = "local", runs_on = "local" })
    group:spawn(trust.verify, report, url_clients(listed), read_here, "local")
  end)
end

---@param site triage.Site
---@return boolean
local function has_clusters(site) return clusters.of(site)[1] ~= nil end

---@return boolean
local function no_host() return false end

---@type triage.Area
return {
  name = "tls",
  applies = function(host)
    return has_mysql(host) or ports_of(host)[1] ~= nil or web.run_on(host) or host.vars.triage_urls ~= nil
  end,
  without_hosts = has_clusters,
  checks = {
    { name = "tls.servers", host = servers },
    { name = "tls.kubernetes", site = of_clusters, applies = no_host },
    { name = "tls.urls", site = of_urls, applies = no_host, without_hosts = urls.are_listed },
  },
}
