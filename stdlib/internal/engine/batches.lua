-- The function of a ctx:batches step. It calls the script's `run` once for each batch, and records the next cursor in
-- between. All batches are one attempt of a repeatable step, so a resume needs nothing but the last cursor.
local native = ...

local calls = native.internal("engine/replay/calls")
local doubt = native.internal("operator/questions/doubt")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local pause = native.internal("operator/questions/pause")
local shapes = native.internal("shapes")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local batches = {}

--- In seconds: the period of the rate, the time between two log lines, and between two looks for `opshost pause`.
local RATE_PERIOD, LOG_EVERY, LOOK_EVERY = 10, 60, 1

--- The value of notes.batch_cursor.
---@class procedure.BatchPosition
---@field cursor any  of the next batch
---@field count integer  of the finished batches

--- True if a clean-up around the step has sent a change after this record.
---@param step table
---@param since integer
---@return boolean
local function follows_cleanup(step, since)
  if native.step_state(step.path).reopened_at < since then return false end
  return text.any(native.recorded_steps(step_kind.CLEANUP), function(cleanup)
    return cleanup.changed and native.step_state(cleanup.path).last_change > since
      and not frames.is_of_other_item(step.frame, cleanup.path:sub(#step_kind.CLEANUP + 1))
  end)
end

--- Why the finished batches no longer count. What has kept their work current, such as a trigger, may have been gone.
---@param step table
---@param since integer  the record of the cursor
---@return string?
local function reason_to_restart(step, since)
  if doubt.takes(step, "restart") then return "the answer is `restart`" end
  if follows_cleanup(step, since) then return "a clean-up has sent a change since" end
  if not step.frame.block then return nil end
  local gap, block = step.frame.block:last_gap()
  return gap > since and ('"%s" was not in effect all the time'):format(block.path) or nil
end

--- Where the step begins or continues. Call it when the blocks around the step are in effect.
---@param step table
---@return procedure.BatchPosition
---@return string? reason  why it starts again
function batches.position(step)
  local record = notes.batch_cursor(step.path):read()
  local reason = record and reason_to_restart(step, record.record)
  if record and not reason then return shapes.restore(record.value, record.shapes), nil end
  return { cursor = step.options.batches.from, count = 0 }, reason
end

--- The record is written at once, and synced with the next change at the latest.
---@param path string
---@param position procedure.BatchPosition
---@return procedure.BatchPosition  as a resume would get it
local function record(path, position) return notes.batch_cursor(path):record_with_shapes(position, true) end

--- "batch 12, cursor 11000"
---@param position procedure.BatchPosition
---@return string
function batches.text_of(position)
  return text.join(", ", "batch " .. position.count + 1,
    position.cursor ~= nil and "cursor " .. native.short_value(position.cursor))
end

---@alias procedure.BatchSample { time: number, count: integer, cursor: number? }

---@param position procedure.BatchPosition
---@return procedure.BatchSample
local function sample_of(position)
  local cursor = position.cursor
  return { time = native.now(), count = position.count, cursor = type(cursor) ~= "string" and tonumber(cursor) or nil }
end

---@param rate number
---@return string
local function rate_text(rate) return (math.abs(rate) >= 100 and "%.0f" or "%.3g"):format(rate) end

--- Returns the function that shows each new position, with the rate of the last 10 to 20 seconds.
---@param path string
---@param first procedure.BatchPosition
---@return fun(position: procedure.BatchPosition)
local function meter(path, first)
  local older = sample_of(first)
  local newer, logged_at = older, older.time
  native.show_progress(path, batches.text_of(first))
  return function(position)
    local now = sample_of(position)
    if now.time - newer.time >= RATE_PERIOD then older, newer = newer, now end
    local seconds = math.max(now.time - older.time, 0.001)
    local advance = now.cursor and older.cursor and now.cursor - older.cursor or 0
    local line = ("%s%s, %s batches/s"):format(batches.text_of(position),
      advance == 0 and "" or (" (%s%s/s)"):format(advance > 0 and "+" or "", rate_text(advance / seconds)),
      rate_text((now.count - older.count) / seconds))
    native.show_progress(path, line)
    if now.time - logged_at < LOG_EVERY then return end
    logged_at = now.time
    native.log_step(path .. ": " .. line)
  end
end

--- Waits for the option `pause`. Raises the stop of `opshost pause`, of --until, or of another host's failure.
---@param step table
---@param took number  the seconds of the last batch
local function between_batches(step, took)
  calls.allow_stop()
  local left = step.options.batches.pause
  repeat
    pause.check_batch(step.path, left + 2 * took)
    -- Without a pause, this gives other fibers their turn.
    native.sleep(math.min(left, LOOK_EVERY))
    left = left - LOOK_EVERY
  until left <= 0
  if step.options.batches.pause > 0 then pause.check_batch(step.path, 2 * took) end
end

--- Call it in the scope of the step.
---@param step table
---@return any  the cursor of the last batch
function batches.run(step)
  local position, reason = batches.position(step)
  if reason then
    native.log("info", ('the step "%s" starts at its first batch again, because %s'):format(step.path, reason))
    position = record(step.path, position)
  elseif position.count > 0 then
    native.log_step(("%s: continues with %s"):format(step.path, batches.text_of(position)))
  else
    position = shapes.copy(position)
  end
  local tracker, show = step.tracker, meter(step.path, position)
  if tracker then
    tracker:begin_batches(position.count)
    step.batch_tracker = tracker
  end
  while true do
    local began = native.now()
    local cursor = step.options.run(position.cursor, step.s)
    if not cursor then return position.cursor end
    if tracker then tracker:end_batch() end
    position = record(step.path, { cursor = cursor, count = position.count + 1 })
    show(position)
    between_batches(step, native.now() - began)
  end
end

return batches
