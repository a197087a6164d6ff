-- Pod:run and Pod:read: programs in a container.
local native = ...

local change = native.internal("k8s/changes/change")
local default_timeout = native.internal("default_timeout")
local handles = native.internal("k8s/handles")
local module = native.internal("k8s/records")
local pods = native.internal("k8s/pods/pod")
local preview = native.internal("k8s/changes/preview")
local requests = native.internal("k8s/connection/requests")
local waiting = native.internal("waiting")

module.record("RunOptions", "Options for running a program", {
  { "container", "string", "default: the only one, or the one that the pod names as its default" },
  { "stdin", "any", "text for its stdin, or an ops.secret; needs `sh` and `head` in the container" },
  { "accept", "any", "exit codes that count as success, or \"any\"; default: { 0 }" },
  { "max_output", "size", "limit for each output; of a longer one, only `stdout_tail` or `stderr_tail` is kept",
    default = "16MiB" },
  { "stdout_file", "string", "for `run`: a file of this machine that gets its stdout, of any size. It is replaced only "
    .. "after success; a new one has the mode 0600" },
  { "on_line", "function", "called with each line and \"stdout\" or \"stderr\" while it runs" },
  { "repeatable", "boolean", "for `run`: true if the command is idempotent, so that a resume may run it again",
    default = false },
  { "timeout", "duration",
    "timeout; Kubernetes does not kill the program then, so it may keep running. The default is 1h for `run`, and "
    .. "a step's `timeout` raises it", default = "60s" },
})
module.record("ProgramResult", "The result of a program", {
  { "exit_code", "integer", "its exit code", required = true },
  { "stdout", "string", "its stdout; reading it raises command.output_cut if it exceeded max_output", required = true },
  { "stdout_tail", "string", "the end of a stdout that exceeded max_output; otherwise nil" },
  { "stderr", "string", "its stderr; reading it raises command.output_cut if it exceeded max_output", required = true },
  { "stderr_tail", "string", "the end of a stderr that exceeded max_output; otherwise nil" },
  { "stdout_dropped", "integer", "number of bytes missing at the start of stdout", required = true },
  { "stderr_dropped", "integer", "number of bytes missing at the start of stderr", required = true },
  { "duration", "duration", "run time in seconds", required = true },
})
module.error("k8s.exit", "a program ended with an exit code that was not accepted",
  "read its output in the message; add the code to `accept` if it is expected", "ProgramResult")
module.error("k8s.cannot_start", "a program cannot be started in a container",
  "check that the container runs and has the program; shell lines need ops.shell")

local program = {}

---@param document table?  of a pod
---@return boolean
local function runs_on_docker(document)
  for _, status in ipairs(document and (document.status or {}).containerStatuses or {}) do
    if (status.containerID or ""):find("^docker://") then return true end
  end
  return false
end

--- A program in the container that is meant, of this pod and no other one of its name. `name`: "run" or "ask", see
--- bindings/k8s/module.cpp.
function program.run(self, name, command, options)
  local object, all = handles.state_of(self), default_timeout.pass_on(options, {})
  for field, value in pairs(options) do all[field] = value end
  local document = preview.current(self, "read")
  if document and object.uid and document.metadata.uid ~= object.uid then
    error(native.new_error("k8s.not_running", handles.name_of(object) .. " was replaced by another one of that name",
      { target = object.cluster.name }), 0)
  end
  all.container = pods.container_of(document, options)
  if runs_on_docker(document) then native.hidden("k8s").note_docker(self) end
  if name == "run" then change.admit(object) end
  local is_starting = name == "ask" and document and (document.status or {}).phase == "Pending"
  if not is_starting then return requests.send(object.cluster, name, self, command, all) end
  local result, failure = waiting.try(function() return requests.send(object.cluster, name, self, command, all) end,
    { "k8s.cannot_start", "k8s.invalid" })
  if not failure then return result end
  -- ctx:wait polls again after such an error.
  error(native.new_error(failure.code, ("%s; %s is still starting"):format(failure.message, handles.name_of(object)),
    { target = failure.target, op = failure.op, detail = failure.detail, retryable = true }), 0)
end

local PARAMS = { { "command", "command", "the program and its arguments" },
  { "options", "RunOptions?", "stdin, accepted exit codes, timeout" } }

module.method("Pod", { "read",
  params = PARAMS,
  returns = "ProgramResult",
  waits = true,
  runs_commands = true,
  raises = module.raises("k8s.exit", "k8s.cannot_start", "k8s.not_running", "k8s.not_found",
    "k8s.invalid"),
  doc = "Run a program that only reads; a plan runs it too",
  run = function(self, command, options) return program.run(self, "ask", command, options) end,
})
module.method("Pod", { "run",
  params = PARAMS,
  returns = "ProgramResult",
  effect = "change",
  waits = true,
  runs_commands = true,
  raises = module.raises("k8s.exit", "k8s.cannot_start", "k8s.not_running", "k8s.not_found", "k8s.invalid",
    "k8s.no_context", "k8s.no_namespace", "k8s.other_cluster", "command.stdout_file"),
  doc = "Run a program that changes something. If the connection is lost, the error reports that it may still be "
    .. "running",
  run = function(self, command, options) return program.run(self, "run", command, options) end,
})

return program
