-- Which procedure recovers a container, by ark.recovery.settings.
local container_types = require "ark.lib.containers.types"
local settings = require "ark.recovery.settings"
local site = require "ark.site"

local M = {}

local function index_of(list, item)
  for index, one in ipairs(list) do
    if one == item then return index end
  end
  return nil
end

-- The place of a container among those of an entry; nil: it is none of them.
local function place_in(entry, container)
  if entry.components then return index_of(entry.components, container.component) end
  if entry.class and entry.class ~= container.class then return nil end
  return container.class == "database" and index_of(site.database_start_order, container.pair) or 0
end

--- The name of the procedure, without "ark.recovery.", and its place in the order after a crash. The third result is
--- the entry that matched.
function M.of(container)
  if container.class == "base" then return "host", 0 end
  local successor = container_types.of(container).recover_before
  -- The components of an entry are 0.01 apart.
  if successor then return "container", select(2, M.of({ component = successor })) - 0.005 end
  for place, entry in ipairs(settings.recoveries) do
    local among = place_in(entry, container)
    if among then return entry.procedure, place + among / 100, entry end
  end
  return "container", #settings.recoveries + 1
end

return M
