-- What a run depends on besides its parameters and Lua files: hosts, sources and site.lua. The parts are in inputs/.
local native = ...

local run = native.internal("process/run")
local definitions = native.internal("process/definitions")
local edits = native.internal("inputs/edits")
local points = native.internal("process/points")
local ready_steps = native.internal("process/ready_steps")
local text = native.internal("front/text")

local inputs = {}

--- The edited sources that the operator has just accepted.
---@type inputs.Use[]
local accepted = {}
--- inputs/departed_hosts.lua, if hosts have left the inventory.
---@type table?
local departed_hosts

---@param request table  that of main.run
---@return boolean
local function goes_forward(request)
  return request.mode == "run" or request.mode == "resume" and not native.rolling_back()
end

--- Raises if the inputs are not those of the saved plan or of the run so far. Writes nothing to the journal.
---@param procedure string
---@param request table
function inputs.check(procedure, request)
  if not goes_forward(request) then return end
  local options = request.options or {}
  local plan = options.as_planned and native.saved_plan_inputs()
  if plan then
    native.internal("inputs/plan_check")(plan, request.mode == "run" and procedure or nil, options.plan_checksum ~= nil)
  end
  -- The coordinator has asked for all shards.
  edits.are_accepted = options.edited or request.edited ~= nil or request.shard ~= nil
  local records = request.mode == "resume" and native.source_records() or {}
  if not records[1] then return end
  edits.has_sources = true
  accepted = native.internal("inputs/edited_sources").check(records)
end

--- Only an edited inventory is read for this, because it may be a slow script, or need a password.
---@param request table
function inputs.find_departed_hosts(request)
  local is_checked = request.may_have_other_hosts and goes_forward(request) and run.definition.makes_changes
  if not is_checked or request.shard or run.fleet or native.seam then return end
  departed_hosts = native.internal("inputs/departed_hosts")
  departed_hosts.find()
end

--- Ends the run unless the operator accepts the departed hosts of single parameters. A loop works on those of a list.
---@param definition procedure.Definition
---@param p table
function inputs.confirm_hosts(definition, p)
  if not departed_hosts then return end
  departed_hosts.confirm(text.map(definitions.hosts(definition, p), function(host)
    return host.param.kind == "host" and host.name
  end), false)
end

--- Called when the journal is open.
---@param request table
function inputs.begin(request)
  for _, record in ipairs(accepted) do native.append("source", record) end
  if not goes_forward(request) then return end
  native.internal("inputs/rendered_files").begin(function(...) native.internal("inputs/sources").note_rendered(...) end)
  -- A test or a recording would see the following reads.
  if native.seam then return end
  points.plug("resume/inputs", { before_change = function(...) native.internal("inputs/sent_files")(...) end })
  local has_inventory = native.chosen_inventory() and run.definition.makes_changes and not request.shard
  if not has_inventory then return end
  local edited_inventory = native.internal("inputs/edited_inventory")
  if request.corrects_hosts then
    edited_inventory.name_unused()
  elseif run.resuming then
    edited_inventory.compare(request.may_have_other_hosts)
  else
    edited_inventory.record()
  end
end

--- Called when the procedure has ended or failed.
---@param failure any  false: none
---@return table<string, true?>  the paths of the steps that keep old content
function inputs.report(failure)
  -- A stop must end the run at once, and a second error of the journal would hide the first.
  if failure and (native.is_stop(failure) or native.to_error(failure).code:find("^journal%.")) then return {} end
  if run.mode ~= "run" or run.aborted and run.aborted.is_refusal then return {} end
  if not edits.has_sources and not (run.resuming and ready_steps.all[1]) then return {} end
  local steps = edits.has_sources and native.internal("inputs/edited_sources").old_steps() or {}
  return native.internal("inputs/old_content").report(steps)
end

return inputs
