-- Finds the keys in `steps` of site.lua that match a step, a section, or the beginning or end of a procedure. At the
-- end of a plan or a run, it reports the keys that have matched nothing.
local native = ...

local file = native.internal("site/file")
local frames = native.internal("process/frame")
local names = native.internal("names")
local notes = native.internal("journal/notes")
local points = native.internal("process/points")
local run = native.internal("process/run")
local text = native.internal("front/text")

local hook_keys = {}

--- procedure in `steps` -> key -> whether it has matched; only procedures that have begun
---@type table<string, table<string, boolean>?>
local matched = {}
---@type table<string, string[]?>
local entries_by_procedure = {}

--- The names in `steps` that mean this procedure, which is a module name or an absolute path.
---@param procedure string
---@return string[]
local function entries_for(procedure)
  if entries_by_procedure[procedure] then return entries_by_procedure[procedure] end
  local entries = native.internal("site/hook_entries")(file.in_use.steps, procedure)
  for _, name in ipairs(entries) do matched[name] = matched[name] or {} end
  entries_by_procedure[procedure] = entries
  return entries
end

---@class procedure.FoundHooks
---@field key string
---@field hooks procedure.HookEntry
---@field params table  of the procedure under which site.lua has the key

--- The keys for the procedures around the caller, those for the outermost one first.
---@param matches fun(pattern: string): boolean
---@param is_tentative boolean?  the step may not be reached, so its keys have not matched yet
---@return procedure.FoundHooks[]
local function find(matches, is_tentative)
  local frame, entries, params, found = frames.current(), {}, {}, {}
  -- A hook's own steps have no hooks, but those of a procedure that it calls have.
  while frame and not frame.hook do
    for _, entry in ipairs(frame.is_procedure and entries_for(frame.procedure) or {}) do
      if not params[entry] then table.insert(entries, 1, entry) end
      params[entry] = params[entry] or frame.params or {}
    end
    frame = frame.parent
  end
  for _, entry in ipairs(entries) do
    for _, pattern in ipairs(names.sorted(file.in_use.steps[entry])) do
      local hooks = file.in_use.steps[entry][pattern]
      if type(hooks) == "table" and matches(pattern) then
        if not is_tentative then matched[entry][pattern] = true end
        table.insert(found, { key = pattern, hooks = hooks, params = params[entry] })
      end
    end
  end
  return found
end

---@param name string
---@param key string  of the step in the journal
---@param is_tentative boolean?  as for `find`
---@return procedure.HookEntry[]  each with its `key` and `params`
function hook_keys.of_step(name, key, is_tentative)
  local function matches(pattern) return names.matches(pattern, name) or names.matches(pattern, key) end
  return text.map(find(matches, is_tentative), function(one)
    return setmetatable({ key = one.key, params = one.params }, { __index = one.hooks })
  end)
end

--- A key such as "*" means only steps.
---@param name string  "section 3.5"
---@return procedure.FoundHooks[]
function hook_keys.of_section(name)
  return find(function(pattern) return file.is_section_key(pattern) and names.matches(pattern, name) end)
end

--- The functions of the current procedure itself: those of its callers have their own beginning and end.
---@param key "begin"|"end"
---@return function[]
function hook_keys.of_procedure(key)
  return text.map(entries_for(frames.current().procedure), function(entry)
    local fn = file.in_use.steps[entry][key]
    if type(fn) ~= "function" then return nil end
    matched[entry][key] = true
    return fn
  end)
end

--- Names the keys that no step has matched, at the end of a plan or a run. A key that matches a name in the source may
--- be for a step of a side branch. Any other key makes the run exit with 2.
---@param of_shards procedure.HookMatch[]  in a fleet, whose coordinator has no steps of the procedure
local function report_unmatched(of_shards)
  entries_for(run.definition.name)
  for _, match in ipairs(of_shards) do
    matched[match.entry] = file.in_use.steps[match.entry] and (matched[match.entry] or {})
    for _, key in ipairs(matched[match.entry] and match.patterns or {}) do matched[match.entry][key] = true end
  end
  for _, entry in ipairs(names.sorted(matched)) do
    for _, key in ipairs(names.sorted(file.in_use.steps[entry])) do
      local message = ("%s: %q matched no step of %s in this %s"):format(file.path, key, entry, run.mode)
      local is_unmatched = not matched[entry][key]
      if is_unmatched and run.mode == "run"
        and native.internal("site/hook_validation").is_unconfirmed(entry, key, run.definition.name) then
        run.add_finding("procedure.found", message .. ", so its hooks have not run. Give the key the name of a step"
          .. file.hint_for(key))
      elseif is_unmatched then
        native.warn(message .. file.hint_for(key))
      end
    end
  end
end

--- The keys that have matched a step of a shard, for a procedure in `steps` that has begun.
---@alias procedure.HookMatch { entry: string, patterns: string[] }

local function report()
  if run.shard then
    notes.shard_hooks():append { note = text.map(names.sorted(matched), function(entry)
      return { entry = entry, patterns = names.sorted(matched[entry]) }
    end) }
  elseif run.fleet and run.mode ~= "plan" then
    local of_shards = run.fleet.hook_matches()
    if of_shards then report_unmatched(of_shards) end
  else
    report_unmatched {}
  end
end

points.plug("engine/hook_keys", { run_done = report })

return hook_keys
