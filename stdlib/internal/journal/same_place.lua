-- Decides whether two runs mean the same host or server. Their journals may have different names for it, and nothing
-- here resolves a name.
local native = ...

local text = native.internal("front/text")

local places = {}

places.THIS_MACHINE = "this machine"
local LOOPBACK = { ["127.0.0.1"] = true, ["::1"] = true, localhost = true }

---@class history.Place
---@field kind string  "host", "mysql", "ensemble", "cluster", or the first word of another subject
---@field servers { name: string, port: string? }[]  its names and addresses. Empty: it cannot be identified
---@field part string?  inside of it: "container web", "namespace shop/deployment web"
---@field may_be_local boolean?  ssh to this machine itself

--- The part of a subject after its machine. A cluster's name is left out, and so is a Docker engine.
---@param subject string
---@return string?
local function part_of(subject)
  local cluster, parts = subject:match("^cluster (.-) > "), text.words(subject .. " > ", "(.-) > ")
  if not cluster and not text.starts(parts[2] or "", "engine ") then return nil end
  parts = text.map(parts, function(part, i)
    local suffix = " in " .. (cluster or "")
    return i > (cluster and 1 or 2) and (part:sub(-#suffix) == suffix and part:sub(1, -#suffix - 1) or part)
  end)
  return parts[1] and table.concat(parts, "/")
end

---@param subject string  "host 10.0.0.7 (web1) > engine E > container web", "mysql root@10.0.0.7:3306 via root@jump"
---@param change { address: string? }?  has the address of other kinds of servers
---@return history.Place
function places.of(subject, change)
  local server = subject:gsub(" > .*", ""):gsub("^job .- on host ", "host ")
  local place = { kind = server:match("^%l*"), servers = {}, part = part_of(subject) }
  local jump_host = server:match(" via [^ @]*@([^ :]+)")
  local function add(address, port)
    local name = LOOPBACK[address] and (jump_host or "localhost") or address:lower()
    table.insert(place.servers, { name = name, port = port })
  end
  if server == places.THIS_MACHINE or server == "local" then
    add(places.THIS_MACHINE)
  elseif place.kind == "cluster" then
    -- Two contexts can be one cluster, and a journal has only the name of the context.
    add("any cluster")
  elseif server:find("^host .") then
    local address, name = server:match("^host (%S+)"), server:match("^host %S+ %((.*)%)$")
    add(address)
    if name and not text.starts(name, "port ") then add(name) end
    place.may_be_local = LOOPBACK[address] and not name
  elseif place.kind == "ensemble" or place.kind == "mysql" then
    local list = server:gsub(" via .*", ""):match("([^ @]*)$")
    for address, port in (list:gsub("/.*", "") .. ","):gmatch("%[?([^,]-)%]?:(%d+),") do add(address, port) end
    if text.starts(list, "/") then add("localhost") end
  elseif change and change.address then
    add(change.address)
  elseif not change then
    add(server)
  end
  return place
end

---@param name string  of a locked host
---@return history.Place
function places.of_host(name) return places.of("host " .. name) end

--- The names that belong to one host: the inventory's name and the address.
---@class history.Aliases
---@field private others table<string, string[]?>
local Aliases = {}
Aliases.__index = Aliases

---@param ... history.Footprint
---@return history.Aliases
function places.aliases(...)
  local others = {}
  for _, run in ipairs { ... } do
    for _, change in ipairs(run.changes) do
      local place = places.of(change.subject or "", change)
      local address, name = place.servers[1], place.kind == "host" and place.servers[2]
      if name then
        others[name.name] = text.append(others[name.name] or {}, { address.name })
        others[address.name] = text.append(others[address.name] or {}, { name.name })
      end
    end
  end
  return setmetatable({ others = others }, Aliases)
end

--- Texts that two places share if they may be on one host. "web1" matches "web1.example.com", but "web1.a" does not
--- match "web1.b", so the two sides of a comparison have different keys for that.
---@param place history.Place
---@param is_own boolean  the side
---@return string[]
function Aliases:keys(place, is_own)
  local keys = { place.may_be_local and places.THIS_MACHINE or nil }
  for _, server in ipairs(place.servers) do
    for _, name in ipairs(text.append({ server.name }, self.others[server.name] or {})) do
      local label = name:match("^(%a[^.]*)%.")
      text.append(keys, { name, (is_own == (label ~= nil) and "own long " or "own short ") .. (label or name) })
    end
  end
  return keys
end

--- False for two database servers on one host. A socket may belong to any of them.
---@param one history.Place
---@param other history.Place
---@return boolean
function places.may_share_port(one, other)
  return text.map(one.servers, function(server)
    return not server.port or not other.servers[1].port or text.find(other.servers, server.port, "port")
  end)[1] ~= nil
end

return places
