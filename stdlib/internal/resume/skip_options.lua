-- Checks --skip-host and --skip-step against the journal, before the process writes to it.
local native = ...

local run = native.internal("process/run")
local frames = native.internal("process/frame")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

--- Every name that an item of the run is known to have, or could have.
---@param history history.Run
---@return table<string, true?>
local function item_names(history)
  local names = {}
  local function add(value)
    if type(value) == "string" then names[value] = true end
    for _, element in pairs(type(value) == "table" and value or {}) do add(element) end
  end
  add(native.stored_value(history.path, history.start.params or {}))
  for _, step in ipairs(history.steps) do add(text.append({}, step.own_parts, #step.own_parts - 1)) end
  for _, record in ipairs(history:records_of("target", "skippable", "skip")) do add(record.name or record.host) end
  for _, host in ipairs(native.chosen_inventory() and native.internal("inventory/chosen").packed() or {}) do
    add(host.name)
  end
  return names
end

--- With a misspelt name the run would change the host that the operator wants to leave out.
---@param given string[]
---@param history history.Run
---@return string[]
local function checked_hosts(given, history)
  local known, hosts = item_names(history), {}
  for _, word in ipairs(given) do
    text.append(hosts, (known[word] or not word:find("[^, ]")) and { word } or text.words(word, "[^, ]+"))
  end
  if native.chosen_inventory() then hosts = native.internal("inventory/selection").expand(hosts) end
  for _, host in ipairs(hosts) do
    -- Without a host parameter, the names of the items that have not begun are only in the script.
    if not known[host] and (history.start.targets[1] or run.rolls_back and not history.unfinished or host == "") then
      text.fail("usage.option", '--skip-host: the run has no host "%s"%s', host,
        native.internal("inventory/selection").group_hint(host) or native.nearest(host, text.keys(known)))
    end
  end
  return text.unique(hosts)
end

---@param given string[]
---@param history history.Run
---@return string[]
local function checked_steps(given, history)
  if not run.rolls_back then
    frames.fail("usage.option", "--skip-step is only for a rollback. To go forward without a failed step, resume with"
      .. " --on-failure repl and type skip()")
  end
  local known = {}
  for _, step in ipairs(history.steps) do known[step_kind.forward(step.path)] = true end
  for _, answer in ipairs(history:records_of("answer")) do
    if answer.kind == "manual" then known[answer.path] = true end
  end
  for _, handler in ipairs(history.due_handlers) do known[handler] = true end
  for _, pending in ipairs(history.owed) do known[pending.path] = step_kind.left_block(pending.path) and true end
  return text.unique(text.map(given, function(word)
    local path = step_kind.forward(word)
    if known[path] or known[step_kind.stopped_handler(path)] then return path end
    text.fail("usage.option", '--skip-step: the run has no step "%s"%s', path, native.nearest(path, text.keys(known)))
  end))
end

--- The steps after a skipped item may rely on a host that is either untouched or finished.
---@param history history.Run
local function confirm_half_done(history)
  local changed = {}
  for _, step in ipairs(history.steps) do
    for i = 1, step.changed and #step.own_parts - 1 or 0 do
      local host = step.own_parts[i]
      if skips.hosts[host] and not text.find(history.pending, host, "host")
        and (step.reopened or not skips.finished_items[table.concat(step.own_parts, "/", 1, i)]) then
        changed[host] = step.path
      end
    end
  end
  local lines = text.map(text.keys(changed), function(host)
    return native.printable(('The run has already changed %s, for example in "%s".'):format(host, changed[host]))
  end)
  if not lines[1] then return end
  if native.internal("operator/questions/answers").given("half changed") == "yes" then return end
  local question = table.concat(lines, "\n") .. "\nA skipped host may stay half changed while the run continues."
  if not native.has_terminal() then
    local command = native.internal("operator/command")
    error(native.new_error("answer.needed", question .. "\nThere is no terminal to confirm that it is skipped anyway",
      { detail = { option = command.options_text { command.answer("half changed", "yes") } } }), 0)
  end
  if native.internal("operator/questions/question").choose_at_terminal(question, { "skip", "stop" }) == "stop" then
    frames.fail("procedure.refused", "nothing was skipped, and the run was not resumed")
  end
end

--- Leaves the checked values in `run.options`.
---@param definition table
return function(definition)
  if definition.forbid_skips then frames.fail("procedure.refused", skips.forbidden_text(definition.forbid_skips)) end
  local options, history = run.options, native.internal("journal/run").read(native.run_folder())
  for _, record in ipairs(history:records_of("item")) do skips.finished_items[record.path] = true end
  -- The coordinator of a fleet has checked them for all shards.
  if not run.shard then
    options.skip_hosts = options.skip_hosts and checked_hosts(options.skip_hosts, history)
    options.skip_steps = options.skip_steps and checked_steps(options.skip_steps, history)
  end
  for _, host in ipairs(options.skip_hosts or {}) do skips.hosts[host] = true end
  for _, path in ipairs(options.skip_steps or {}) do skips.steps[path] = true end
  if not run.shard and not run.rolls_back then confirm_half_done(history) end
end
