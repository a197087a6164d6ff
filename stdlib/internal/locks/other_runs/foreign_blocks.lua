-- A block that a run finds in effect stays so, because somebody may have drained the host on purpose. But if the
-- host's record shows that an unfinished foreign run has entered it, perhaps nobody will ever end it.
local native = ...

local answer = native.internal("locks/other_runs/answer")
local foreign_runs = native.internal("locks/other_runs/foreign_runs")
local host_records = native.internal("locks/other_runs/host_records")
local logins = native.internal("ssh/logins")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local points = native.internal("process/points")
local skips = native.internal("operator/questions/skips")
local text = native.internal("front/text")
local unfinished = native.internal("locks/other_runs/unfinished")

local foreign_blocks = {}

---@class procedure.ForeignBlock
---@field block string  its path
---@field run string  that has entered it
---@field owner string  that run, for people
---@field can_take_over boolean
---@field is_of_rollback boolean?  the rollback has found it in effect
---@field is_unreached boolean?  the run has not come to it, and cannot tell whether it is in effect

--- A block without a host may be in the record of any connected host.
---@param block procedure.Block
local function read_records(block)
  local own = block.frame.item_host and host_records.of_host(block.frame.item_host)
  local names = not own and text.append({}, logins.names(), unfinished.MOST_ASKED)
  for _, record in ipairs(names and text.map(names, host_records.of_host) or { own }) do record:read() end
end

---@param record others.HostRecord
---@return others.RecordedRun[]  the foreign runs that have blocks in effect on the host
local function with_blocks(record)
  return text.map(record.runs and record.runs.list or {}, function(other)
    return other.blocks[1] and foreign_runs.is_foreign(other) and other
  end)
end

---@param record others.HostRecord
---@param other others.RecordedRun
---@param name string  of the block that it no longer has
local function forget(record, other, name)
  record:end_other(other, text.map(other.blocks, function(one) return one ~= name and one end))
end

--- The last foreign run that has entered the block, according to the records that this process has read.
---@param block procedure.Block
---@return others.RecordedRun? other
---@return others.HostRecord? record
local function find_owner(block)
  local host = block.frame.item_host
  for _, record in ipairs(host_records.known(nil)) do
    local name = host_records.block_name(block, record)
    local may_have = name == block.path or not host or record.host == host
    local owners = text.map(may_have and with_blocks(record) or {}, function(other)
      return text.find(other.blocks, name) and other
    end)
    if owners[1] then return owners[#owners], record end
  end
  return nil, nil
end

---@param block procedure.Block
---@return boolean  its `leave` needs no value of the other run's `enter`
local function can_take_over(block) return not block:takes_value() or block.options.find_value ~= nil end

--- The blocks that stay in effect after this run, or after its rollback.
---@return procedure.ForeignBlock[]
function foreign_blocks.left_in_effect()
  return text.map(notes.foreign_blocks():value() or {}, function(one)
    return (one.is_of_rollback or run.mode ~= "rollback") and one
  end)
end

---@param path string  of a block
---@param entry procedure.ForeignBlock?  nil: it no longer stays in effect
local function note(path, entry)
  local before = foreign_blocks.left_in_effect()
  local left = text.map(before, function(one) return one.block ~= path and one end)
  left[#left + 1] = entry
  if entry or #left < #before then notes.foreign_blocks():record_value(left) end
end

--- Takes over a block that is in effect, if the operator replaces the run that has entered it. Call it before the body,
--- and again after it: the changes of the body may have read the record of another account.
---@param block procedure.Block
---@param has_body_ended boolean
---@return nil
local function check(block, has_body_ended)
  if block:is_harmless() or run.shard or native.is_plan() then return end
  local goes_forward = run.mode == "run"
  local other, record = host_records.as_first_check(block, function()
    while true do
      if not has_body_ended then read_records(block) end
      local owner, its_record = find_owner(block)
      if not its_record or not goes_forward or foreign_runs.allow(its_record) then return owner, its_record end
    end
  end)
  if not other then return end
  if foreign_runs.replaces(record, other) and can_take_over(block) then
    local name = host_records.block_name(block, record)
    notes.taken_block(block.path):set()
    block:adopt()
    -- The record has an owner for the block at each moment.
    host_records.claim_block(record, name)
    for _, owner in ipairs(with_blocks(record)) do
      if owner.id == other.id then forget(record, owner, name) end
    end
    note(block.path, nil)
  elseif has_body_ended then
    note(block.path, { block = block.path, run = other.id, owner = unfinished.name(other),
      can_take_over = can_take_over(block), is_of_rollback = not goes_forward or nil })
  end
end

--- The other run may have stopped between a change and its handler, and only its journal could tell.
---@param handler procedure.Handler  whose body has changed nothing
---@return integer?  the journal record since which it is due
function foreign_blocks.due_since(handler)
  for slash in handler.path:gmatch("()/") do
    local mark = notes.taken_block(handler.path:sub(1, slash - 1)):read()
    if mark and handler.options.repeatable then return mark.record end
    if mark and run.mode == "run" then
      native.internal("journal/left").set("unsure_handler", ('the replaced run may have stopped before the handler'
        .. ' "%s". It is not repeatable, so this run leaves it out; check whether it has run'):format(handler.path),
        handler.path)
    end
  end
  return nil
end

--- Settles a block of a foreign run that this run has not found in effect.
---@param record others.HostRecord
---@param other others.RecordedRun
---@param name string  of its block
---@return nil
local function settle(record, other, name)
  local path = unfinished.block_path(name, record.host)
  local noted = text.find(foreign_blocks.left_in_effect(), path, "block")
  if noted and not noted.is_unreached then return end
  local is_named = answer.given(other.id) == "replace" and foreign_runs.replaces(record, other)
  if not notes.block(path):read() then
    if not is_named then
      return note(path, { block = path, run = other.id, owner = unfinished.name(other), can_take_over = false,
        is_unreached = true })
    end
    native.warn(('this run has not reached "%s" of the replaced run %s, and takes it as ended'):format(path, other.id))
    note(path, nil)
    return forget(record, other, name)
  end
  -- The block of another application has the same name, and may be in effect although this run's own one is not.
  local is_replaced_now = other.ending and other.ending.ended_by == run.id
  if other.ending and (foreign_runs.shares_subject(record, other) or is_named and not is_replaced_now) then
    forget(record, other, name)
  elseif is_replaced_now then
    native.warn(('"%s" of the replaced run %s stays in the record, because that run may have had other parameters. If'
      .. " the block has ended, one more run with --if-locked replace:%s forgets it"):format(path, other.id, other.id))
  end
end

local function finish()
  for _, record in ipairs((run.shard or skips.has_pending) and {} or host_records.known(nil)) do
    for _, other in ipairs(with_blocks(record)) do
      for _, name in ipairs(other.blocks) do settle(record, other, name) end
    end
  end
end

points.plug("locks/other_runs/foreign_blocks", { block_found = check, run_done = finish })

return foreign_blocks
