-- Follows the effect log of one run: which files must be there now, and whether each change was allowed.
-- It never reads a journal.
local copy = require("stdlib.property.shrink").copy
local model = require "stdlib.property.incidents.model"

local ledger = {}
ledger.__index = ledger

--- Raises a violation of the rule with this number; oracle.lua lists the rules.
function ledger.violation(rule, format, ...) error({ rule = rule, kind = format, text = format:format(...) }, 0) end
local violation = ledger.violation

--- Each step gets a record `apply` and a record `undone`: { sent =, applied =, finished = }.
function ledger.new(case, files, number, version)
  local self = setmetatable({ steps = model.steps(case), first = copy(files), files = files, number = number,
    first_version = version, version = version, edited = {}, replaced = {} }, ledger)
  for _, step in ipairs(self.steps) do step.apply, step.undone, step.file = {}, {}, model.file(step, number) end
  self:goal()
  return self
end

--- The goal, with the version of the template that each step has written.
function ledger:goal()
  return (model.goal(self.steps, self.first, self.number, function(step) return step.version or self.first_version end))
end

function ledger:find(matches)
  for _, step in ipairs(self.steps) do
    if matches(step) then return step end
  end
end

--- Takes note of what somebody else has changed.
function ledger:accept(files)
  for path, content in pairs(self.files) do
    if files[path] ~= content then self.edited[path] = true end
  end
  self.files = files
end

function ledger:has_new_source(step)
  return step.kind == "template" and self.version ~= (step.version or self.first_version)
    or step.kind == "copy" and self.edited[step.host .. "/conf"]
end

local function is_overwritten(self, step)
  return self:find(function(later)
    return later.index > step.index and later.apply.applied and later.file and model.is_within(later.file, step.file)
  end)
end

-- The answer `retry` about a clean-up permits no ready step whose path is still as the run has left it.
local function is_retried(self, step, command)
  if command.reopened[step.name] ~= "retry" or not step.is_reopened or not step.file then return false end
  return step.kind == "own" or self:find(function(other)
    return other.file and model.overlap(other.file, step.file)
      and (self.edited[other.file] or other.is_retried or other.apply.sent and not other.apply.finished)
  end)
end

local function may_repeat(self, step, record, command)
  if step.kind == "own" and not step.repeatable then
    return not record.finished and (command.in_doubt == "retry" or record.has_unused_retry)
  end
  if not record.finished then return true end
  if step.kind == "handler" then return step.is_due or step.body_was_sent end
  -- A directory remains while the undo of a file in it is skipped, so its own undo has to run again after that one.
  if record == step.undone then return step.kind == "directory" and self.has_skipped_step ~= nil end
  if step.kind == "maintenance" then return step.is_reopened end
  -- A resume cannot distinguish an edit by hand from the work of a clean-up.
  if step.is_reopened and self.edited[step.file] then return true end
  if is_overwritten(self, step) then return false end
  if self.accepted_version ~= self.version or not self:has_new_source(step) then return false end
  for _, handler in ipairs(step.handlers) do
    if handler.is_due or not handler.apply.finished then return true end
  end
  return false
end

local function check_surroundings(self, step, call, is_undo)
  for _, guard in ipairs(call.flags:find("unhealthy") and step.guards or {}) do
    if not is_undo or guard.in_rollback then violation(2, "%s was sent although its guard is false", step.name) end
  end
  if is_undo then return end
  for _, flag in ipairs(self.skipped_reopened and {} or step.flags) do
    if flag.host == step.host and not call.flags:find(flag.id) then
      violation(2, "%s was sent without the flag that a clean-up has removed", step.name)
    end
  end
  local hook = step.before or step.replace
  if hook and not self.steps[step.host .. " " .. hook.id].apply.applied and not self.edited[step.file] then
    violation(1, "%s was sent without its hook", step.name)
  end
end

local function has_later_source(self, reader)
  return self:find(function(step)
    return step.index > reader.index and step.apply.applied and step.file == reader.host .. "/conf"
  end) ~= nil
end

local function apply(self, step)
  -- A host that failed within max_fail has already run the steps of later fan-outs.
  for i = step.index + 1, #self.steps do
    local later = self.steps[i]
    if later.apply.applied and later.file and model.overlap(later.file, step.file) then later.is_overtaken = true end
  end
  step.is_overtaken, step.is_named_as_overtaken = step.kind == "copy" and has_later_source(self, step), false
  step.found = step.found or model.subtree(self.files, step.file)
  model.apply(step, self.files, self.number, self.version)
  step.version, step.left = self.version, step.left or {}
  step.left[self.files[step.file] or "absent"] = true
end

local function undo(self, step, command)
  local now = self.files[step.file]
  if not step.found or now == step.found[step.file] then return end
  if step.kind ~= "own" and not step.left[now or "absent"] then
    if command.obstacles ~= "restore" then
      violation(2, "the undo of %s has overwritten content that the step did not write", step.name)
    end
    self.replaced[#self.replaced + 1] = now and now:find("foreign") and now or nil
  end
  local content = model.subtree(self.files, step.file)
  content[step.file] = nil
  if not next(content) then model.replace(self.files, step.file, step.found) end
end

local function check_direction(self, step, is_undo, command)
  if is_undo and self.is_final then violation(2, "%s was undone after the point of no return", step.name) end
  if is_undo and not command.may_roll_back then
    violation(3, "a resume has undone %s, although no rollback had sent a change", step.name)
  end
  if not is_undo and (command.rolls_back or self.rolls_back) then violation(2, "a rollback has run %s", step.name) end
  if is_undo and command.skip_step == step.name then violation(2, "the skipped step %s was undone", step.name) end
  self.rolls_back, self.is_final = is_undo, self.is_final or step.is_final and not is_undo
end

local function follow_change(self, step, call, command)
  -- After a skip, the undo of a line may edit the file instead of restoring the backup.
  local reverts_line = call.verb == "apply" and command.rolls_back and model.LINE_KEYS[step.kind] ~= nil
    and (command.skip_step or self.has_skipped_step) ~= nil
  local is_undo = reverts_line or call.verb == "undo"
    or step.kind == "handler" and not step.undo and command.rolls_back
  local record = is_undo and step.undone or step.apply
  check_direction(self, step, is_undo, command)
  check_surroundings(self, step, call, is_undo)
  if not is_undo and is_retried(self, step, command) then
    step.is_retried = true
  elseif record.applied and not may_repeat(self, step, record, command) then
    violation(2, "%s was repeated without a question", (is_undo and "the undo of " or "") .. step.name)
  end
  record.sent, record.applied, record.has_unused_retry = true, record.applied or call.applied, false
  record.finished = call.applied and (not call.fault or call.fault == "pause" or call.fault == "unhealthy")
  for _, handler in ipairs(step.handlers) do
    handler.body_was_sent = true
    -- A flag alone needs no restart, because its clean-up removes it.
    if call.applied and step.apply.applied and not step.cleanup then
      handler.is_due, handler.follows_undo = true, is_undo
    end
  end
  if call.applied then
    step.is_due, step.body_was_sent = false, false
    if reverts_line then
      self.files[step.file] = model.without_edit(step, self.files[step.file], step.found[step.file])
    elseif step.file then
      (is_undo and undo or apply)(self, step, command)
    end
  end
  return record
end

local function follow_cleanup(self, flag)
  -- A clean-up that was registered behind the point is a change behind it, also if its step has sent nothing.
  self.is_final = self.is_final or flag.is_final
  local reached = {}
  for i = #self.steps, flag.index, -1 do
    local step = self.steps[i]
    reached[step.host] = reached[step.host] or step.apply.sent
    reached.lb = reached.lb or step.apply.sent
    step.is_reopened = step.is_reopened or reached[step.host]
  end
end

-- The handlers run again after a skipped undo, even if it sends nothing: the operator may have done its work by hand.
local function follow_skips(self, command)
  for _, step in ipairs(command.rolls_back and self.steps or {}) do
    local is_skipped = command.skip_step == step.name or command.skip_host == step.host
    for _, handler in ipairs(step.was_skipped and not is_skipped and step.handlers or {}) do
      handler.body_was_sent = true
    end
    step.was_skipped = is_skipped and step.apply.sent and not step.undone.finished
  end
end

--- Follows the calls of one command, and compares the result with the real files.
function ledger:follow(command, result, files)
  local latest, is_signalled = {}, false
  if command.edited then self.accepted_version = self.version end
  for _, answer in pairs(command.reopened) do self.skipped_reopened = self.skipped_reopened or answer == "skip" end
  follow_skips(self, command)
  -- A retry that fails before it sends its change has not used the operator's permission.
  for _, step in ipairs(command.in_doubt == "retry" and self.steps or {}) do
    local record = self.rolls_back and step.undone or step.apply
    if result.text:find(step.name, 1, true) then record.has_unused_retry = true end
  end
  for _, call in ipairs(result.calls) do
    local step = self.steps[call.host .. " " .. call.id]
    if call.host == command.skip_host then violation(2, "the skipped host %s was contacted", call.host) end
    is_signalled = is_signalled or (call.fault or ""):find("^%u") ~= nil
    if call.verb == "cleanup" then
      follow_cleanup(self, step)
    elseif call.verb ~= "read" then
      latest[call.host] = { step = step, record = follow_change(self, step, call, command) }
      -- A signal takes effect with a delay, so it may stop a later step.
      if is_signalled then latest[call.host].record.finished = false end
    elseif call.fault and latest[call.host] then
      -- This read may be the check that ends the step.
      latest[call.host].record.finished = false
    end
  end
  -- The failure of one item cancels the others, perhaps before they have their answer.
  for _, change in pairs(result.exit_code ~= 0 and latest or {}) do
    if change.step.is_parallel and change.record == change.step.apply then change.record.finished = false end
  end
  local difference = model.difference(self.files, files)
  if difference then violation(2, "the changes in the effect log do not explain that %s", difference) end
end

return ledger
