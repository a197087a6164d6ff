-- The web servers and proxies of a host, and the sites that their configurations define.
local list, settings = require "ops.list", require("triage.library").settings
local others, script = require "triage.lib.web.others", require "triage.lib.web.config_script"

--- A path, and where the server passes its requests.
---@class triage.WebRoute
---@field path string
---@field target string?  the path at the upstream, if the server replaces it
---@field upstreams string[]  as `needs` of a finding
---@field backend triage.HaproxyProxy?
---@field may_lack_backend boolean?  no backend is known to take the request, so 503 is the normal answer
---@field may_lack_route boolean?  the server's routes are unknown, so 404 shows nothing

--- A server name on a port.
---@class triage.WebSite
---@field address string?  nil: all. After `servers.read` it is the address to connect to
---@field port integer
---@field name string?
---@field host_header string?  HAProxy compares it as text, so a port in it matters
---@field names string[]?  all names as they are configured, also wildcards
---@field name_hint string?  for a site without a name: one that its upstream accepts
---@field routes triage.WebRoute[]
---@field tls boolean?
---@field proxy_protocol boolean?
---@field certificate string?  the sites of a port that have the same value send the same certificate
---@field error_log string?
---@field is_catch_all boolean?  it has no name, and rejects every request
---@field has_neighbours boolean?  its port has sites with names
---@field may_close boolean?  its configuration closes some connections without an answer

---@class triage.WebServer
---@field title string  "nginx", "HAProxy"
---@field process string
---@field unit string?
---@field has_loopback6 boolean  the host has ::1. Without it, a socket for all IPv6 addresses is reached by IPv4
---@field sites triage.WebSite[]  those that listen
---@field ports table<integer, boolean>  all ports of its configuration, also those without HTTP
---@field closed integer[]  HTTP ports of its configuration on which it does not listen
---@field is_exact boolean  its configuration has no conditions, so each of its ports should listen
---@field unread string?  a part of its configuration that could not be read
---@field backends triage.HaproxyProxy[]?
---@field socket string?  HAProxy's stats socket
---@field has_states boolean?  the socket has answered

local servers = {}

local PROCESSES = { "nginx", "openresty", "haproxy", "apache2", "httpd", "caddy", "traefik", "varnishd", "lighttpd" }
local TITLES = { haproxy = "HAProxy", apache = "Apache", caddy = "Caddy", traefik = "Traefik", varnishd = "Varnish" }
local PARSERS = setmetatable({ nginx = require "triage.lib.web.nginx",
  haproxy = (require "triage.lib.web.haproxy") }, { __index = others })

---@param process string?
---@return boolean
function servers.is_known(process) return list.contains(PROCESSES, process) end

---@param host triage.Host
---@return boolean
function servers.run_on(host)
  return list.filter(PROCESSES, function(name) return host.processes[name] ~= nil end)[1] ~= nil
end

--- The address at which the host itself reaches a site.
---@param host triage.Host
---@param server triage.WebServer
---@param site triage.WebSite
---@return string|false|nil  nil: the server does not listen there. false: a virtual address that another host has now
local function address_of(host, server, site)
  local own, wanted = host.survey.lines.address, site.address
  local literal = wanted and (wanted:find("^[%d.]+$") or wanted:find("^%x*:[%x:.]+$")) and wanted
  for _, listener in ipairs(host.listeners) do
    local is_any = listener.address == "0.0.0.0" or listener.address == "::"
    local is_own = (listener.process or server.process) == server.process
    if listener.port == site.port and is_own and (is_any or not literal or listener.address == literal) then
      local address = literal or not is_any and listener.address
        or listener.address == "::" and server.has_loopback6 and "::1" or "127.0.0.1"
      server.unit = server.unit or listener.unit
      return (not own[1] or not address:find("^[%d.]+$") or address:find("^127%.") ~= nil
        or list.contains(own, address)) and address
    end
  end
  return nil
end

--- Keeps the sites that listen, each once.
---@param host triage.Host
---@param server triage.WebServer
local function locate(host, server)
  local is_known, is_open, all = {}, {}, server.sites
  server.sites = list.filter(all, function(site)
    local address = address_of(host, server, site)
    local key = ("%s %d %s %s"):format(address, site.port, site.name, site.routes[1].path)
    local is_new = address and not is_known[key]
    site.address, is_known[key], is_open[site.port] = address or nil, true, is_open[site.port] or address ~= nil
    return is_new or false
  end)
  -- A server without any listener here may run in another network namespace.
  local is_here = server.sites[1]
    or list.filter(host.listeners, function(one) return one.process == server.process end)[1]
  for _, site in ipairs(server.is_exact and is_here and all or {}) do
    if not is_open[site.port] then server.closed[#server.closed + 1], is_open[site.port] = site.port, true end
  end
end

--- Reads the configurations with one command.
---@param host triage.Host
---@return triage.WebServer[]
function servers.read(host)
  local result = host:read(script(PROCESSES, math.ceil(settings.timeout * 0.25)))
  local found, is_complete = {}, false
  for line in (result.stdout_tail or result.stdout):gmatch("[^\n]+") do
    local words, last = {}, found[#found]
    for word in (line:gsub("\t+$", "") .. "\t"):gmatch("([^\t]*)\t") do words[#words + 1] = word end
    is_complete = words[1] == "end" and result.stdout_dropped == 0
    if words[1] == "product" then
      found[#found + 1] = { product = words[2], lines = {}, server = { title = TITLES[words[2]] or words[2],
        process = words[3], has_loopback6 = words[4] == "1", sites = {}, ports = {}, closed = {},
        is_exact = words[2] == "nginx" or words[2] == "haproxy" } }
    elseif last and words[1] == "unread" then
      last.server.unread = last.server.unread or words[2]
    elseif last and not is_complete then
      table.insert(last.lines, words)
    end
  end
  if not is_complete and not found[1] then
    error("the web servers cannot be listed: " .. (result.stderr:match("[^\n]+") or "no error message"), 0)
  end
  return list.map(found, function(one)
    one.server.unread = one.server.unread or not is_complete and "the end of a long or damaged configuration" or nil
    PARSERS[one.product](one.server, one.lines, host)
    locate(host, one.server)
    return one.server
  end)
end

--- The same, once for all checks of a host.
---@param host triage.Host
---@return triage.WebServer[]
function servers.of(host)
  return servers.run_on(host) and host:once(servers, function() return servers.read(host) end) or {}
end

return servers
