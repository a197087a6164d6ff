-- Runs the functions of site.lua around a section, and at the beginning and the end of a procedure. Each has a group
-- beside the steps, whose paths stay the same. They run even if those steps have nothing to do.
local native = ...

local file = native.internal("site/file")
local frames = native.internal("process/frame")
local hook_keys = native.internal("engine/hook_keys")
local late_hooks = native.internal("engine/late_hooks")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local skips = native.internal("operator/questions/skips")
local step_hooks = native.internal("engine/step_hooks")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local tolerated = native.internal("engine/tolerated")

local section_hooks = {}

--- True if an earlier process has made a change after this position, in the same item of a loop.
---@return boolean
local function has_later_change()
  local frame = frames.current()
  while frame.parent and not frame.is_item do frame = frame.parent end
  for _, step in ipairs(native.recorded_steps(frame.path == "" and "" or frame.path .. "/")) do
    if step.changed and step_kind.is_of_script(step) and not run.claimed["step:" .. step.path] then return true end
  end
  return false
end

--- Decides whether a hook runs at this position. Each later process gets the same answer.
---@param key string
---@param kind "before"|"after"
---@param path string  of its group
---@param place string  for a question
---@return boolean
local function is_admitted(key, kind, path, place)
  if run.mode == "plan" then return true end
  local decision, is_replay = notes.has_hook(path, kind), frames.replaying_for_cleanup()
  if decision:read() or run.mode ~= "run" then return decision:value() == true end
  local is_added = run.resuming and late_hooks.is_added(key, kind)
  -- A ctx:try that has ended takes no new steps.
  if is_replay then return is_added and late_hooks.ask(key, kind, place, false) end
  return decision:record_value(not (is_added and has_later_change()) or late_hooks.ask(key, kind, place, true))
end

---@class procedure.SectionHook
---@field key string  in site.lua
---@field fn function
---@field group string  its name; a repetition in the same group gets a number
---@field name string  for the hook's `step`
---@field params table  likewise

--- Calls a hook, and then `rest`. A hook with clean-ups ends after `rest`, so that it can hold a state meanwhile.
---@param hook procedure.SectionHook
---@param kind "before"|"after"  `begin` is a "before", and `end` an "after"
---@param rest function?
local function call(hook, kind, rest)
  local key, group, name, round = hook.key, hook.group, hook.name, 1
  while run.claimed["hook:" .. frames.path(step_kind.round_of(group, round))] do round = round + 1 end
  group = step_kind.round_of(group, round)
  local path = frames.path(group)
  frames.claim("hook", path)
  local place = ("the %s of %s"):format(kind == "before" and "beginning" or "end",
    name == key and not file.is_section_key(key) and "its procedure" or name)
  local is_past = kind == "after" and run.mode ~= "plan" and native.group_ended(path)
  local how = { is_before = kind == "before", is_past = is_past, step = { frame = native.frame() } }
  local holds_state = false
  if is_admitted(key, kind, path, place) then
    step_hooks.call(group, how, function(...)
      hook.fn(...)
      holds_state = rest ~= nil and frames.current().cleanups ~= nil
      if holds_state then step_hooks.call_in_place(how.step, rest) end
    end, step_hooks.about(name, {}, hook.params))
  end
  if rest and not holds_state then rest() end
end

---@param ... any
---@return { n: integer }
local function pack(...) return { n = select("#", ...), ... } end

--- Calls the hooks `before`, then `body`, then those that `after` returns.
---@param before procedure.SectionHook[]
---@param body function
---@param after fun(): procedure.SectionHook[]
---@return any ...  the results of `body`
local function between(before, body, after)
  local results
  local function from(index)
    if before[index] then return call(before[index], "before", function() from(index + 1) end) end
    results = pack(body())
    for _, hook in ipairs(after()) do call(hook, "after") end
  end
  from(1)
  return unpack(results, 1, results.n)
end

--- True inside a view of the frame that has this field.
---@param mark string
---@return boolean
local function is_within(mark)
  local frame = frames.current()
  while frame and not frame[mark] do frame = frame.parent end
  return frame ~= nil
end

--- Calls the body of ctx:section with its hooks.
---@param id string
---@param body function
---@return any ...
function section_hooks.around_section(id, body)
  if native.step_path() or native.is_read_only() then return body() end
  local name, keys, view = "section " .. id, {}, {}
  for _, one in ipairs(hook_keys.of_section(name)) do
    file.check_section_hooks(one.key, one.hooks)
    -- A section inside one with the same id is a part of it.
    local mark = ("%s with the hooks %p"):format(name, one.hooks)
    view[mark] = true
    if not is_within(mark) then keys[#keys + 1] = one end
  end
  if not next(view) then return body() end
  local function hooks_of(kind)
    return text.map(keys, function(one)
      -- With its key in the name, a hook keeps its group if the site adds another key.
      local group = ("site: %s %s%s"):format(kind, name, one.key == name and "" or (" (%s)"):format(one.key))
      return one.hooks[kind] and { key = one.key, fn = one.hooks[kind], group = group, name = name,
        params = one.params }
    end)
  end
  return between(hooks_of "before", function() return frames.with_view(view, body) end,
    function() return hooks_of "after" end)
end

--- Calls the `run` of a procedure with its `begin` and `end`.
---@param fn function
---@param ... any  ctx and the parameters
---@return any ...
function section_hooks.around_procedure(fn, ...)
  local frame = frames.current()
  frame.params = select(2, ...)
  if not frame.parent and run.mode == "run" and not run.resuming then late_hooks.note_originals() end
  local functions = { begin = hook_keys.of_procedure "begin", ["end"] = hook_keys.of_procedure "end" }
  if run.definition.shardable and not frame.host and (functions.begin[1] or functions["end"][1]) then
    file.fail("%s is shardable, so it has no steps outside of its hosts; use on_start and on_finish in place of "
      .. "`begin` and `end`", run.definition.name)
  end
  local function hooks_of(key)
    return text.map(functions[key], function(own)
      return { key = key, fn = own, group = "site: " .. key, name = key, params = frame.params }
    end)
  end
  local arguments = pack(...)
  return between(hooks_of "begin", function() return fn(unpack(arguments, 1, arguments.n)) end, function()
    -- The resume that finishes those hosts gets here again. A replay goes by the journal.
    local lacks_hosts = frame.incomplete and (skips.has_pending or tolerated.hosts[1])
    return (not lacks_hosts or frames.replaying_for_cleanup()) and hooks_of "end" or {}
  end)
end

return section_hooks
