-- A new run skips the handlers and the `verify` of changes that an unfinished run has made. Host locks prevent such a
-- run, but a procedure without a host parameter has none.
local native = ...

local run = native.internal("procedure/run")

local FINISHED = { done = true, rolled_back = true, abandoned = true }

---@class procedure.Skipped
---@field path string  of the handler, or of the step with the `verify`
---@field steps string[]  the steps whose changes it follows
---@field is_handler boolean?

--- The other runs of this procedure, from the latest to the oldest unfinished one.
---@return table[]  their folders
local function recent_runs()
  local own, folders, count = run.mode ~= "plan" and native.run_folder().id, {}, 0
  native.internal("history/list").each(native.list_runs(), function(other)
    if other.folder.id == own or other.start.procedure ~= run.procedure then return end
    folders[#folders + 1] = other.folder
    if other.unfinished then count = #folders end
  end)
  return native.internal("front/text").append({}, folders, count)
end

--- Only the latest run that has changed a step counts for it. A handler is reported in preference to a `verify`.
---@return procedure.Skipped?
---@return string?  the id of the run that has left it open
local function find_open()
  local settled, found, id = {}, nil, nil
  for _, folder in ipairs(recent_runs()) do
    local other = native.internal("history/run").read(folder, 0)
    for _, skipped in ipairs(run.skipped) do
      local follower = other.step[skipped.path] or {}
      for _, path in ipairs(skipped.steps) do
        local step, key = other.step[path], skipped.path .. "\0" .. path
        if step and step.changes and step.changes[1] and not settled[key] then
          settled[key] = true
          local is_followed = follower.finished and follower.ended >= step.begun and not step.undone
          if not FINISHED[other.state] and not is_followed then
            if skipped.is_handler then return skipped, other.id end
            found, id = skipped, other.id
          end
        end
      end
    end
  end
  return found, id
end

--- Called at the end of a new run or plan that has skipped one of them.
return function()
  local ok, skipped, id = native.pcall(find_open)
  if not ok and (native.is_stop(skipped) or not native.is_error(skipped)) then error(skipped, 0) end
  if not ok then return native.warn("cannot check for an unfinished run of this procedure: " .. skipped.message) end
  if not skipped then return end
  local message = ('the earlier run %s of this procedure is not finished, and a new run skips the %s "%s" for changes'
    .. " that are already made. Use `opshost resume %s`, with --rollback to undo it, or abandon that run"):format(id,
    skipped.is_handler and "handler" or "`verify` of", skipped.path, id)
  -- Procedures of version 0.1 have no handlers, and keep their exit code.
  if run.mode == "plan" or not skipped.is_handler then return native.warn(message) end
  run.found = native.new_error("procedure.found", (run.found and run.found.message .. "\n" or "") .. message)
end
