-- Finds the servers of a cluster: the source of each known server, and the readers of its binary log.
local list, ops, secret = require "ops.list", require "ops", require "ops.secret"
local arguments, probe = require "mysql_ha.lib.discovery.arguments", require "mysql_ha.lib.discovery.probe"
local readers = require "mysql_ha.lib.readers"

-- Where an address comes from, the best first. The operator may have given that of a proxy, which later leads to
-- another server; replicas seldom use one, and their name for a source is the one in its certificate.
local OF_A_REPLICA, GIVEN, REPORTED, CONNECTED_FROM = 1, 2, 3, 4

---@class mysql_ha.Route: mysql_ha.Address
---@field rank integer
---@field from mysql_ha.Found?  the server that has named it

---@class mysql_ha.Search
---@field options mysql_ha.DiscoverOptions
---@field password any
---@field servers mysql_ha.Found[]
---@field answers table<string, { server: mysql_ha.Found?, failure: table? }>  by HOST:PORT
local Search = {}
Search.__index = Search

---@param address mysql_ha.Address
---@return string
local function text_of(address)
  return (address.host:find(":") and "[%s]:%d" or "%s:%d"):format(address.host, address.port)
end

--- A loopback address means the host of the server that has named it.
---@param from mysql_ha.Found
---@param host string
---@param port integer
---@param rank integer
---@return mysql_ha.Route
local function route(from, host, port, rank)
  local is_loopback = host == "localhost" or host == "::1" or host:find("^127%.[%d.]+$")
  local own = from.routes[1].host
  return { host = is_loopback and not own:find("^127%.[%d.]+$") and own or host:gsub("^::ffff:(%d+%.)", "%1"),
    port = port, rank = rank, from = from }
end

--- The server_id of a replica's source, if its connection proves that.
---@param server mysql_ha.Found
---@return string?
local function source_id(server)
  local status = server.status
  return status and status.io == "running" and status.received.file ~= "" and status.primary_server_id or nil
end

---@param server mysql_ha.Found
---@return mysql_ha.Route?
local function to_source(server)
  return server.status and route(server, server.status.primary_host, server.status.primary_port, OF_A_REPLICA)
end

---@param id string?
---@return mysql_ha.Found?
function Search:with_id(id) return list.filter(self.servers, function(server) return server.id == id end)[1] end

---@param server mysql_ha.Found
---@return mysql_ha.Reader[]  its registered replicas that are neither found nor skipped
function Search:missing(server)
  return list.filter(server.readers.registered or {}, function(reader)
    return not (self:with_id(reader.id) or self.options.skipped[reader.id] or self.options.skipped[reader.host or ""])
  end)
end

--- The connections to a server's log show no port and no id. So each missing replica may be on each of their hosts.
---@param server mysql_ha.Found
---@param readers_of mysql_ha.Reader[]?  default: all that are missing
---@return mysql_ha.Route[]
function Search:guesses(server, readers_of)
  local routes = {}
  for _, reader in ipairs(readers_of or server.readers.registered and self:missing(server) or { {} }) do
    for _, host in ipairs(server.readers.clients or {}) do
      routes[#routes + 1] = route(server, host, reader.port or server.port, CONNECTED_FROM)
    end
  end
  return routes
end

--- Another server may listen at an address that was only guessed, or that means something else from here.
---@param server mysql_ha.Found
---@param way mysql_ha.Route
---@return boolean
local function belongs(server, way)
  local from = way.from
  if not from then return true end
  if way.rank == OF_A_REPLICA then return (source_id(from) or server.id) == server.id end
  return server.status ~= nil and server.status.primary_server_id == from.id
end

--- Queries each address once, and adds the servers.
---@param routes mysql_ha.Route[]
---@return boolean  true: there is a new server
function Search:follow(routes)
  local count = #self.servers
  routes = list.filter(routes, function(way) return not self.options.skipped[way.host] end)
  local logins, typed = self.options.logins, {}
  for _, way in ipairs(routes) do typed[way] = logins and logins:typed_password(way) end
  ops.each(routes, {}, function(way)
    if self.answers[text_of(way)] then return end
    local answer = { failure = { message = "that is no host name" } }
    self.answers[text_of(way)] = answer
    if arguments.is_host(way.host) then
      answer.server, answer.failure = probe.server(way, self.options, self.password or typed[way])
    end
  end)
  for _, way in ipairs(routes) do
    local seen = self.answers[text_of(way)].server
    if seen and belongs(seen, way) then
      local server = list.filter(self.servers, function(known) return known.key == seen.key end)[1]
      if not server then server, seen.routes, self.servers[#self.servers + 1] = seen, {}, seen end
      table.insert(server.routes, way)
    end
  end
  return #self.servers > count
end

---@param routes_of fun(server: mysql_ha.Found): mysql_ha.Route[]
---@return boolean
function Search:follow_all(routes_of)
  local routes = {}
  for _, server in ipairs(self.servers) do
    for _, way in ipairs(routes_of(server)) do routes[#routes + 1] = way end
  end
  return self:follow(routes)
end

---@param server mysql_ha.Found
---@return mysql_ha.Route[]
function Search:named_by(server)
  local routes = { to_source(server) }
  for _, reader in ipairs(self:missing(server)) do
    routes[#routes + 1] = reader.host and route(server, reader.host, reader.port or server.port, REPORTED)
  end
  return routes
end

--- A server is named after its host. Several on one host also get their ports, or else their ids.
---@param servers mysql_ha.Found[]
local function give_names(servers)
  for _, server in ipairs(servers) do
    local name = server.hostname:match("^%a[%w_-]*")
    local is_special = not name or list.contains({ "localhost", "mysql", "all", "ungrouped", "ssh" }, name)
    server.name = is_special and ("db" .. server.id) or name
  end
  for _, suffix in ipairs { "port", "id", "position" } do
    local count = {}
    for _, server in ipairs(servers) do count[server.name] = (count[server.name] or 0) + 1 end
    for i, server in ipairs(servers) do
      if count[server.name] > 1 then server.name = server.name .. "-" .. (server[suffix] or i) end
    end
  end
  table.sort(servers, function(a, b) return a.name < b.name end)
end

--- Gives each server its name, address and source.
function Search:conclude()
  give_names(self.servers)
  for _, server in ipairs(self.servers) do
    for _, way in ipairs(server.routes) do
      if not server.address or way.rank < (server.address --[[@as mysql_ha.Route]]).rank then server.address = way end
      if way.rank == OF_A_REPLICA then way.from.source = server end
    end
  end
  for _, server in ipairs(self.servers) do
    local status = server.status
    server.source = server.source or status and self:with_id(status.primary_server_id)
    if status and server.source and source_id(server) and arguments.is_host(status.primary_host)
      and not self.options.skipped[status.primary_host] then
      server.source.known_as = server.source.known_as or { host = status.primary_host, port = status.primary_port }
    end
  end
end

--- Why these addresses have not led to a server.
---@param routes mysql_ha.Route[]
---@return string
function Search:failures(routes)
  local texts = {}
  for _, way in ipairs(routes) do
    local answer = self.answers[text_of(way)] or {}
    local text = answer.failure and ("%s: %s"):format(text_of(way), answer.failure.message)
    texts[#texts + 1] = text and not list.contains(texts, text) and text or nil
  end
  return texts[1] and table.concat(texts, "; ") or "no known address leads to it"
end

--- The servers that exist, and are not found. An inventory without one would hide it from every check.
---@param server mysql_ha.Found
---@param add fun(format: string, ...: any)
function Search:report_gaps(server, add)
  local advice = "%s was not found (%s). Repair that, or add its address to the command. To leave it out, add --skip %s"
  local source, seen = to_source(server), server.readers
  if source and not server.source and not self.options.skipped[source.host] then
    add(advice, ("the source %s of %s"):format(text_of(source), server.name), self:failures { source },
      arguments.quoted(source.host))
  end
  for _, reader in ipairs(self:missing(server)) do
    local routes = reader.host and { route(server, reader.host, reader.port or server.port, REPORTED) }
    add(advice, ("the replica of %s with %s"):format(server.name, readers.name { id = reader.id }),
      self:failures(routes or self:guesses(server, { reader })), reader.id)
  end
  if seen.registered then return end
  if not seen.clients then
    add("the replicas of %s are unknown, because the account may not list them; grant it PROCESS", server.name)
    return
  end
  local guesses = list.filter(self:guesses(server), function(way) return not self.options.skipped[way.host] end)
  local attached = list.filter(self.servers, function(other) return source_id(other) == server.id end)
  if #guesses <= #attached then return end
  local failed = list.filter(guesses, function(way)
    local other = self.answers[text_of(way)].server
    return not (other and belongs(other, way))
  end)
  add(advice, ("%s has %d readers of its log, and one"):format(server.name, #guesses), self:failures(failed),
    failed[1] and arguments.quoted(failed[1].host) or "HOST")
end

---@return string[]
function Search:problems()
  local problems, first = {}, self.servers[1]
  ---@param format string
  ---@param ... any
  local function add(format, ...) problems[#problems + 1] = format:format(...) end
  for _, address in ipairs(self.options.addresses) do
    local failure = (self.answers[text_of(address)] or {}).failure
    if failure then
      add("%s cannot be queried: %s%s", text_of(address), failure.message,
        failure.code == "mysql.access" and ". Check the login: --user, and --password, --login-path or --socket" or "")
    end
  end
  if not first and not problems[1] then add "--skip leaves no address to start from" end
  for _, server in ipairs(self.servers) do
    local twin = self:with_id(server.id) --[[@as mysql_ha.Found]]
    if server.unsupported then add("%s %s", server.name, server.unsupported) end
    if twin ~= server then add("%s and %s have the server_id %s; change one", twin.name, server.name, server.id) end
    if (server.version:find("MariaDB") == nil) ~= (first.version:find("MariaDB") == nil) then
      add("%s runs %s, and %s runs %s; mysql_ha does not mix MySQL and MariaDB", first.name, first.version,
        server.name, server.version)
    end
    self:report_gaps(server, add)
  end
  return problems
end

---@param options mysql_ha.DiscoverOptions
---@return mysql_ha.Found[]  sorted by name
---@return string[] problems
return function(options)
  local reference = options.variables.mysql_password
  local search = setmetatable({ options = options, servers = {}, answers = {},
    password = reference and secret.from(tostring(reference)) }, Search)
  local has_grown = search:follow(list.map(options.addresses, function(address)
    return { host = address.host, port = address.port, rank = GIVEN }
  end))
  while has_grown do
    has_grown = search:follow_all(function(server) return search:named_by(server) end)
      or search:follow_all(function(server) return search:guesses(server) end)
  end
  search:conclude()
  return search.servers, search:problems()
end
