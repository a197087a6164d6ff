-- The four-letter commands of a ZooKeeper server, which its checks share. "wchc" and "wchp" are never sent, because
-- they can stall a server that has many watches.
local addresses, list = require "triage.lib.web.addresses", require "ops.list"
local ops, ssh, zk = require "ops", require "ssh", require "zk"
local settings = require("triage.library").settings

---@class triage.ZookeeperServer
---@field target any  for zk.ask and zk.connect
---@field via any
---@field srvr string?
---@field mode string?  nil: it does not serve
---@field failure any  why `srvr` is missing

local server = {}

local ERRORS = { "zk.*", "ssh.*", "deadline.exceeded" }

---@param host triage.Host
---@return integer
function server.port(host)
  return tonumber(host.vars.zk_port or host.vars.zookeeper_port or "") or require("zookeeper.library").settings.port
end

--- The server as the subject of a finding.
---@param host triage.Host
---@return string[]
function server.subjects(host)
  local unit = tostring(host.vars.zookeeper_service or require("zookeeper.library").settings.service or "zookeeper")
  return { "port:" .. server.port(host), ("unit:%s.service"):format((unit:gsub("%.service$", ""))) }
end

--- Nothing shows that the user wants the servers of this machine contacted, unless the user has named it.
---@param host triage.Host
---@return boolean
function server.runs_on(host)
  return host:in_group "zookeeper" or (host.entry ~= nil or host.is_named) and host.processes.java ~= nil
    and host.ports[tonumber(host.vars.zk_port or host.vars.zookeeper_port or 2181)] == true
end

---@return number
function server.patience() return settings.timeout * 0.35 end

---@param seen triage.ZookeeperServer
---@param word string
---@return string? answer
---@return any failure
function server.ask(seen, word)
  return ops.try(function() return ops.deadline(server.patience(), zk.ask, seen.target, word, { via = seen.via }) end,
    ERRORS)
end

---@param host triage.Host
---@return triage.ZookeeperServer
function server.of(host)
  return host:once(server, function()
    local port, has_tls = server.port(host), host.vars.zk_tls or host.vars.zk_ca_file or host.vars.zk_cert_file
    local seen = { via = host.entry and host.entry.via and ssh.connect(host.entry.via),
      target = has_tls and host.entry or (host.address:find(":") and "[%s]:%d" or "%s:%d"):format(host.address, port) }
    -- Without an inventory the name may be an alias of ssh, which DNS does not know or gives to another machine.
    local listener = not host.entry and host.ssh
      and list.filter(host.listeners, function(one) return one.port == port end)[1]
    if listener then
      local own = addresses.split(addresses.join(listener.address, port))
      local tunnel = { target = addresses.join(own or "127.0.0.1", port), via = host.ssh }
      tunnel.srvr, tunnel.failure = server.ask(tunnel, "srvr")
      -- sshd may forbid tunnels.
      if tunnel.srvr or tunnel.failure.code ~= "zk.unreachable" and not tunnel.failure.code:find("^ssh") then
        seen = tunnel
      end
    end
    if not (seen.srvr or seen.failure) then seen.srvr, seen.failure = server.ask(seen, "srvr") end
    -- A firewall or clientPortAddress often admits only the host itself.
    if seen.failure and seen.failure.code == "zk.unreachable" and host.ports[port] and host.ssh and not has_tls then
      local tunnel = { target = "127.0.0.1:" .. port, via = host.ssh }
      tunnel.srvr = server.ask(tunnel, "srvr")
      if tunnel.srvr then seen = tunnel end
    end
    host.zk_tunnel = host.ssh and seen.via == host.ssh and seen.target --[[@as string]] or nil
    seen.mode = seen.srvr and seen.srvr:match("Mode: ([%w-]+)")
    return seen
  end)
end

--- A check of a server that serves. zookeeper.status reports the others.
---@param fn fun(seen: triage.ZookeeperServer, report: triage.Report, host: triage.Host)
---@return fun(host: triage.Host, report: triage.Report)
function server.check(fn)
  return function(host, report)
    local seen = server.of(host)
    if not seen.mode then
      return report:not_seen("the clients of ZooKeeper, because it does not serve", nil, false)
    end
    fn(seen, report, host)
  end
end

return server
