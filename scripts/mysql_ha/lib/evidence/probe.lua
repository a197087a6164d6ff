-- A host that is off costs a timeout for each attempt to reach it. These functions make that one timeout in a run.
local errors, ops = require "mysql_ha.lib.salvage.errors", require "ops"
local times = require("mysql_ha.library").settings.times

local probe = {}

-- Seconds for a host that was off a moment ago, and may have come back.
local SQL_LOGIN, SSH_LOGIN = 0.5, 2

--- Why ssh has failed during the latest survey of a server.
---@type table<mysql_ha.Server, table?>
local failures = setmetatable({}, { __mode = "k" })

---@param server mysql_ha.Server
local function connect(server)
  server:host():read({ "true" }, { accept = "any" })
end

--- Group:survey, while ssh connects to the hosts.
---@param group mysql_ha.Group
---@param absent string?  a server that is known not to answer
---@return table
function probe.survey(group, absent)
  local survey
  local _, failure = ops.try(function()
    return ops.group(function(fibers)
      fibers:spawn(function() survey = group:survey(absent) end)
      for _, server in ipairs(group:others(absent)) do
        fibers:spawn(function()
          failures[server] = server.runner and select(2, ops.try(function()
            return ops.deadline(times.query, connect, server)
          end, { "ssh.*", "deadline.exceeded" })) or nil
        end)
      end
    end)
  end, { "group.failed" })
  if failure then error(failure.cause or failure, 0) end
  return survey
end

--- The error with which ssh has failed during probe.survey. Each one is returned once, so it is never out of date.
---@param server mysql_ha.Server
---@return table?
function probe.take_failure(server)
  local failure = failures[server]
  failures[server] = nil
  return failure
end

--- Raises an error of ssh soon, if a host was off in the last survey and still is.
---@param server mysql_ha.Server
function probe.require_host(server)
  if not server.is_off then return end
  local _, failure = ops.try(function() return ops.deadline(SSH_LOGIN, connect, server) end, { "deadline.exceeded" })
  if failure then errors.raise("ssh.unreachable", ("the host of %s does not answer"):format(server.name)) end
end

--- Whether a server answers, and is writable. One whose host was off in the last survey gets only a moment.
---@param server mysql_ha.Server
---@return boolean
function probe.is_writable(server)
  local function ask() return ops.try(function() return server:is_writable() end, { "mysql.*" }) or false end
  if not server.is_off then return ask() end
  return ops.try(function() return ops.deadline(SQL_LOGIN, ask) end, { "deadline.exceeded" })
    or false
end

return probe
