-- Requests a health check, and distinguishes an unhealthy server from a URL that cannot be checked from this machine.
local http, ops = require "http", require "ops"

--- The failures that `http.answers` counts as unhealthy.
local UNHEALTHY = { "http.status", "http.unreachable", "http.connection_lost", "http.tls", "http.protocol",
  "http.timeout", "http.redirect" }

---@class everyday.Probe
---@field response table?  nil: the request has failed
---@field seen string  the status or the failure
---@field obstacle "name"|"certificate"|nil  why even a healthy server would fail the check

---@param failure table
---@return "name"|"certificate"|nil
local function obstacle_of(failure)
  -- http.unreachable has no field for its cause.
  if failure.message:find(" has no address") or failure.message:find("no name server answered") then return "name" end
  local problem = failure.code == "http.tls" and (failure.detail or {}).problem
  if problem == "name_mismatch" or problem == "unknown_ca" then return "certificate" end
  return nil
end

---@param url string
---@return everyday.Probe
return function(url)
  local response, failure = ops.try(function() return http.get(url, { timeout = "5s" }) end, UNHEALTHY)
  if failure then return { seen = failure.message, obstacle = obstacle_of(failure) } end
  return { response = response, seen = "HTTP " .. response.status }
end
