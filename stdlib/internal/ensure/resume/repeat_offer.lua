-- Decides whether finished ready steps that no longer hold can be applied again, and says what that includes.
local native = ...

local later_changes = native.internal("ensure/resume/later_changes")
local records = native.internal("ensure/resume/record")
local repetition = native.internal("ensure/resume/repetition")
local run = native.internal("process/run")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@class ensure.RepeatOffer
---@field steps ensure.Ready[]  in the order of the script; empty: the answer is not offered
---@field text string  for the question

---@param paths string[]
---@return string
local function quoted(paths)
  return native.internal("ensure/resource").short_list(text.map(text.unique(paths), function(path)
    return '"' .. path .. '"'
  end))
end

--- The later steps whose work a repetition of this one may overwrite.
---@param ready ensure.Ready
---@return string[]
local function later_writers(ready)
  local path, writers = ready.step.path, {}
  local recorded, state = assert(records.read(path)), native.step_state(path)
  for _, subject in ipairs(recorded.subjects) do
    local later = later_changes.of_run(path, records.last_seen(state, recorded), recorded.target, subject.names,
      ready.kind ~= "directory")
    text.append(writers, text.map(later.of_subject, function(effect) return effect.step end))
  end
  return writers
end

--- The steps that differ, and the later ones on their subjects.
---@param differences history.ComparedSubject[]
---@return ensure.Ready[]
---@return string? problem
local function steps_for(differences)
  local is_needed, steps = {}, {}
  for _, entry in ipairs(differences) do is_needed[entry.path] = true end
  for _, ready in ipairs(repetition.reached) do
    local path = ready.step.path
    local state = is_needed[path] and native.step_state(path)
    -- An unfinished step runs anyway.
    if state and state.finished then
      local problem = repetition.problem(ready)
      if problem then return {}, ('the step "%s" %s'):format(path, problem) end
      table.insert(steps, ready)
      for _, writer in ipairs(later_writers(ready)) do
        if not text.map(repetition.reached, function(other) return other.step.path == writer end)[1] then
          return {}, ('the step "%s" would overwrite the work of "%s"'):format(path, writer)
        end
        is_needed[writer] = true
      end
    end
  end
  return steps, nil
end

--- A step on the same hosts that may be missing too. The repeated steps may need it.
---@param steps ensure.Ready[]
---@param unconfirmed history.ComparedSubject[]
---@return string? problem
local function unconfirmed_beside(steps, unconfirmed)
  for _, entry in ipairs(unconfirmed) do
    local is_repeated = text.map(steps, function(ready) return ready.step.path == entry.path end)[1]
    local is_beside = text.map(steps, function(ready) return ready.target.name == entry.host end)[1]
    if is_beside and not is_repeated then return ('the state of the step "%s" is unknown'):format(entry.path) end
  end
  return nil
end

--- The script's own steps that have changed something for the same hosts.
---@param steps ensure.Ready[]
---@return string[]
local function own_steps_beside(steps)
  local prefixes = text.unique(text.map(steps, function(ready)
    local frame = ready.frame
    while frame.parent and not frame.is_item do frame = frame.parent end
    return frame.path == "" and "" or frame.path .. "/"
  end))
  local paths = {}
  for _, prefix in ipairs(prefixes) do
    text.append(paths, text.map(native.recorded_steps(prefix), function(step)
      local is_handler = text.find(run.handlers, step_kind.first_round(step.path), "path")
      local is_own = not (step.subjects[1] or step.is_of_block or is_handler or step_kind.is_cleanup(step.path))
      return is_own and step.finished and step.changed and step.path
    end))
  end
  return paths
end

--- What else happens, or does not happen, with the answer.
---@param steps ensure.Ready[]
---@param differences history.ComparedSubject[]
---@return string[]
local function consequences(steps, differences)
  local followers, handlers, blocks, around = {}, {}, {}, {}
  for _, ready in ipairs(steps) do
    followers[#followers + 1] = not text.find(differences, ready.step.path, "path") and ready.step.path or nil
    text.append(handlers, text.map(text.chain(ready.frame.handler, "outer"), function(handler) return handler.path end))
    for _, block in ipairs(text.chain(ready.frame.block, "outer")) do
      around[block] = true
      blocks[#blocks + 1] = not block:is_pending() and block.path or nil
    end
  end
  local in_effect = text.map(blocks[1] and run.blocks or {}, function(block)
    return block:is_pending() and not around[block] and block.path
  end)
  local lines = {}
  local function add(form, paths) lines[#lines + 1] = paths[1] and "  " .. form:format(quoted(paths)) or nil end
  add("It also repeats the later steps on the same subjects: %s.", followers)
  add("It enters these blocks again: %s.", blocks)
  add("Meanwhile these stay in effect, also beyond `serial`: %s.", in_effect)
  add("These handlers run afterwards: %s.", handlers)
  add("It does not repeat the script's own steps: %s. If their work is lost too, start a new run.",
    own_steps_beside(steps))
  return lines
end

---@param differences history.ComparedSubject[]
---@param unconfirmed history.ComparedSubject[]  steps that could not be compared, or that a command may have changed
---@return ensure.RepeatOffer
return function(differences, unconfirmed)
  -- A test or a recording lacks the reads, and the pod of a shard cannot start the resume again.
  if native.seam and not run.options.follows_test_repair or run.shard then return { steps = {}, text = "" } end
  local steps, problem = steps_for(differences)
  problem = problem or unconfirmed_beside(steps, unconfirmed)
  if problem then
    return { steps = {}, text = native.printable(("The resume cannot apply them again, because %s. Restore them by"
      .. " hand, or abandon this run and start a new one."):format(problem)) .. "\n" }
  end
  local lines = text.map(consequences(steps, differences), function(line) return native.printable(line) end)
  table.insert(lines, 1, "`repeat` applies them again, and overwrites what is there now.")
  return { steps = steps, text = table.concat(lines, "\n") .. "\n" }
end
