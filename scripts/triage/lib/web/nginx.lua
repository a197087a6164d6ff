-- The sites of nginx, from the directives of its configuration.
local addresses, list = require "triage.lib.web.addresses", require "ops.list"

---@class triage.NginxBlock
---@field words string[]  its name and arguments
---@field blocks triage.NginxBlock[]
---@field lines string[][]  its own directives
---@field parent triage.NginxBlock?

---@param lines string[][]
---@return triage.NginxBlock top
---@return boolean is_balanced
local function tree(lines)
  local top = { words = {}, blocks = {}, lines = {} }
  local block, is_balanced = top, true
  for _, words in ipairs(lines) do
    if words[1] == "{" then
      block = { words = { unpack(words, 2) }, blocks = {}, lines = {}, parent = block }
      table.insert(block.parent.blocks, block)
    elseif words[1] == "}" then
      block, is_balanced = block.parent or top, is_balanced and block.parent ~= nil
    else
      table.insert(block.lines, words)
    end
  end
  return top, is_balanced and block == top
end

---@param block triage.NginxBlock
---@param name string
---@return string[][]
local function all(block, name) return list.filter(block.lines, function(words) return words[1] == name end) end

---@param block triage.NginxBlock
---@param name string
---@return triage.NginxBlock[]
local function blocks(block, name) return list.filter(block.blocks, function(one) return one.words[1] == name end) end

--- The first argument of a directive in this block, or in the nearest one around it.
---@param block triage.NginxBlock?
---@param name string
---@return string?
local function inherited(block, name)
  if not block then return nil end
  local words = all(block, name)[1]
  return words and words[2] or inherited(block.parent, name)
end

--- The directives of a block, and of all blocks in it.
---@param block triage.NginxBlock
---@param found string[][]
---@return string[][]
local function nested(block, found)
  for _, words in ipairs(block.lines) do found[#found + 1] = words end
  for _, inner in ipairs(block.blocks) do nested(inner, found) end
  return found
end

---@param lines string[][]
---@return string?
local function pass_of(lines)
  local words = list.filter(lines, function(one) return one[1]:find("_pass$") ~= nil end)[1]
  return words and words[2]
end

---@param http triage.NginxBlock
---@param pass string?
---@return string[]
local function upstreams_of(http, pass)
  if not pass then return {} end
  local name, found = pass:gsub("^%w+://", ""):match("^[^/$]*"), {}
  local group = list.filter(blocks(http, "upstream"), function(block) return block.words[2] == name end)[1]
  for _, words in ipairs(group and all(group, "server") or {}) do
    if not list.contains(words, "down") then found[#found + 1] = addresses.upstream("http://" .. words[2]) end
  end
  return group and found or { addresses.upstream(pass) }
end

--- "/", and the shortest prefix location of each other upstream. An exact location is left out: it names one action.
---@param http triage.NginxBlock
---@param server triage.NginxBlock
---@return triage.WebRoute[]
local function routes_of(http, server)
  local by_pass, passes, fallback = {}, {}, nil
  ---@param block triage.NginxBlock
  local function visit(block)
    for _, location in ipairs(blocks(block, "location")) do
      local path, pass = location.words[location.words[2] == "^~" and 3 or 2] or "", pass_of(location.lines)
      local key = pass and (pass:match("^%w+://unix:[^:]*") or pass:match("^%w+://[^/]*") or pass)
      if pass and key and path:find("^/[%w._~/-]*$") and not all(location, "internal")[1] then
        if not by_pass[key] then passes[#passes + 1] = key end
        if not by_pass[key] or #path < #by_pass[key].path then
          by_pass[key] = { path = path, target = pass:sub(#key + 1), upstreams = upstreams_of(http, pass) }
        end
      elseif path:find("^[@~]") then
        fallback = fallback or pass
      end
      visit(location)
    end
  end
  visit(server)
  local routes = list.map(passes, function(key) return by_pass[key] end)
  if not list.filter(routes, function(route) return route.path == "/" end)[1] then
    table.insert(routes, 1, { path = "/", upstreams = upstreams_of(http, fallback) })
  end
  return routes
end

--- Whether it rejects every request.
---@param server triage.NginxBlock
---@return boolean
local function rejects(server)
  if inherited(server, "ssl_reject_handshake") == "on" and not server.blocks[1] then return true end
  local root = list.filter(blocks(server, "location"), function(block) return block.words[2] == "/" end)[1]
  local words = all(server, "return")[1] or root and not pass_of(nested(server, {})) and all(root, "return")[1]
  return words and (tonumber(words[2]) or 0) >= 400 or false
end

---@param server triage.WebServer
---@param http triage.NginxBlock
---@param block triage.NginxBlock
---@param sockets table<string, table>  what all servers on an address share
local function add_sites(server, http, block, sockets)
  local names, listens = {}, all(block, "listen")
  for _, words in ipairs(all(block, "server_name")) do
    for index = 2, #words do names[#names + 1] = words[index] end
  end
  local name, routes, log = addresses.name(names), routes_of(http, block), inherited(block, "error_log")
  local closes = list.filter(nested(block, {}), function(words) return words[1] == "return" and words[2] == "444" end)
  for _, words in ipairs(listens[1] and listens or { { "listen", "80" } }) do
    local address, port = addresses.split(words[2] or "")
    if not (words[2] or ""):find("^unix:") and not list.contains(words, "quic") then
      port = port or 80
      local key = ("%s %d"):format(address, port)
      local site = { address = address, port = port, name = name, routes = routes, may_close = closes[1] ~= nil,
        names = names,
        certificate = inherited(block, "ssl_certificate"), is_catch_all = not name and rejects(block),
        error_log = log and log:find("^/") and log or "/var/log/nginx/error.log" }
      local socket = sockets[key] or { sites = {} }
      sockets[key], server.ports[port] = socket, true
      socket.tls = socket.tls or list.contains(words, "ssl") or inherited(block, "ssl") == "on"
      socket.proxy_protocol = socket.proxy_protocol or list.contains(words, "proxy_protocol")
      if list.contains(words, "default_server") or list.contains(words, "default") then socket.default = site end
      table.insert(socket.sites, site)
      table.insert(server.sites, site)
    end
  end
end

---@param server triage.WebServer
---@param lines string[][]
return function(server, lines)
  local top, is_balanced = tree(lines)
  local sockets, is_unreachable = {}, {}
  server.unread = server.unread or not is_balanced and "unbalanced braces" or nil
  for _, outer in ipairs(top.blocks) do
    for _, block in ipairs(blocks(outer, "server")) do
      if outer.words[1] == "http" then add_sites(server, outer, block, sockets) end
      for _, words in ipairs(all(block, "listen")) do
        server.ports[select(2, addresses.split(words[2] or "")) or 0] = true
      end
    end
  end
  for _, socket in pairs(sockets) do
    local default = socket.default or socket.sites[1]
    for _, site in ipairs(socket.sites) do
      site.tls, site.proxy_protocol = socket.tls, socket.proxy_protocol
      -- The only server of a port is no catch-all for others, so its `return 503` is an outage.
      site.has_neighbours = list.filter(socket.sites, function(one) return one.name ~= nil end)[1] ~= nil
      is_unreachable[site] = not site.name and site ~= default
    end
  end
  server.sites = list.filter(server.sites, function(site) return not is_unreachable[site] end)
end
