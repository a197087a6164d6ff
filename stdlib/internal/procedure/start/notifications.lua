-- Calls `on_start` and `on_finish` of site.lua. Their changes are not part of the run: no plan or journal has them.
local native = ...

local file = native.internal("site/file")
local frames = native.internal("process/frame")

local notifications = {}

local TIMEOUT_SECONDS = 30
local EXIT_REFUSED = 5

--- Both functions get this table, so `on_start` can leave a value in it.
local about = {}
local site, uses = {}, {}

---@param name "on_start"|"on_finish"
---@return boolean? has_succeeded
local function call(name)
  if not site[name] then return true end
  local detached = native.detach_run(true)
  native.deadline_begin(TIMEOUT_SECONDS)
  local ok, failure = native.pcall(frames.scoped,
    { uses = uses, step = { path = name, repeatable = true, is_whole = true } },
    site[name],
    about)
  native.deadline_end()
  native.attach_run(detached)
  if ok then return true end
  local problem = native.to_error(failure)
  if problem.code == "interrupted" then error(failure, 0) end
  if problem.code == "test.no_answer" then return end
  native.warn(("%s of %s failed, which does not affect the run: %s"):format(name, file.path, tostring(problem)))
end

--- Call it first, so that `on_finish` also reports a run that is refused before it has a journal.
---@param definition table
---@param mode string
function notifications.prepare(definition, mode)
  site, uses = file.read(), file.uses_with(definition.uses)
  about = { procedure = definition.name, summary = definition.summary, mode = mode, user = native.person(), hosts = {} }
end

---@param hosts string[]
function notifications.start(hosts)
  about.id, about.state, about.hosts = native.run_folder().id, "running", hosts
  call("on_start")
end

---@param ending { id: string?, state: string, exit_code: integer, error: table? }
---@return boolean? has_succeeded
function notifications.finish(ending)
  about.id, about.state, about.exit_code = ending.id, ending.state, ending.exit_code
  if ending.error then
    about.error = native.redact(native.internal("journal/stored_error").message(ending.error))
    about.error_code = ending.error.code
  end
  return call("on_finish")
end

--- For ops.procedure.notify.
---@param refusal { procedure: string, summary: string, error: string, hosts: string[], uses: table? }
---@return boolean
function notifications.refuse(refusal)
  if native.frame() ~= 0 then frames.fail("usage.argument", "only a plain script can call ops.procedure.notify") end
  if native.is_plan() or native.is_observe_only() then return false end
  notifications.prepare({ name = refusal.procedure, summary = refusal.summary, uses = refusal.uses }, "run")
  about.hosts = refusal.hosts
  return notifications.finish { state = "refused", exit_code = EXIT_REFUSED,
    error = { code = "procedure.refused", message = refusal.error } } == true
end

return notifications
