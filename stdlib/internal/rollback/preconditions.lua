-- A rollback restarts a server, or calls a guarded undo, only if the checks that protect it hold
-- (resume/protecting_checks.lua). It evaluates them just before each host, so that the hosts before it have recovered.
local native = ...

local block_undos = native.internal("rollback/block_undos")
local handler_rounds = native.internal("journal/handler_rounds")
local idle = native.internal("rollback/idle")
local planned = native.internal("engine/plans/planned")
local protecting = native.internal("resume/protecting_checks")
local restarts = native.internal("rollback/restarts")
local run = native.internal("process/run")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

--- A check, and the entries of one host that it protects.
---@class procedure.Protection
---@field check procedure.Check
---@field name string  for its question
---@field entries procedure.Undo[]
---@field from integer  the position of the entry before which it is evaluated
---@field is_settled boolean?  it holds, or it is not needed

---@class procedure.Preconditions
---@field by_host table<string, procedure.Protection[]?>  by `host_of`
---@field postpones boolean  a false check leaves its host for later, instead of asking at once
---@field found procedure.FalseCheck[]  the reasons why hosts are left
---@field left table<string, true?>  these hosts
---@field left_entries procedure.Undo[]  and their entries
local Preconditions = {}
Preconditions.__index = Preconditions

--- The frame of the loop item that stands for the host; nil: the frame is in no loop.
---@param frame table
---@return table?
local function item_of(frame)
  local host, item = frame.item_host, nil
  while frame and frame.item and frame.item_host == host do frame, item = frame.parent, frame end
  return item
end

---@param frame table
---@return string  "": no host of a loop
local function host_of(frame) return (item_of(frame) or { path = "" }).path end

---@param frame table
---@return string?  the path of the group that has the loop
local function loop_of(frame)
  local item = item_of(frame)
  return item and item.parent.path
end

--- The record of the run's restart that this entry repeats; nil: it has made none. A block in effect is the latest.
---@param entry procedure.Undo
---@return number?
local function restarted_at(entry)
  local block = entry.enters or (entry.handler or entry.restarts) and entry.frame.block
  while block and host_of(block.frame) == host_of(entry.frame) do
    if block:is_pending() and not block:is_harmless() then return math.huge end
    block = block.outer
  end
  local rounds = entry.enters and not entry.enters:is_harmless() and entry.enters:rounds() or {}
  local record = entry.handler and handler_rounds.last_round(entry.handler.path)
    or rounds[1] and (rounds[#rounds].leave or rounds[#rounds].enter)
  return record and record.changed and record.last_change or entry.restarted_at
end

--- The entries of the hosts that the run has restarted and then failed on. Outside of a loop nothing tells the servers
--- apart, so only the last restart counts there.
---@param entries procedure.Undo[]
---@return table<procedure.Undo, boolean?>
local function of_broken_hosts(entries)
  local at, latest, is_restarted, is_broken = {}, 0, {}, {}
  for _, entry in ipairs(entries) do
    at[entry] = restarted_at(entry)
    if at[entry] then latest, is_restarted[host_of(entry.frame)] = math.max(latest, at[entry]), true end
  end
  for _, entry in ipairs(entries) do
    local item = item_of(entry.frame)
    is_broken[entry] = item and is_restarted[item.path] and not item.has_returned or not item and at[entry] == latest
  end
  return is_broken
end

--- A check before a loop concerns all of its hosts, although it has directly preceded only the first restart.
---@param entries procedure.Undo[]
---@return table<string, procedure.Check[]?>  by `loop_of`
local function checks_of_loops(entries)
  local by_loop = {}
  for _, entry in ipairs(entries) do
    local loop = loop_of(entry.frame)
    for _, check in ipairs(loop and entry.protecting_checks or {}) do
      local is_outside = loop_of(check.frame) ~= loop and check.noun ~= "guard"
      if loop and is_outside then by_loop[loop] = text.unique(text.append(by_loop[loop] or {}, { check })) end
    end
  end
  return by_loop
end

--- The position of the first undo that this entry has to follow with a restart.
---@param entry procedure.Undo
---@param position_of table<string, integer?>  by the path of an entry
---@return integer
local function start_of(entry, position_of)
  local position = entry.position
  for _, path in ipairs(entry.body or {}) do
    position = math.min(position, position_of[step_kind.undo_of(path)] or position)
  end
  return position
end

---@param entries procedure.Undo[]
---@param is_automatic boolean?
---@return procedure.Preconditions
function Preconditions.new(entries, is_automatic)
  -- An offline test answers each question at once.
  local self = setmetatable({ by_host = {}, found = {}, left = {}, left_entries = {},
    postpones = not native.seam and (is_automatic or not native.has_terminal()) }, Preconditions)
  restarts.mark(entries, host_of)
  local of_loops, is_broken = checks_of_loops(entries), is_automatic and of_broken_hosts(entries) or {}
  local position_of, stretch_from = {}, 1
  for _, entry in ipairs(entries) do position_of[entry.path] = entry.position end
  for position, entry in ipairs(entries) do
    local host, checks = host_of(entry.frame), text.append({}, entry.protecting_checks or {})
    if host ~= "" then stretch_from = position + 1 end
    local is_restart = entry.handler or entry.restarts or entry.enters and not entry.enters:is_harmless()
    if is_restart then text.append(checks, of_loops[loop_of(entry.frame) or false] or {}) end
    local step = not entry.handler and not entry.block_action and run.undos[step_kind.forward(entry.path)] or {}
    text.append(checks, text.map(step.protecting_checks or {}, function(one) return one.protects_undos and one end))
    checks = text.map(text.unique(checks), function(check) return check.in_rollback ~= false and check end)
    for _, check in ipairs(checks) do
      self.by_host[host] = self.by_host[host] or {}
      local protection = text.find(self.by_host[host], check, "check")
      if not protection then
        local is_shared_guard = check.noun == "guard" and host_of(check.frame) ~= host
        protection = { check = check, entries = {}, name = text.join(" for ", check.path, is_shared_guard and host),
          from = position }
        table.insert(self.by_host[host], protection)
      end
      table.insert(protection.entries, entry)
      -- The undos of later steps may be what makes a guard true again, so only a restart is checked before them.
      -- Outside of a loop, an automatic rollback first repairs what the later steps have broken.
      local first = is_restart and (host ~= "" and 1 or not is_automatic and stretch_from) or position
      protection.from = math.min(protection.from, first, start_of(entry, position_of))
      protection.is_settled = protection.is_settled or is_broken[entry]
    end
  end
  return self
end

--- A check such as "no open sessions" has no meaning without the state of its block.
---@param check procedure.Check
---@return boolean
local function has_state(check)
  return not text.any(text.chain(check.frame.block, "outer"), function(block)
    local is_needed = block.options.recheck and not block.has_worked
    return is_needed and not block:is_in_effect()
  end)
end

--- What the rollback has yet to do that the check protects; nil: nothing.
---@param protection procedure.Protection
---@param position integer  that the rollback has reached
---@return string?
local function action_of(protection, position)
  for _, entry in ipairs(not protection.is_settled and protection.from <= position and protection.entries or {}) do
    local block = entry.enters
    -- A planned restart may end a state that the rollback has found.
    local may_end = block and block.is_found_in_effect and native.is_plan() and native.planned_changes() > 0
    local is_in_effect = block and (block.has_worked or block:is_in_effect()) and not may_end
    if entry.position >= position and not idle.is_idle(entry) and not is_in_effect then
      if not (block or entry.handler) then
        local reason = entry.restarts and ", which restarts a service" or ""
        return ('undo "%s"%s'):format(step_kind.forward(entry.path), reason)
      end
      return block and ('enter "%s"'):format(block.path) or ('run the handler "%s"'):format(entry.handler.path)
    end
  end
  return nil
end

---@param entry procedure.Undo
---@return procedure.Protection[]
function Preconditions:of_entry(entry)
  local host = host_of(entry.frame)
  return text.append(text.append({}, self.by_host[""] or {}), host ~= "" and self.by_host[host] or {})
end

--- Leaves the blocks that the rollback has just entered on this host. False: the host stays out of service, so the
--- rollback must not take out another one.
---@param host string
---@return boolean
local function put_back(host)
  local function is_own(block) return host_of(block.frame) == host end
  block_undos.leave_untouched(native.new_error("procedure.require", "a check of the rollback does not hold"), is_own)
  return not text.map(run.blocks, function(block)
    return is_own(block) and block:is_pending() and not block:is_harmless()
  end)[1]
end

--- False if the entry's host is left for later.
---@param entry procedure.Undo
---@return boolean
function Preconditions:check(entry)
  local host = host_of(entry.frame)
  for _, protection in ipairs(self:of_entry(entry)) do
    local action = has_state(protection.check) and action_of(protection, entry.position)
    local found = action and protecting.await(protection.check, action, "rollback", protection.name)
    if found and self.postpones then
      table.insert(self.found, found)
      if host ~= "" and host_of(protection.entries[1].frame) == host and put_back(host) then
        self.left[host] = true
        return false
      end
      if not native.has_terminal() then protecting.refuse(self.found) end
      table.remove(self.found)
    end
    if found then protecting.confirm(found) end
    protection.is_settled = protection.is_settled or action and true
  end
  return true
end

--- Call it before each entry. False: its host is left for later.
---@param entry procedure.Undo
---@param run_entries fun(entries: procedure.Undo[])
---@return boolean
function Preconditions:allows(entry, run_entries)
  local first_left = self.left_entries[1]
  -- A host that keeps its changes may need those of earlier steps and loops. A handler or a silence around its loop
  -- does not wait for a later process, which repeats it.
  local only_ends = (entry.body or entry.leaves and entry.leaves:is_harmless()) and not native.has_terminal()
  if first_left and loop_of(entry.frame) ~= loop_of(first_left.frame) and not only_ends then
    self:finish(run_entries)
  end
  -- An earlier handler may have started a service that had crashed.
  local block, is_left = entry.enters, self.left[host_of(entry.frame)]
  if block and block.is_found_in_effect then native.internal("rollback/found_state").look(block) end
  if not is_left and self:check(entry) then return true end
  table.insert(self.left_entries, entry)
  skips.note_changed_order()
  return false
end

--- Asks about the hosts that are left, and rolls them back. Without a terminal it ends the process.
---@param run_entries fun(entries: procedure.Undo[])
function Preconditions:finish(run_entries)
  if not self.found[1] then return end
  if not native.has_terminal() then protecting.refuse(self.found) end
  local entries = self.left_entries
  self.found, self.left, self.left_entries, self.postpones = {}, {}, {}, false
  run_entries(entries)
end

--- The same in a plan. It cannot enter a block, so it evaluates a check inside one without that state.
---@param entry procedure.Undo
function Preconditions:plan(entry)
  for _, protection in ipairs(self:of_entry(entry)) do
    local check, action = protection.check, action_of(protection, entry.position)
    local found = action and protecting.evaluate(check, action, "rollback")
    if action then protection.is_settled = true end
    if found then
      local name = check.frame.path == "" and check.path or check.path:sub(#check.frame.path + 2)
      local note = has_state(check) and "" or "\nThe rollback checks it again inside its block, where it may hold"
      planned.describe_step(check.path, name, check.frame, false)
      native.plan_remark(check.path, protecting.text_of(found) .. note
        .. "\nUnless it holds by then, the rollback asks")
    end
  end
end

--- The paths of the checks that protect an entry.
---@param entry procedure.Undo
---@return string[]
function Preconditions:paths_for(entry)
  return text.unique(text.map(self:of_entry(entry), function(protection)
    return text.find(protection.entries, entry) and protection.check.path
  end))
end

return Preconditions
