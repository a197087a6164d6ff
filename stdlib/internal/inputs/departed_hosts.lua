-- A run keeps its hosts. One that has left the inventory since may have another job by now, so a resume asks before it
-- works there.
local native = ...

local answers = native.internal("operator/questions/answers")
local chosen = native.internal("inventory/chosen")
local edits = native.internal("inputs/edits")
local frames = native.internal("process/frame")
local run = native.internal("process/run")
local points = native.internal("process/points")
local text = native.internal("front/text")
local with_local_reads = native.internal("with_local_reads")

local departed_hosts = {}

---@type table<string, true?>
local is_departed = {}
--- By the paths of the items of loops.
---@type table<string, true?>
local has_ended = {}

--- Reads the inventory as it is now. If it cannot be read, no host counts as departed.
function departed_hosts.find()
  local ok, inventory = native.pcall(with_local_reads, chosen.whole)
  if not ok and native.is_stop(inventory) then error(inventory, 0) end
  if not ok or not inventory then return end
  local is_listed = {}
  for _, name in ipairs(inventory:names()) do is_listed[name] = true end
  for _, host in ipairs(chosen.outline()) do is_departed[host.name] = not is_listed[host.name] or nil end
  if not next(is_departed) then return end
  for _, item in ipairs(native.internal("journal/run").read(native.run_folder(), 0):records_of("item")) do
    has_ended[item.path] = true
  end
end

--- Ends the run unless the operator accepts the departed hosts among these.
---@param names string[]
---@param are_items boolean  of a loop in the current frame; those that have ended do not count
function departed_hosts.confirm(names, are_items)
  local departed = text.map(names, function(name)
    if not is_departed[name] or text.find(run.options.skip_hosts or {}, name) then return nil end
    return not (are_items and has_ended[frames.path(name)]) and name
  end)
  if not departed[1] then return end
  local hosts = table.concat(departed, ", ")
  if edits.are_accepted then
    native.warn("the run continues on these hosts, which have left the inventory: " .. hosts)
  else
    local leave_out = ("\nTo leave them out: %s"):format(answers.line_without(departed))
    local refusal = edits.confirm(("These hosts have left the inventory since the run began, and the run has work left"
      .. " there: %s%s"):format(hosts, are_items and not frames.current().forbid_skips and leave_out or ""))
    if refusal then run.abort(refusal) end
  end
  for _, name in ipairs(departed) do is_departed[name] = nil end
end

points.plug("inputs/departed_hosts", {
  loop_begins = function(names)
    if not frames.replaying_for_cleanup() then departed_hosts.confirm(names, true) end
  end,
})

return departed_hosts
