-- The HTTP frontends of HAProxy from its configuration, and its backends from `show stat`.
local addresses, list = require "triage.lib.web.addresses", require "ops.list"

---@class triage.HaproxyState  a line of `show stat`
---@field name string
---@field status string  "UP", "DOWN", "MAINT", "DRAIN", "no check", "UP 1/3", "MAINT (resolution)"
---@field age number?  seconds since the status has changed
---@field upstream string?
---@field check string  "L4CON", "L7STS"
---@field reason string

---@class triage.HaproxyProxy  a section of the configuration
---@field kind string  "frontend", "backend", "listen"
---@field name string
---@field mode string?
---@field lines string[][]
---@field servers table<string, string>  name -> address
---@field upstreams string[]
---@field has_servers boolean?
---@field checked_name string?  the Host of its health check
---@field is_disabled boolean?
---@field is_used boolean?  a frontend may send requests to it
---@field state triage.HaproxyState?
---@field states triage.HaproxyState[]  of its servers

---@alias triage.HaproxyRequest { name: string?, host_header: string?, path: string? }

local SECTIONS = { "global", "defaults", "frontend", "backend", "listen", "peers", "ring", "log-forward", "resolvers",
  "userlist" }

---@param lines string[][]
---@return triage.HaproxyProxy[]
local function sections_of(lines)
  local sections, defaults, section = {}, {}, { lines = {}, servers = {}, upstreams = {} }
  for _, words in ipairs(lines) do
    local keyword = words[1]
    if list.contains(SECTIONS, keyword) then
      local from = words[3] == "from" and defaults[words[4]] or keyword ~= "defaults" and defaults[1] or {}
      section = { kind = keyword, name = words[2] or "", mode = from.mode, default = from.default, lines = {},
        servers = {}, upstreams = {}, states = {} }
      sections[#sections + 1] = section
      if keyword == "defaults" then defaults[1], defaults[section.name] = section, section end
    elseif keyword == "mode" then section.mode = words[2]
    elseif keyword == "disabled" then section.is_disabled = true
    elseif keyword == "default_backend" then section.default = words[2]
    elseif keyword == "checked" then section.checked_name = words[2]
    elseif keyword == "server" and words[3] then
      section.has_servers, section.servers[words[2]] = true, addresses.upstream(words[3])
      section.upstreams[#section.upstreams + 1] = section.servers[words[2]]
    elseif keyword == "server-template" then section.has_servers = true
    else table.insert(section.lines, words) end
  end
  return sections
end

--- Puts the host or the path of a condition into `wanted`.
---@param words string[]  a fetch, its flags and its values
---@param wanted triage.HaproxyRequest
---@return boolean  false: no request of triage is sure to match it
local function satisfy(words, wanted)
  local fetch, method, values = (words[1] or ""):lower(), nil, {}
  for index = 2, #words do
    if words[index - 1] == "-m" then method = words[index]
    elseif words[index] == "-f" then return false
    elseif not words[index]:find("^%-") then values[#values + 1] = words[index] end
  end
  method = method or fetch:match("^[%w.]+_(%a+)") or "str"
  if fetch:find("^path") and method == "beg" and (values[1] or ""):find("^/[%w._~/-]*$") then
    wanted.path = values[1]
    return true
  end
  local is_name = fetch:find("(host)", 1, true) and (method == "str" or method == "dom" or method == "end")
  if not is_name and fetch ~= "ssl_fc_sni" then return false end
  wanted.name = addresses.name { ((values[1] or ""):gsub("^%.", "*.")) }
  wanted.host_header = wanted.name and wanted.name .. (values[1]:match(":%d+$") or "")
  return wanted.name ~= nil
end

--- The request that a `use_backend` line matches; nil if its conditions are not only hosts and paths.
---@param words string[]
---@param acls table<string, string[]>
---@return triage.HaproxyRequest?
local function request_for(words, acls)
  local wanted, index = {}, 4
  if words[3] and words[3] ~= "if" then return nil end
  while words[index] and words[index] ~= "||" and words[index] ~= "or" do
    local condition = acls[words[index]]
    if words[index] == "{" then
      condition = {}
      while words[index + 1] and words[index + 1] ~= "}" do
        index, condition[#condition + 1] = index + 1, words[index + 1]
      end
      index = index + 1
    end
    if not condition or not satisfy(condition, wanted) then return nil end
    index = index + 1
  end
  return wanted
end

--- The requests that reach the backends of a frontend.
---@param frontend table
---@param backends table<string, triage.HaproxyProxy>
---@return { name: string?, host_header: string?, hint: string?, route: triage.WebRoute }[]
local function requests_of(frontend, backends)
  local acls, found = {}, {}
  ---@param backend triage.HaproxyProxy?
  ---@param wanted triage.HaproxyRequest?
  local function add(backend, wanted)
    if not backend then return end
    backend.is_used = true
    if not wanted or not backend.has_servers then return end
    found[#found + 1] = { name = wanted.name, host_header = wanted.host_header, hint = backend.checked_name,
      route = { path = wanted.path or "/", upstreams = backend.upstreams, backend = backend } }
  end
  add(frontend.default and backends[frontend.default] or frontend.kind == "listen" and frontend or nil, {})
  for _, words in ipairs(frontend.lines) do
    if words[1] == "acl" and words[2] then acls[words[2]] = acls[words[2]] or { unpack(words, 3) } end
    if words[1] == "use_backend" and words[2] then
      add(backends[words[2]], request_for(words, acls))
      for _, backend in pairs(words[2]:find("%", 1, true) and backends or {}) do backend.is_used = true end
    end
  end
  return found[1] and found or { { route = { path = "/", upstreams = {}, may_lack_backend = true } } }
end

---@param server triage.WebServer
---@param section table
---@param backends table<string, triage.HaproxyProxy>
local function add_sites(server, section, backends)
  local is_frontend = (section.kind == "frontend" or section.kind == "listen") and not section.is_disabled
  local requests = is_frontend and requests_of(section, backends) or {}
  for _, words in ipairs(section.lines) do
    for place in ((words[1] == "bind" or words[1] == "other") and words[2] or ""):gmatch("[^,]+") do
      local address, port = addresses.split((place:gsub("^ipv[46]@", "")))
      local is_http = words[1] == "bind" and section.mode == "http" and port and not (address or ""):find("@")
      server.ports[port or 0] = true
      for _, request in ipairs(is_http and requests or {}) do
        table.insert(server.sites, { address = address, port = port, name = request.name, name_hint = request.hint,
          routes = { request.route }, tls = list.contains(words, "ssl"), certificate = request.name,
          proxy_protocol = list.contains(words, "accept-proxy"), host_header = request.host_header })
      end
    end
  end
end

---@param server triage.WebServer
---@param lines string[][]
return function(server, lines)
  local sections, backends = sections_of(lines), {}
  server.backends = list.filter(sections, function(one) return one.kind == "backend" or one.kind == "listen" end)
  for _, backend in ipairs(server.backends) do backends[backend.name] = backend end
  for _, section in ipairs(sections) do add_sites(server, section, backends) end
  for _, words in ipairs(lines) do
    local backend = words[1] == "stat" and words[3] ~= "FRONTEND" and backends[words[2]]
    if words[1] == ".if" then server.is_exact = false end
    if words[1] == "socket" then server.socket = words[2] end
    if words[1] == "stat" then server.has_states = true end
    if backend then
      local reason = list.filter({ unpack(words, 8) }, function(word) return word ~= "" end)
      if tonumber(reason[1] or "") then reason[1] = "status " .. reason[1] end
      local state = { name = words[3], status = words[4] or "", age = tonumber(words[5] or ""),
        upstream = addresses.upstream(words[6] or "") or backend.servers[words[3]], check = words[7] or "",
        reason = table.concat(reason, ", ") }
      if state.name == "BACKEND" then backend.state = state else table.insert(backend.states, state) end
    end
  end
end
