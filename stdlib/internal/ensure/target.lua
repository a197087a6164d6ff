-- The machine, container or pod on which ready steps work. Each probe and each change is one shell script, so it costs
-- the round trips of one command, and all kinds of targets behave alike.
local native = ...

local connections = native.internal("connections")
local frames = native.internal("process/frame")
local model = native.internal("ensure/model")
local place = native.internal("place")

---@class ensure.Target
---@field place any
---@field kind string  "local", "Host", "Container" or "Pod"
---@field name string?  in the names of steps; nil: this machine
---@field id string  equal for all handles of the target
---@field options table  TargetOptions
local Target = {}
Target.__index = Target

--- The containers and pods that an edited script has given to ops.ensure.on, for resume/recorded_target.lua.
---@type ensure.Target[]
Target.opened = {}

---@class ensure.Command
---@field script string
---@field args string[]  the first one names the action, the others are $1, $2, ...; plans and journals show them
---@field what string  for people: "write /etc/hosts"
---@field touches string?  the only path that it reads or changes; nil: anything
---@field stdin string?  never shown or recorded
---@field timeout number?
---@field tracked boolean?  true: it continues without the connection
---@field diff string?  for the plan
---@field kept_diff string?  for the journal
---@field is_unmodelled boolean?  the model of a plan lacks its effect below `touches`
---@field note plan.ChangeNote?  its line on the plan page; default: `what`

local PROLOGUE = [[
set -eu; shift 2; export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"; unset CDPATH
fail() { printf '%s\n' "$2" >&2; exit "$1"; }
has() { command -v "$1" >/dev/null; }
# `test -e` is also false for a path behind a directory that this user cannot search.
denied() { [ ! -e "$1" ] && case $(ls -Ld -- "$1" 2>&1) in *": Permission denied") :;; *) false;; esac; }
]]

--- ssh sends commands of up to 32 KiB, and sudo and tracking add several levels of quotes. So a longer script is the
--- first line of stdin.
local LONGEST_ARGUMENT = 12 * 1024
Target.FROM_STDIN = PROLOGUE .. [[IFS= read -r opshost_script; eval "$(printf %b "$opshost_script")"]]

--- exit code of a script -> error code
local CODES = { [71] = "ensure.changed", [72] = "ensure.invalid", [73] = "ensure.archive", [74] = "ensure.refused",
  [75] = "ensure.no_backup", [76] = "ensure.checksum" }

---@param at any
---@param options table
---@return ensure.Target
function Target.new(at, options)
  local self = setmetatable({ place = at, options = options, kind = "local", id = "local" }, Target)
  -- Only a connection has a default that false switches off.
  if not (connections[at] or {}).as_user then options.as_user = options.as_user or nil end
  if rawequal(at, native.globals.require("local")) then return self end
  native.stop_if_unknown(at)
  self.kind, self.id = tostring(getmetatable(at)), tostring(at)
  local connection = connections[at]
  if connection then
    self.name = connection.name or connection.host .. (connection.port and ":" .. connection.port or "")
    if options.as_user == nil then options.as_user = connection.as_user end
    native.internal("process/ready_steps").accounts[connection.name or connection.host] = options.as_user or nil
  elseif self.kind == "Container" or self.kind == "Pod" then
    self.name = self.id:match("([^ ]+)>$")
    if native.internal("resume/dropped_steps").is_active then table.insert(Target.opened, self) end
  else
    frames.fail("usage.argument", "ops.ensure.on: expected the module `local`, a host from ssh.connect, a container or"
      .. " a pod, got " .. native.describe(at))
  end
  return self
end

---@param code string
---@param what string  "write /etc/hosts"
---@param reason string
---@param is_certain boolean?  no earlier change of a plan can cure it, so the plan fails
function Target:fail(code, what, reason, is_certain)
  local failure = native.new_error(code,
    ("cannot %s%s: %s"):format(what, self.name and " on " .. self.name or "", reason), { target = self.name })
  if is_certain and native.is_plan() then native.internal("plan/certain").mark(failure) end
  error(failure, 0)
end

---@param default_name string  the kind, and what distinguishes the step from others of its kind
---@param given table  the options of the call
---@return string  the last part of the step's path
function Target:step_key(default_name, given)
  return given.name or default_name:gsub("%c", function(c) return ("\\%d"):format(c:byte()) end)
    .. (self.name and " on " .. self.name or "")
end

---@param text string
function Target:warn(text) native.warn((self.name and self.name .. ": " or "") .. text) end

---@param verb "read"|"run"
---@param command ensure.Command
---@param scope table
---@return any
function Target:send(verb, command, scope)
  local fence_test = verb == "run" and self.kind == "Host" and native.internal("process/ready_steps").fence_test
  local body = (fence_test or "") .. command.script
  local script, stdin = PROLOGUE .. body, command.stdin
  if #body > LONGEST_ARGUMENT then
    script = Target.FROM_STDIN
    stdin = body:gsub("[\\\n]", { ["\\"] = "\\\\", ["\n"] = "\\n" }) .. "\n" .. (stdin or "")
  end
  local options = { as_user = self.options.as_user, container = self.options.container, timeout = command.timeout,
    stdin = stdin and native.hidden_text(stdin, "ops.ensure"), max_output = "64MiB",
    repeatable = verb == "run" or nil }
  if verb == "run" and self.kind == "Host" and not command.tracked then options.tracked = false end
  -- summarize_script in host/runtime/declare/callable.cpp relies on this scope and this argv.
  scope.filled = { "script" }
  local argv = { "sh", "-c", script, "ops.ensure", command.touches or "", unpack(command.args) }
  local ok, result = native.pcall(frames.scoped, scope, place.call, self.place, verb, argv, options)
  if ok then return result end
  if not native.is_error(result) or not result.code:find("%.exit$") then error(result, 0) end
  local said = result.detail.stderr:sub(-2000):match("^.*%S") or ("exit code " .. result.detail.exit_code)
  local is_full = said:find("No space left on device", 1, true) or said:find("quota exceeded", 1, true)
  self:fail(is_full and "ensure.no_space" or CODES[result.detail.exit_code] or "ensure.failed", command.what, said)
end

--- " in the container db"; empty for a machine.
---@return string
function Target:inside()
  if self.kind ~= "Container" and self.kind ~= "Pod" then return "" end
  return (" in the %s %s"):format(self.kind:lower(), self.name)
end

--- Stands for the script in a plan, the progress and the journal. A plan has the name of the host as a heading.
---@param command ensure.Command
---@return string
function Target:describe(command)
  local host, user = self.kind == "Host" and not native.is_plan() and " on " .. self.name, self.options.as_user
  return native.redact(command.what .. (host or self:inside()) .. (user and " as " .. user or ""))
end

--- Runs a script that changes nothing.
---@param command ensure.Command
---@return string  its stdout
function Target:read(command)
  local result = self:send("read", command, { caller = self:describe(command) })
  if result.stdout_dropped > 0 then self:fail("ensure.refused", command.what, "the output is larger than 64MiB") end
  return result.stdout
end

--- Runs or plans a repeatable script. Its stdout is shown as a warning.
---@param command ensure.Command
function Target:change(command)
  local words, file = self:describe(command), (command.note or {}).diff and command.touches
  if file then native.internal("plan/saved_diffs").note(file, command.note.diff) end
  local result = self:send("run", command,
    { caller = words, caller_says_all = not command.diff, diff = command.kept_diff })
  if native.is_plan() then
    local note = command.note or {}
    note.is_ready, note.diff = command.touches and not command.is_unmodelled, note.diff or command.diff or ""
    note.label, note.file = note.label and note.label .. self:inside(), file
    if note.is_ready then model.count_change() end
    if native.in_sensitive_step() then note.is_hidden, note.detail, note.diff = true, note.attributes, "" end
    native.internal("plan/notes").describe_change(note)
    -- The list of calls has no words, so it gets the attributes as a line above the diff.
    local diff = (command.what:find(" -> ", 1, true) and words .. "\n" or "") .. (command.diff or "")
    if diff ~= "" then native.plan_diff(diff) end
  elseif result.stdout:find("%S") then
    self:warn(result.stdout:match("%S.*%S"))
  end
end

return Target
