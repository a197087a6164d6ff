-- ctx:offer_rollback_if. Some undos refuse because of the state of the hosts, which the journal does not show. A note
-- says whether the run's commands include a rollback (operator/next_commands.lua).
local native = ...

local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")

local rollback_offer = {}

---@type { fn: function, frame: table }[]
local conditions = {}

---@param fn function
---@param options { after_kill: boolean }
function rollback_offer.add(fn, options)
  frames.refuse_in_read_only("the call", "ctx:offer_rollback_if")
  if run.mode ~= "run" or native.is_plan() then return end
  table.insert(conditions, { fn = fn, frame = frames.current() })
  -- A process that is killed cannot check the conditions.
  if not options.after_kill then notes.rollback_offer():record { is_offered = false } end
end

--- Checks the conditions. Call it before a rollback would be offered.
function rollback_offer.update()
  -- A test or a recording lacks the reads.
  if not conditions[1] or run.mode ~= "run" or native.seam then return end
  local is_offered = true
  for _, one in ipairs(conditions) do
    local ok, holds = native.pcall(frames.inside, one.frame, frames.scoped, { uses = one.frame.uses }, frames.reading,
      one.fn)
    is_offered = is_offered and ok and holds == true
  end
  notes.rollback_offer():append({ is_offered = is_offered }, true)
end

return rollback_offer
