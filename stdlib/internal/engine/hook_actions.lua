-- The hooks `run` and `undo` of site.lua, which change only what a step sends; and the undo that a `replace` drops.
local native = ...

local definitions = native.internal("process/definitions")
local file = native.internal("site/file")
local frames = native.internal("process/frame")
local planned = native.internal("engine/plans/planned")
local run = native.internal("process/run")
local text = native.internal("front/text")

---@class procedure.HookEntry  The value of one key in `steps`.
---@field before function?
---@field replace function?
---@field after function?
---@field run function?
---@field undo function?
---@field always boolean?
---@field key string?  added by hook_keys.of_step
---@field params table?  likewise

local hook_actions = {}

---@param entries procedure.HookEntry[]
---@param kind "run"|"undo"
---@param name string
---@return function?
local function only(entries, kind, name)
  local found = text.map(entries, function(entry) return entry[kind] end)
  if found[2] then file.fail("%d keys have `%s` for the step %q; keep one", #found, kind, name) end
  return found[1]
end

---@param options table
---@return table
local function copy_of(options)
  local copy = {}
  for name, value in pairs(options) do copy[name] = value end
  return copy
end

--- A copy of a step's options for a function of the site. What the library knows about its own commands does not hold
--- for those of the site, so they are not sent twice, and a resume continues after the last one that has succeeded.
---@param options table
---@return table
local function for_site(options)
  local own = copy_of(options)
  own.is_of_site = true
  own.whole = nil
  own.batches = nil
  own.repeatable = false
  own.may_continue = nil
  own.trust_done = nil
  return own
end

--- The options of a step with the site's `run` and `undo`. Their field `for_undo` has the options of the undo.
---@param options table
---@param entries procedure.HookEntry[]
---@param about { name: string }  the hook's second argument
---@param is_handler boolean?  a rollback runs a handler again, which needs its `repeatable`
---@return table
function hook_actions.apply(options, entries, about, is_handler)
  local action, undo = only(entries, "run", about.name), only(entries, "undo", about.name)
  if not action and not undo then return options end
  if options.is_ready_step then file.refuse_action(about.name, "ready step") end
  if options.is_wait then file.refuse_action(about.name, "check") end
  if not options.run then file.refuse_action(about.name, "manual task") end
  local context, scope = definitions.context, { uses = file.uses_with(frames.current().uses) }
  local own = action and not is_handler and for_site(options) or copy_of(options)
  own.for_undo = undo and for_site(options) or options.for_undo or options
  local function about_for(fn, kind)
    local for_hook = copy_of(about)
    for_hook.params = text.find(entries, fn, kind).params
    return for_hook
  end
  if action then
    function own.run()
      return frames.marked("is_in_hook", frames.scoped, scope, action, context, about_for(action, "run"))
    end
    own.roots = { run = action, done = options.done, verify = options.verify }
    -- A title would hide the site's commands on the page of a plan.
    own.title = nil
    own.has_site_action = true
  end
  if undo then
    function own.undo(value) return frames.scoped(scope, undo, context, about_for(undo, "undo"), value) end
    own.undo_title = nil
    own.for_undo.undo = own.undo
  end
  return own
end

---@param paths string[]
---@return boolean
local function any_has_undo(paths)
  local notes = planned.lists_changes() and native.internal("plan/notes").steps or {}
  return text.map(paths, function(path) return run.undos[path] or (notes[path] or {}).has_own_undo end)[1] ~= nil
end

--- For a plan, after a `replace` that has not called the original.
---@param step procedure.HookedStep
---@param paths string[]  of the steps of the `replace`
function hook_actions.warn_of_lost_undo(step, paths)
  if step.options.undo and paths[1] and not any_has_undo(paths) then file.warn_of_lost_undo(step.name) end
end

--- Makes a rollback report the change of a `replace` that it could not take back.
---@param step procedure.HookedStep
---@param paths string[]  of the steps of the `replace`; the list still grows
---@param group string  the path of the `replace`
---@param ask_goal fun(step: procedure.HookedStep): boolean, any
function hook_actions.watch_lost_undo(step, paths, group, ask_goal)
  local frame = frames.current()
  if not step.options.undo or native.is_plan() or frame.is_left_out then return end
  local obstacles = native.internal("process/obstacles")
  table.insert(obstacles.last_checks, function()
    local has_changed = text.map(paths, function(path) return (native.step_state(path) or {}).changed end)[1]
    local has_ended = native.group_ended(group)
    if any_has_undo(paths) or not has_changed and not has_ended then return end
    local reason = ("its `replace` in %s has no undo"):format(file.path)
    if step.options.done then
      local is_known, holds, seen = frames.catch(frames.inside, frame, ask_goal, step)
      if is_known and not holds then return end
      if is_known then
        reason = text.join(": ", reason .. ", and its goal still holds", seen and native.seen_in_error(seen))
      else
        reason = reason .. ", and its goal cannot be checked: " .. native.to_error(holds).message
      end
    elseif not (has_changed and has_ended) then
      return
    end
    obstacles.record(step.path, { what = ('the step "%s"'):format(step.path), reason = reason .. ". Undo it by hand" })
  end)
end

return hook_actions
