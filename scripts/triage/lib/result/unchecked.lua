-- Names the servers that run on a host, and for which triage has no check. Otherwise "no problem found" would seem to
-- include them. It is a note, because no option could complete that check.
local list, settings = require "ops.list", require("triage.library").settings

--- By the names of their processes. lib/survey_script.lua lists those that it looks for in containers.
local SERVERS = {
  { name = "PostgreSQL", processes = { "postgres", "postmaster" }, area = "postgresql" },
  { name = "Redis", processes = { "redis-server", "valkey-server" }, area = "redis" },
  { name = "MongoDB", processes = { "mongod" } },
  { name = "memcached", processes = { "memcached" } },
}

---@param host triage.Host
---@param report triage.Report
return function(host, report)
  local contained = host.reachable and host.survey.lines.contained or {}
  for _, server in ipairs(SERVERS) do
    local is_on_host = list.filter(server.processes, function(name) return host.processes[name] ~= nil end)[1]
    local is_contained = list.filter(server.processes, function(name) return list.contains(contained, name) end)[1]
    if is_on_host and not server.area then
      report:unchecked(server.name, "triage has no check of its state")
    elseif is_contained and not list.contains(settings.skip, server.area or "") then
      report:unchecked(server.name, "it is in a container, of which triage reads only the state and the log")
    end
  end
end
