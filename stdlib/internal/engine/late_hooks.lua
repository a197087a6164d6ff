-- A site may add a hook while a run is stopped, after the run has passed the hook's place. The hook may then be
-- useless, as a backup after the change, or still be needed, as a test. So the operator decides, once for each hook.
local native = ...

local doubt = native.internal("operator/questions/doubt")
local file = native.internal("site/file")
local names = native.internal("names")
local notes = native.internal("journal/notes")

local late_hooks = {}

--- By the key of the question.
---@type table<string, string?>
local answers = {}

---@param key string  in site.lua
---@param kind string  "before", "replace" or "after"; `begin` is a "before", and `end` an "after"
---@return notes.Entry  exists if the run has begun with that hook
local function original(key, kind) return notes.has_hook("site: key " .. key, kind) end

--- Call it at the start of a new run.
function late_hooks.note_originals()
  for _, entry in ipairs(names.sorted(file.in_use.steps)) do
    for _, key in ipairs(names.sorted(file.in_use.steps[entry])) do
      local hooks = file.in_use.steps[entry][key]
      if type(hooks) == "function" then hooks = { [key == "begin" and "before" or "after"] = hooks } end
      for _, kind in ipairs { "before", "replace", "after" } do
        if hooks[kind] then original(key, kind):set() end
      end
    end
  end
end

---@param key string
---@param kind string
---@return boolean
function late_hooks.is_added(key, kind) return not original(key, kind):read() end

--- Asks about an added hook whose place the run has passed. Raises if the operator stops the run.
---@param key string
---@param kind string
---@param place string  such as 'the step "stop"'
---@param can_run boolean  false: it can only be skipped
---@return boolean runs
function late_hooks.ask(key, kind, place, can_run)
  local hook = (key == "begin" or key == "end") and key or kind .. " " .. key
  -- `start` for one place must not meet the question about a place where the hook cannot run.
  local question = doubt.about("hook", { path = "site: " .. hook, attempt = not can_run and 2 or nil,
    text = ('The run has passed %s without the hook "%s", which %s has now. It runs at later places.\n')
      :format(place, hook, file.path),
    choices = can_run and { "start", "skip" } or { "skip" }, in_tests = "skip" })
  answers[question.key] = answers[question.key] or doubt.halt(question)
  return answers[question.key] == "start"
end

return late_hooks
