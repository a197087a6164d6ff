-- Puts the undos of a rollback into their ctx:during blocks. It takes one block at a time, also if the run took them in
-- parallel, and first those that are still in effect. So a rollback never has more hosts out of service than it must.
local native = ...

local run = native.internal("process/run")
local found_state = native.internal("rollback/found_state")
local frames = native.internal("process/frame")
local idle = native.internal("rollback/idle")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local unused_round = native.internal("engine/unused_round")

local raw_pcall, raw_error = native.pcall, error

local block_undos = {
  --- True if a question about a state that the rollback has found waits until the other undos have run.
  postpones = false,
}

--- The blocks with such a state.
---@type procedure.Block[]
local postponed = {}

--- The blocks that this process has entered for their undos, outer ones first.
---@type procedure.Block[]
local entered = {}

--- An undo, or a block with what is inside it.
---@class procedure.UndoNode
---@field undo procedure.Undo?
---@field block procedure.Block?
---@field nodes procedure.UndoNode[]  in the order of their first undo
---@field has_undos boolean?
---@field is_pending boolean?  this block or one inside it is in effect

--- True if the rollback has to end the state of the block, even without an undo inside it.
---@param block procedure.Block
---@return boolean
local function needs_leave(block) return block:is_pending() or block.is_found_in_effect or block:awaits_verify() end

--- Returns the root of the tree. A block without undos is left when the rollback reaches the time at which it began.
---@param undos procedure.Undo[]
---@return procedure.UndoNode
local function tree_of(undos)
  local root, by_block = { nodes = {} }, {}
  local function node_of(block)
    if not block then return root end
    if not by_block[block] then
      by_block[block] = { block = block, nodes = {} }
      table.insert(node_of(block.outer).nodes, by_block[block])
    end
    return by_block[block]
  end
  local function mark(block, field)
    for _, around in ipairs(text.chain(block, "outer")) do rawset(node_of(around), field, true) end
  end
  local pending = {}
  for _, block in ipairs(run.blocks) do
    local round = block:open_rounds()[1] or block:rounds()[1]
    local order = round and round.enter.first_begun or 0
    pending[#pending + 1] = needs_leave(block) and { block = block, order = order } or nil
  end
  table.sort(pending, function(one, other) return one.order < other.order end)
  local function add_pending_after(order)
    while pending[1] and pending[#pending].order > order do mark(table.remove(pending).block, "is_pending") end
  end
  for _, undo in ipairs(undos) do
    add_pending_after(undo.order)
    table.insert(node_of(undo.frame.block).nodes, { undo = undo, nodes = {} })
    mark(undo.frame.block, "has_undos")
  end
  add_pending_after(-1)
  return root
end

---@param node procedure.UndoNode
---@return string?  the item of a fan-out that it belongs to
local function item_of(node)
  local frame = (node.block or node.undo).frame
  return frame.item_host or frame.item
end

--- Moves the blocks that are in effect before the work of other hosts. They overtake nothing else, because an undo may
--- rely on the undos before it.
---@param nodes procedure.UndoNode[]
---@return procedure.UndoNode[]
local function pending_first(nodes)
  local ordered = {}
  for _, node in ipairs(nodes) do
    local position, own = #ordered + 1, node.is_pending and item_of(node)
    while own and position > 1 do
      local before = ordered[position - 1]
      if before.is_pending or (item_of(before) or own) == own then break end
      position = position - 1
    end
    table.insert(ordered, position, node)
  end
  return ordered
end

--- Offers the skips that would go round a failure.
---@param block procedure.Block
---@param action fun(block: procedure.Block)
---@param step string?  the path for --skip-step
local function attempt(block, action, step)
  local ok, failure = raw_pcall(action, block)
  if ok then return end
  skips.offer(block.frame, failure, step)
  raw_error(failure, 0)
end

---@param block procedure.Block
local function enter(block)
  local ok, failure = raw_pcall(block.enter, block)
  if not ok then
    raw_pcall(frames.shielded, block.stay, block, "the rollback has stopped before the undos inside it", true)
    raw_error(failure, 0)
  end
  block.has_worked, entered[#entered + 1] = true, block
  if block:phase() ~= "working" then block:set_phase("undoing") end
  found_state.note_entry(block)
end

--- True if the operator has skipped its `leave`, or that of a block that keeps it in effect.
---@param block procedure.Block
---@return boolean
function block_undos.is_skipped(block)
  if skips.steps[block.leave_path] then return true end
  return block.options.on_failure ~= "leave" and text.any(run.blocks, function(inner)
    return inner.outer == block and inner:is_pending() and block_undos.is_skipped(inner)
  end)
end

---@param block procedure.Block
local function release(block)
  attempt(block, function()
    if not found_state.settle(block, block_undos.postpones) then table.insert(postponed, block) end
  end, block.leave_path)
  attempt(block, block.release, block.leave_path)
end

---@param block procedure.Block
local function leave(block)
  if block_undos.is_skipped(block) then
    skips.add_pending(step_kind.undo_of(block.leave_path), block.frame.item_host)
    return
  end
  local was_half_left = block:half_left_round() ~= nil
  release(block)
  -- An interrupted `leave` may be finished from the record, although the service has crashed since.
  if was_half_left then found_state.look(block) end
  if was_half_left and block.is_found_in_effect then release(block) end
end

---@param block procedure.Block
---@param round procedure.Round
---@return any
local function value_of(block, round)
  return (block:result_of(round) or { value = native.unknown("value of `enter`") }).value
end

--- Returns the functions that plan what `enter` and `leave` do.
---@param block procedure.Block
---@return function
---@return function
local function planners(block)
  local block_plan, planned_round = native.internal("engine/plans/block_plan"), nil
  local function plan_enter()
    local half_left = block:round_to_finish()
    if half_left then
      block_plan.leave(block, half_left.leave_prefix or "", half_left.number, value_of(block, half_left))
    end
    -- block_plan.enter asks `active` itself.
    local round = block:round_to_enter(function() return false end)
    local result = round and block_plan.enter(block, step_kind.UNDO, round)
    planned_round = result and { number = round, value = result.value }
  end
  local function plan_rounds()
    if block_undos.is_skipped(block) then return false end
    local rounds, open = block:rounds(), block:open_rounds()
    local adopts = not planned_round and found_state.plan(block)
    if adopts then planned_round = { number = #rounds + 1, value = value_of(block, rounds[#rounds]) } end
    if planned_round then block_plan.leave(block, step_kind.UNDO, planned_round.number, planned_round.value) end
    for _, round in ipairs(open) do
      local is_left = planned_round and (round.number == planned_round.number or not block:takes_value()
        or round.leave and round.leave.changed)
      if not is_left then
        block_plan.leave(block, round.leave_prefix or step_kind.UNDO, round.number, value_of(block, round))
      end
    end
    return planned_round ~= nil or open[1] ~= nil or block:awaits_verify()
  end
  local function plan_leave() block_plan.finish(block, step_kind.UNDO, plan_rounds) end
  return plan_enter, plan_leave
end

---@param node procedure.UndoNode
---@return procedure.Undo[]
local function undos_in(node)
  if node.undo then return { node.undo } end
  local undos = {}
  for _, inner in ipairs(node.nodes) do text.append(undos, undos_in(inner)) end
  return undos
end

--- The entries that enter and leave a block.
---@param node procedure.UndoNode
---@param is_inside boolean?  a pause before it would leave a block in effect
---@return table
---@return table
local function entries_of(node, is_inside)
  local block, was_idle = assert(node.block), false
  local function entry(kind, is_within)
    return { path = step_kind.undo_of(block:step_path(kind, 1)), frame = block.frame,
      enclosure = block.frame.enclosure, is_within_batch = is_within }
  end
  local first, last = entry("enter", is_inside), entry("leave", true)
  first.enters, first.undos_inside, first.protecting_checks = block, undos_in(node), block.protecting_checks
  last.leaves = block
  local on_enter, on_leave = function() attempt(block, enter) end, function() leave(block) end
  if native.is_plan() then on_enter, on_leave = planners(block) end
  function first.block_action()
    was_idle = idle.is_idle(first)
    if not was_idle then return on_enter() end
    if block:is_in_effect() then return end
    idle.report(block.path, block.name, block.frame, "is not entered")
  end
  function last.block_action()
    -- The obstacle has gone meanwhile, so the service has to load what the undo has restored.
    if was_idle and not idle.is_idle(first) then
      was_idle = false
      on_enter()
    end
    if not was_idle or needs_leave(block) then on_leave() end
  end
  return first, last
end

---@param node procedure.UndoNode
---@param entries table[]
---@param is_inside boolean
local function flatten(node, entries, is_inside)
  local block, first, last = node.block, nil, nil
  if block then first, last = entries_of(node, is_inside or node.is_pending) end
  entries[#entries + 1] = node.has_undos and first or nil
  for _, inner in ipairs(pending_first(node.nodes)) do
    if inner.undo then
      inner.undo.is_within_batch = block and true
      entries[#entries + 1] = inner.undo
    else
      flatten(inner, entries, block ~= nil)
    end
  end
  if block and (node.has_undos or needs_leave(block)) then table.insert(entries, last) end
end

--- Returns the undos, and between them entries with a `block_action` that enters or leaves a block.
---@param undos procedure.Undo[]
---@return table[]
function block_undos.arrange(undos)
  local entries = {}
  for _, block in ipairs(run.blocks) do found_state.look(block) end
  flatten(tree_of(undos), entries, false)
  return entries
end

--- Call it after the last undo.
function block_undos.finish_postponed()
  block_undos.postpones = false
  native.internal("resume/ask_first").ask(text.map(postponed, found_state.early_question))
  for _, block in ipairs(postponed) do release(block) end
end

--- After a failure or a question: leaves the blocks that this rollback has entered without changing anything in them.
--- A failure here is recorded with its block; the first error is the one to report.
---@param cause any
---@param is_wanted (fun(block: procedure.Block): boolean)?  default: all
function block_undos.leave_untouched(cause, is_wanted)
  local blocks = text.map(entered, function(block) return (not is_wanted or is_wanted(block)) and block end)
  for i = #blocks, 1, -1 do
    local block = blocks[i]
    local was_healthy = block.has_worked and block:phase() == "undoing" and not block:sent_undos()[1]
    if was_healthy and not block:pending_inside() and not native.is_stop(cause) then
      frames.catch(block.release, block)
    elseif unused_round.is_due(block, cause) then
      unused_round.record(block)
      if frames.catch(block.leave, block) then block:set_phase("released") end
    end
  end
end

return block_undos
