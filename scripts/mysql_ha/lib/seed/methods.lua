-- The methods that seed a replica, and which of them can serve a rebuild.
local copy_methods = require "mysql_ha.lib.seed.copy_methods"
local data, events = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.events"
local list, memory_tables = require "ops.list", require "mysql_ha.lib.checks.memory_tables"

local M = {
  clone = require "mysql_ha.lib.seed.clone",
  ["mariadb-backup"] = require "mysql_ha.lib.seed.mariadb_backup",
  dump = require "mysql_ha.lib.seed.dump",
}

--- A rebuild moves the data directory away, so a wrong name must not pass.
---@param server mysql_ha.Server
---@param directory string
---@return boolean
local function is_empty_or_data(server, directory)
  local files = server:host():exists(directory) and server:host():list(directory) or {}
  local names = list.map(files, function(file) return file.name end)
  return #names == 0 or list.contains(names, "ibdata1") or list.contains(names, "aria_log_control")
end

--- What every copy of the files needs.
---@param name string
---@param job mysql_ha.Rebuild
---@return string?
local function obstacle_to_files(name, job)
  local donor, target = job.donor, job.target
  if not (donor.runner and target.runner) then return "it needs ssh, and so settings.mysql_ha.service" end
  if donor.container or target.container then return (target.container and target or donor):why_no_files() end
  -- A server may refuse to start on the data files of another version, or need an upgrade of them.
  if job.target_version and not copy_methods.are_compatible(name, job.version, job.target_version) then
    return ("%s runs %s, and %s runs %s"):format(target.name, job.target_version, donor.name, job.version)
  end
  if not job.directory then return target.name .. " does not answer, so --data-directory has to name its files" end
  if not job.target_version and not is_empty_or_data(target, job.directory) then
    return ("%s on %s is neither empty nor a data directory"):format(job.directory, target.name)
  end
  if select(2, data.disk(target, job.directory)) == job.directory then
    return ("%s on %s is a mount point, so it cannot be renamed"):format(job.directory, target.name)
  end
  -- The swap replaces only the data directory and the logs. Files elsewhere would not match the copy.
  for _, server in ipairs { donor, job.target_version and target or nil } do
    local variable = data.layout(server).elsewhere
    if variable then return ("%s of %s names files in another place"):format(variable, server.name) end
  end
  local in_memory = memory_tables.names(donor)[1]
  if in_memory then return ("the copy would lack the rows of the MEMORY table %s"):format(in_memory) end
  local event = events.enabled(donor)[1]
  return event and ("the copy would run the event %s of %s when it starts"):format(event, donor.name)
end

--- Why a method cannot serve; nil: it can.
---@param name string
---@param job mysql_ha.Rebuild
---@return string?
function M.obstacle(name, job)
  return M[name].is_physical and obstacle_to_files(name, job) or M[name].obstacle(job)
end

return M
