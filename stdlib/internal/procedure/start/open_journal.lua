-- Takes the locks, and writes the first record of a new run or of a resume.
local native = ...

local definitions = native.internal("process/definitions")
local doubt = native.internal("operator/questions/doubt")
local held = native.internal("process/held_locks")
local run = native.internal("process/run")
local inputs = native.internal("resume/inputs")
local locks = native.internal("locks/locks")
local registry = native.internal("library/registry")

--- The machine for the copy of a new run's journal; nil: it has none.
---@param definition procedure.Definition
---@return table?
local function new_copy(definition)
  local is_test = native.seam and not native.is_recording
  local may_have_copy = definition.makes_changes and not (run.options.without_copy or run.fleet or run.shard or is_test
    or native.is_observe_only())
  local target = run.options.journal_copy or may_have_copy and (native.project or {}).journal_copy
  return target and native.internal("team/start").connect(definition, target) or nil
end

---@param definition procedure.Definition
---@param p table
---@param request table  that of main.run
---@param fleet_options table?
return function(definition, p, request, fleet_options)
  local fields, hosts = { mode = request.mode, edited = request.edited, ignored_runs = request.ignored_runs,
    skip_hosts = run.options.skip_hosts, skip_steps = run.options.skip_steps, obstacles = run.options.obstacles,
    accepts_edits = run.options.edited, without_plan = run.options.without_plan,
    without_script = definition.has_old_rules }, nil
  if request.mode == "run" then
    fields = { procedure = definition.name, summary = definition.summary, uses = definition.uses,
      source = definition.source, fleet = fleet_options, script = request.script, on_failure = definition.on_failure,
      unsafe_lua = native.unsafe_lua or nil,
      -- These tell the rules of the run: host/runtime/journal/records.hpp.
      api = 2, guards_way_back = true, knows_inputs = true, records_inputs = true, has_api_2_libraries = true,
      strict_fields = true }
    held.start, fields.replaceable = fields, definition.replaceable or nil
    fields.urgent = definition.urgent and { except = definition.urgent.except or {} }
  end
  if request.mode == "run" and native.chosen_inventory() or request.corrects_hosts then
    fields.inventory, hosts = native.internal("inventory/chosen").record()
  end
  fields.note, fields.plan_checksum = run.options.note, run.options.plan_checksum
  -- For a resume: host/cli/run/recorded_setup.hpp.
  local setup, project = native.surroundings(true), native.project or {}
  fields.setup = { script_folders = setup.script_folders, memory = setup.memory, jit = setup.jit or nil,
    unsafe_lua = setup.unsafe_lua or nil, project = project.file, move = run.checkout and run.checkout.new_move,
    sudo = native.chosen_sudo(),
    checkout = request.mode == "run" and native.internal("git_root")(project.file or setup.cwd) or nil }
  local password_file = project.file and os.getenv("ANSIBLE_VAULT_PASSWORD_FILE") or ""
  if password_file ~= "" then
    fields.setup.vault_password_file = password_file:find("^~/") and password_file
      or native.absolute_path(password_file)
  end
  for i, library in ipairs(registry.used()) do
    fields.libraries = fields.libraries or {}
    fields.libraries[i] = native.internal("library/files").identity(library)
  end
  local copy = request.mode == "run" and new_copy(definition) or nil
  local is_moved = run.resuming and run.options.journal_copy and native.keeps_copy()
  if is_moved and native.copy_target() ~= run.options.journal_copy then
    native.internal("team/machine").use(run.options.journal_copy, native.project, native.chosen_inventory())
  end
  if copy or native.keeps_copy() and native.copy_target() then
    fields.copy_is_optional = not definition.needs_journal_copy or nil
    native.internal("team/start").share_locks(definition)
  end
  locks.take(definitions.targets(definition, p, true), function(sharers)
    native.begin_run(fields, definitions.targets(definition, p, true), request.mode == "run" and p or nil, hosts,
      copy, sharers)
    run.id = native.run_folder().id
    if copy or is_moved then native.internal("team/machine").store(native.run_folder()) end
  end, locks.of_procedure(definition, p))
  if held.check_plan and definition.makes_changes then held.check_plan(run.id) end
  function registry.on_use(library) native.append("library", native.internal("library/files").identity(library)) end
  inputs.begin(request)
  doubt.record_given()
  native.internal("plan/downloads").has_journal = not run.shard
  if run.resuming then native.internal("resume/leftovers").delete() end
end
