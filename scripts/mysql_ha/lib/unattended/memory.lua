-- What the calls of mysql_ha.heal leave for each other, and for the other commands. docs/internals/formats.md lists it.
local library, list, ops = require "mysql_ha.library", require "ops.list", require "ops"

local memory = {}

-- Seconds without a poll after which the watcher counts as stopped.
local LONGEST_PAUSE = 300

---@class mysql_ha.Poll  The last poll at which the primary was writable.
---@field name string
---@field time integer  in seconds since 1970
---@field calls integer  of mysql_ha.heal since then
---@field version string
---@field variables table<string, string>?
---@field written string  the GTIDs of its own transactions
---@field down string[]  the servers that did not answer

---@class mysql_ha.Memory
---@field primary mysql_ha.Poll?
---@field polled_at integer?  in seconds since 1970
---@field semi_sync_on string?  the primary, if semi-sync was active at the last poll that it has answered
---@field starts integer?  of a failover, in this outage
---@field resumed { run: string, times: integer }?
---@field reported table<string, boolean>?  the reasons that on_finish has got in this outage

--- Two clusters of one state directory may have the same names of hosts.
---@param group mysql_ha.Group
---@return string
local function key_of(group)
  local places = list.map(group.servers, function(server) return ("%s:%d"):format(server.address, server.port) end)
  table.sort(places)
  return "watcher of " .. table.concat(places, ",")
end

---@param group mysql_ha.Group
---@return mysql_ha.Memory
function memory.read(group) return library:recall(key_of(group)) or {} end

---@param group mysql_ha.Group
---@param known mysql_ha.Memory
function memory.write(group, known) library:remember(key_of(group), known) end

---@param known mysql_ha.Memory
---@return boolean
function memory.is_outdated(known) return os.time() - (known.polled_at or -math.huge) > LONGEST_PAUSE end

--- A file that cannot be read must not prevent a failover by hand. `heal` reports it.
---@param group mysql_ha.Group
---@param name string
---@return mysql_ha.Poll?  nil: no running watcher has seen this server as the last primary
function memory.poll_of(group, name)
  local known = ops.try(function() return memory.read(group) end, { "journal.not_readable", "journal.damaged" }) or {}
  return not memory.is_outdated(known) and known.primary and known.primary.name == name and known.primary or nil
end

return memory
