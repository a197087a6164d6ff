-- Runs the functions of site.lua around a section, and at the beginning and the end of a procedure. Each has a group
-- beside the steps, whose paths stay the same. They run even if those steps have nothing to do.
local native = ...

local file = native.internal("site/file")
local frames = native.internal("process/frame")
local hook_keys = native.internal("engine/hook_keys")
local names = native.internal("names")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local skips = native.internal("operator/questions/skips")
local step_hooks = native.internal("engine/step_hooks")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local tolerated = native.internal("engine/tolerated")

---@class procedure.SectionHook
---@field key string  in site.lua
---@field kind "before"|"after"  `begin` is a "before", and `end` an "after"
---@field fn function
---@field group string  its name

local section_hooks = {}

---@param key string
---@param kind string
---@return notes.Entry  exists if the run has begun with that hook
local function original_hook(key, kind) return notes.has_hook("site: key " .. key, kind) end

local function note_original_hooks()
  for _, entry in ipairs(names.sorted(file.in_use.steps)) do
    for _, key in ipairs(names.sorted(file.in_use.steps[entry])) do
      local hooks = file.in_use.steps[entry][key]
      if type(hooks) == "function" then
        original_hook(key, key == "begin" and "before" or "after"):set()
      elseif file.is_section_key(key) then
        if hooks.before then original_hook(key, "before"):set() end
        if hooks.after then original_hook(key, "after"):set() end
      end
    end
  end
end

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
---@param fn function
---@param name string  of its group; a repetition in the same group gets a number
---@return procedure.SectionHook?
local function admit(key, kind, fn, name)
  local round = 1
  while run.claimed["hook:" .. frames.path(step_kind.round_of(name, round))] do round = round + 1 end
  local hook = { key = key, kind = kind, fn = fn, group = step_kind.round_of(name, round) }
  local path = frames.path(hook.group)
  frames.claim("hook", path)
  if run.mode == "plan" then return hook end
  local decision = notes.has_hook(path, kind)
  if decision:read() or frames.replaying_for_cleanup() then return decision:value() and hook or nil end
  local is_late = run.resuming and not original_hook(key, kind):read() and has_later_change()
  if is_late then
    native.warn(("the run had made changes before %s had the hook %q, so that hook is skipped"):format(file.path, path))
  end
  decision:record_value(not is_late)
  return not is_late and hook or nil
end

---@param hooks procedure.SectionHook[]
---@param kind "before"|"after"
---@param name string  for the hook's `step`
local function call(hooks, kind, name)
  for _, hook in ipairs(hooks) do
    if hook.kind == kind then
      local is_past = kind == "after" and run.mode ~= "plan" and native.group_ended(frames.path(hook.group))
      step_hooks.call(hook.group, { is_before = kind == "before", is_past = is_past }, hook.fn,
        step_hooks.about(name, {}))
    end
  end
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
  local name, hooks, view = "section " .. id, {}, {}
  for _, one in ipairs(hook_keys.of_section(name)) do
    file.check_section_hooks(one.key, one.hooks)
    -- A section inside one with the same id is a part of it.
    local mark = ("%s with the hooks %p"):format(name, one.hooks)
    view[mark] = true
    for _, kind in ipairs(is_within(mark) and {} or { "before", "after" }) do
      -- With its key in the name, a hook keeps its group if the site adds another key.
      local group = ("site: %s %s%s"):format(kind, name, one.key == name and "" or (" (%s)"):format(one.key))
      hooks[#hooks + 1] = one.hooks[kind] and admit(one.key, kind, one.hooks[kind], group) or nil
    end
  end
  if not next(view) then return body() end
  local function finish(...)
    call(hooks, "after", name)
    return ...
  end
  call(hooks, "before", name)
  return finish(frames.with_view(view, body))
end

--- Calls the `run` of a procedure with its `begin` and `end`.
---@param fn function
---@param ... any
---@return any ...
function section_hooks.around_procedure(fn, ...)
  local frame = frames.current()
  if not frame.parent and run.mode == "run" and not run.resuming then note_original_hooks() end
  local functions = { begin = hook_keys.of_procedure "begin", ["end"] = hook_keys.of_procedure "end" }
  if run.definition.shardable and not frame.host and (functions.begin[1] or functions["end"][1]) then
    file.fail("%s is shardable, so it has no steps outside of its hosts; use on_start and on_finish in place of "
      .. "`begin` and `end`", run.definition.name)
  end
  local function reach(key, kind)
    call(text.map(functions[key], function(own) return admit(key, kind, own, "site: " .. key) end), kind, key)
  end
  local function finish(...)
    -- The resume that finishes those hosts gets here again. A replay goes by the journal.
    local lacks_hosts = frame.incomplete and (skips.has_pending or tolerated.hosts[1])
    if not lacks_hosts or frames.replaying_for_cleanup() then reach("end", "after") end
    return ...
  end
  reach("begin", "before")
  return finish(fn(...))
end

return section_hooks
