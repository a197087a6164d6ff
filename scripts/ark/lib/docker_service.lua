-- Docker on a host: its probes, and the order of its base containers.
local lists = require "ark.lib.lists"
local site = require "ark.site"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"

local M = {}

---@param container table
---@return integer
local function place_in_order(container)
  local text = container.name .. " " .. (container.why or "")
  for index, word in ipairs(site.base_stop_order) do
    if text:find(word, 1, true) then return index end
  end
  return 0
end

--- The base containers in the order of their stop: those that provide the network last.
---@param before table
---@return table[]
function M.base_in_stop_order(before)
  local base = snapshot.of_class(before, "base")
  local place = {}
  for index, container in ipairs(base) do place[container] = place_in_order(container) * 1000 + index end
  table.sort(base, function(one, other) return place[one] < place[other] end)
  return base
end

--- Whether no container has survived the daemon, as they do with live-restore.
---@param world any
---@return boolean, string
function M.no_process_is_left(world)
  local left = {}
  for _, shim in ipairs(world.machine:shims()) do
    local known = shim.id and survey.select(world.before.containers, { id = shim.id })[1]
    left[#left + 1] = ("%s (process %s)"):format(known and known.name or shim.id or "one without an id", shim.pid)
  end
  if #left == 0 then return true, "no process of a container is left" end
  table.sort(left)
  -- A plan sees all containers of the machine here.
  local more = #left > 5 and (" and %d more"):format(#left - 5) or ""
  return false, "these still run without Docker: " .. table.concat(left, ", ", 1, math.min(#left, 5)) .. more
end

--- Whether stopping Docker also stops the excluded containers. With live-restore it does not.
---@param machine any
---@param excluded table<string, boolean>
---@return boolean, string
function M.ends_what_is_left(machine, excluded)
  if next(excluded) == nil then return true, "nothing is left to Docker's own stop" end
  if not machine:docker_runs() then return true, "Docker is stopped" end
  if not machine.engine:info().LiveRestoreEnabled then return true, "it has no live-restore" end
  return false, "Docker has live-restore there, so stopping it leaves the containers running; stop them by hand, or "
    .. "leave --exclude out"
end

--- Whether no container of the machine runs, except excluded ones.
---@param machine any
---@param excluded table<string, boolean>
---@return boolean, string
function M.nothing_runs(machine, excluded)
  if not machine:docker_runs() then return true, "Docker is stopped" end
  local containers = machine.engine:containers({ status = "running" })
  local running = lists.collect(containers, function(one) return not excluded[one.name] and one.name end)
  -- An engine lists the youngest first, and a plan of the same state has to read the same.
  table.sort(running)
  return #running == 0, #running == 0 and "no container runs" or table.concat(running, ", ")
end

return M
