-- Compares the keys of the hooks in site.lua with the steps in the source of their procedures.
local native = ...

local file = native.internal("site/file")
local names = native.internal("names")
local registry = native.internal("library/registry")
local text = native.internal("front/text")

---@class site.KnownSteps  of a procedure, and of those that it calls
---@field steps table<string, site.Step[]>  by the patterns of their names
---@field sections string[]  their patterns
---@field has_gap boolean  it may have further steps, with any names

---@class site.StepMatch
---@field procedure string
---@field key string
---@field hooks procedure.HookEntry
---@field patterns string[]  of the sections and steps that the key matches
---@field steps table<string, site.Step[]>  by pattern

local hook_validation = {}

---@param procedure string  a module name or an absolute path
---@param is_enough (fun(known: site.KnownSteps): boolean)?  true: the called procedures that are left need not be read
---@return site.KnownSteps
local function read(procedure, is_enough)
  local known, procedures = { steps = {}, sections = {}, has_gap = false }, { procedure }
  for _, name in ipairs(procedures) do
    local reader = native.internal("site/steps/reader")(name)
    local comments = {}
    for path, source in pairs(reader.files) do
      text.append(comments, native.internal("site/step_comments").find(source, path))
    end
    known.sections = text.unique(text.append(known.sections, reader.sections))
    for _, step in ipairs(reader.steps) do
      -- A site's file that lacks the option must not lose the refusal.
      local comment = text.find(comments, step.position, "step_position")
      if comment and comment.option == "rollback_needs_value" then step.rollback_needs_value = true end
      known.has_gap = known.has_gap or step.kind == "gap" or text.find(step.keys, "*") ~= nil
      if step.kind == "procedure" and not text.find(procedures, step.names[1]) then
        table.insert(procedures, step.names[1])
      end
      for _, pattern in ipairs(step.keys) do
        if pattern ~= "*" then known.steps[pattern] = text.append(known.steps[pattern] or {}, { step }) end
      end
    end
    if is_enough and is_enough(known) then break end
  end
  return known
end

--- The end of the message about a key that matches nothing.
---@param key string
---@param entry string
---@param known site.KnownSteps
---@return string
local function suggestion(key, entry, known)
  if file.hint_for(key) ~= "" then return file.hint_for(key) end
  if file.is_section_key(key) and known.sections[1] then
    return '; it has "' .. table.concat(known.sections, '", "') .. '"'
  end
  local nearest = native.nearest(key, names.sorted(known.steps))
  return nearest ~= "" and nearest or ("; `opshost scripts runbook %s` lists the steps for your settings")
    :format(entry)
end

--- Raises if the hooks `run` and `undo` of a key cannot work for the steps with this pattern.
---@param match site.StepMatch
---@param pattern string
local function check_actions(match, pattern)
  local hooks, steps = match.hooks, match.steps[pattern]
  local takes_them = text.any(steps, function(step) return step.kind == "step" or step.kind == "handler" end)
  if not takes_them and names.matches(match.key, pattern) then file.refuse_action(pattern, steps[1].kind) end
  for _, step in ipairs(hooks.run and steps or {}) do
    if step.rollback_needs_value or step.undo_takes_value and not hooks.undo then
      file.fail("%q has `run` for the step %q, but a rollback needs the value of that step. %s", match.key, pattern,
        step.rollback_needs_value and "Put your commands into `before` or `after`"
        or "Give the key an `undo` too, or use `before` or `after`")
    end
  end
end

---@param entry string
---@param key string
---@param hooks procedure.HookEntry
---@param known site.KnownSteps
---@return site.StepMatch
local function match_key(entry, key, hooks, known)
  local function matching(patterns)
    return text.map(patterns, function(pattern) return names.overlap(key, pattern) and pattern end)
  end
  local sections = file.is_section_key(key) and matching(known.sections) or {}
  return { procedure = entry, key = key, hooks = hooks, steps = known.steps,
    patterns = text.append(sections, matching(names.sorted(known.steps))) }
end

--- Raises for a key that can match nothing, and for hooks that do not suit what their key matches.
---@param site table
---@param entry string  in `steps`
---@param procedure string  the module name or the absolute path that it means
---@param lists_all boolean?  false: it stops reading once nothing can be refused
---@return site.StepMatch[]
function hook_validation.check(site, entry, procedure, lists_all)
  local hooks = site.steps[entry]
  -- The functions `begin` and `end` always match.
  local keys = text.map(names.sorted(hooks), function(key) return type(hooks[key]) == "table" and key end)
  if not keys[1] then return {} end
  local known = read(procedure, function(known)
    return not lists_all and not text.any(keys, function(key)
      return hooks[key].run or hooks[key].undo or not match_key(entry, key, hooks[key], known).patterns[1]
    end)
  end)
  return text.map(keys, function(key)
    local match = match_key(entry, key, hooks[key], known)
    if not match.patterns[1] and not known.has_gap then
      file.fail("%q matches no step of %s, so its hooks would not run%s", key, entry, suggestion(key, entry, known))
    end
    for _, pattern in ipairs(match.patterns) do
      if not known.steps[pattern] then
        file.check_section_hooks(key, match.hooks)
      elseif match.hooks.run or match.hooks.undo then
        check_actions(match, pattern)
      end
    end
    return match
  end)
end

--- The names in the ctx:call of a procedure and of its modules. One that ends with a dot is the start of a computed
--- name. This search is much quicker than `read`, which a run without hooks must not pay for.
---@param procedure string
---@return string[]
local function called_by(procedure)
  local called, is_seen = {}, {}
  local sources = { procedure:find("^/") and native.text_if_exists(procedure) or nil }
  local function add(module)
    local script = not is_seen[module] and native.find_script(module)
    is_seen[module] = true
    sources[#sources + 1] = script and script.text or nil
    -- A copy may load its original.
    local is_copy = script and not script.is_built_in and registry.is_copy(module, script.file)
    sources[#sources + 1] = is_copy and registry.original(module).text or nil
  end
  if not sources[1] then add(procedure) end
  for _, source in ipairs(sources) do
    for module in source:gmatch("require[%s(]*[\"']([%w_.-]+)[\"']") do add(module) end
    for module in source:gmatch(":call%s*%(%s*[\"']([%w_.-]+)[\"']") do
      called[#called + 1] = module
      if not module:find("%.$") then add(module) end
    end
  end
  return called
end

--- The entries of `steps` that the run may use, each with the module name or path that it means.
---@param site table
---@param procedure string  the one that runs
---@return table<string, string>
local function entries_of(site, procedure)
  local entries, entries_for = {}, native.internal("site/hook_entries")
  for _, name in ipairs(text.append(called_by(procedure), { procedure })) do
    for _, entry in ipairs(name:find("%.$") and names.sorted(site.steps) or {}) do
      if text.starts(entry, name) then entries[entry] = entry end
    end
    for _, entry in ipairs(name:find("%.$") and {} or entries_for(site.steps, name)) do entries[entry] = name end
  end
  return entries
end

--- Checks the hooks for the procedure that runs, and for those that it calls. Those of others must not stop it.
---@param site table
---@param procedure string
---@param is_resume boolean  a run whose own script was corrected must be able to finish
function hook_validation.before_run(site, procedure, is_resume)
  local entries = entries_of(site, procedure)
  for _, entry in ipairs(names.sorted(entries)) do
    if not is_resume or registry.original(entry) then hook_validation.check(site, entry, entries[entry]) end
  end
end

--- True if the key matches no name in the source. It could then only have matched one that is wholly computed.
---@param entry string
---@param key string
---@param procedure string  the one that runs
---@return boolean
function hook_validation.is_unconfirmed(entry, key, procedure)
  local hooks = file.in_use.steps[entry][key]
  if type(hooks) ~= "table" then return false end
  local is_own = text.find(native.internal("site/hook_entries")(file.in_use.steps, procedure), entry)
  local function matches(known) return match_key(entry, key, hooks, known).patterns[1] ~= nil end
  return not matches(read(is_own and procedure or entry, matches))
end

return hook_validation
