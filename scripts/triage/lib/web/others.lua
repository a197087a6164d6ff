-- The sites of Apache, Caddy, Traefik, Varnish and lighttpd.
local addresses, list = require "triage.lib.web.addresses", require "ops.list"

---@type table<string, fun(server: triage.WebServer, lines: string[][], host: triage.Host)>
local others = {}

local USUAL_PORTS = { 80, 443, 8080, 8443 }

---@param routes triage.WebRoute[]  the first one is "/"
---@param path string
---@param upstream string?
---@param target string?
local function add_route(routes, path, upstream, target)
  local is_known = list.filter(routes, function(route) return route.upstreams[1] == upstream end)[1]
  if path == "/" then
    routes[1].upstreams = { upstream }
  elseif upstream and not is_known and path:find("^/[%w._~/-]*$") then
    routes[#routes + 1] = { path = path, target = target, upstreams = { upstream } }
  end
end

---@return triage.WebRoute[]
local function new_routes() return { { path = "/", upstreams = {} } } end

---@param server triage.WebServer
---@param lines string[][]
function others.apache(server, lines)
  local main = { names = {}, routes = new_routes(), error_log = "/var/log/apache2/error.log" }
  local hosts, listens, current, location = {}, {}, main, nil
  for _, words in ipairs(lines) do
    local keyword, value = words[1], words[2] or ""
    if keyword == "listen" then listens[#listens + 1] = words
    elseif keyword == "<virtualhost" then
      current = { names = {}, routes = new_routes() }
      hosts[#hosts + 1], current.address, current.port = current, addresses.split((value:gsub(":%*$", "")))
    elseif keyword == "</virtualhost" then current = main
    elseif keyword == "<location" then location = value
    elseif keyword == "</location" then location = nil
    elseif keyword == "servername" or keyword == "serveralias" then
      table.insert(current.names, (value:gsub("^%w+://", "")))
      current.names[#current.names + 1] = words[3]
    elseif keyword == "sslengine" then current.tls = value:lower() == "on"
    elseif keyword == "sslcertificatefile" then current.certificate = value
    elseif keyword == "errorlog" then
      current.error_log = value:gsub("^%${APACHE_LOG_DIR}", "/var/log/apache2"):match("^/.*")
    elseif keyword == "proxypass" then
      local target = location and value or words[3] or "!"
      if not target:find("^ws") and target ~= "!" then
        add_route(current.routes, location or value, addresses.upstream(target) or "", target:match("://[^/]*(/.*)"))
      end
    end
  end
  for _, words in ipairs(listens) do
    local address, port = addresses.split(words[2] or "")
    local own = list.filter(hosts, function(one) return (one.port or port) == port end)
    server.ports[port or 0] = true
    for _, one in ipairs(port and (own[1] and own or { main }) or {}) do
      for _, route in ipairs(one.routes) do
        if route.upstreams[1] == "" then route.upstreams = {} end
      end
      table.insert(server.sites, { address = one.address or address, port = port, name = addresses.name(one.names),
        names = one.names,
        routes = one.routes, tls = one.tls or words[3] == "https" or port == 443 and not own[1],
        certificate = one.certificate, error_log = one.error_log or main.error_log })
    end
  end
end

--- Adds the usual web ports that the server's process has. Its other ports may carry any protocol.
---@param server triage.WebServer
---@param host triage.Host
---@param names string[]
local function add_usual_ports(server, host, names)
  for _, listener in ipairs(host.listeners) do
    local port = listener.port
    if port and listener.process == server.process and list.contains(USUAL_PORTS, port) and not server.ports[port] then
      server.ports[port] = true
      for index = 1, math.max(#names, 1) do
        table.insert(server.sites, { port = port, tls = port % 1000 == 443, name = names[index],
          certificate = names[index], routes = { { path = "/", upstreams = {}, may_lack_route = not names[1] } } })
      end
    end
  end
end

---@param server triage.WebServer
---@param lines string[][]
---@param host triage.Host
function others.caddy(server, lines, host)
  local routes = new_routes()
  for _, words in ipairs(lines) do
    if words[1] == "site" then
      routes = new_routes()
      local scheme, place = (words[2] or ""):match("^(%w+)://([^/]*)")
      local name, port = addresses.split(place or (words[2] or ""):match("^[^/]*"))
      port = port or scheme == "http" and 80 or 443
      server.ports[port] = true
      table.insert(server.sites, { port = port, name = addresses.name { name }, certificate = name, routes = routes,
        tls = scheme == "https" or not scheme and port ~= 80 and (name ~= nil or port == 443) })
    elseif words[1] == "reverse_proxy" and words[2] then
      local path = words[2]:match("^/[^*]*")
      add_route(routes, path or "/", addresses.upstream(path and words[3] or words[2]))
    end
  end
  -- Caddy opens port 80 for redirects, and its admin API, by itself.
  server.ports[2019], server.ports[80] = true, server.ports[80] or server.sites[1] ~= nil
  add_usual_ports(server, host, {})
end

---@param server triage.WebServer
---@param lines string[][]
---@param host triage.Host
function others.traefik(server, lines, host)
  local names = {}
  for _, words in ipairs(lines) do names[#names + 1] = addresses.name { words[2] } end
  add_usual_ports(server, host, names)
end

---@param server triage.WebServer
---@param _ string[][]
---@param host triage.Host
function others.lighttpd(server, _, host)
  add_usual_ports(server, host, {})
  for _, site in ipairs(server.sites) do site.routes = new_routes() end
end

--- Only `-a` has HTTP. Its other port is for its command line.
---@param server triage.WebServer
---@param lines string[][]
---@param host triage.Host
function others.varnishd(server, lines, host)
  for _, words in ipairs(lines[1] and lines or { { "listen", ":80" } }) do
    local address, port = addresses.split((words[2] or ""):gsub("^[%w_]+=", ""):match("^[^,]*"))
    server.sites[#server.sites + 1] = port and { address = address, port = port, routes = new_routes(),
      proxy_protocol = words[2]:find(",PROXY") ~= nil } or nil
  end
  for port in pairs(host.ports) do server.ports[port] = true end
end

return others
