-- Connects to a Swarm manager. One that runs with --tlsverify speaks only TLS, and requires a client certificate.
local docker = require "docker"
local ops = require "ops"
local site = require "ark.site"

local M = {}

--- `host`: of the inventory. Its variable swarm_cert_path takes precedence over the setting.
---@param endpoint string "tcp://HOST:PORT"
---@param host? {vars: table}
---@param connect_timeout? string
---@return any engine
function M.connect(endpoint, host, connect_timeout)
  local folder = endpoint:find("^tcp:") and (host and host.vars.swarm_cert_path or site.swarm_cert_path) or nil
  return docker.connect(endpoint, { tls = folder ~= nil, cert_path = folder, connect_timeout = connect_timeout })
end

-- How a TLS server refuses plain HTTP depends on its version.
local LIKE_TLS = { ["docker.connection_lost"] = true, ["docker.invalid"] = true, ["docker.protocol"] = true }

--- Why a manager cannot be used; nil: it can.
---@param engine any
---@return any failure
function M.failure_of(engine)
  local _, failure = ops.try(function() return engine:version() end, { "docker.*" })
  if failure and LIKE_TLS[failure.code] then
    failure.message = failure.message .. "; if Swarm uses TLS, set swarm_cert_path in the inventory or in ark.site"
  end
  return failure
end

--- Connects for a command that also runs without an inventory. Raises if the manager cannot be used.
---@param endpoint string
---@return any engine
function M.open(endpoint)
  local inventory, with_certificates = require "ops.inventory", nil
  for _, host in ipairs(ops.try(inventory.hosts, { "inventory.not_chosen" }) or {}) do
    if host.vars.swarm_cert_path then with_certificates = with_certificates or host end
  end
  local engine = M.connect(endpoint, with_certificates)
  local failure = M.failure_of(engine)
  if failure then error(failure, 0) end
  return engine
end

return M
