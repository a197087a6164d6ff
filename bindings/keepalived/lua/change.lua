-- Changes on one host: edit, reload, start, stop.
local native = ...

local applied = native.internal("keepalived/applied")
local conf_test = native.internal("keepalived/conf_test")
local edit = native.internal("edit")
local files = native.internal("keepalived/files")
local in_place = native.internal("place")
local look = native.internal("keepalived/look")
local look_script = native.internal("keepalived/look_script")
local module = native.internal("keepalived/records")
local nodes = native.internal("keepalived/node")
local planned = native.internal("engine/plans/planned")
local status = native.internal("keepalived/status")
local waiting = native.internal("waiting")

local node = nodes.handle

-- For cluster:edit and cluster:switch.
local change = {}

module.record("NotApplied", "A setting that differs", {
  { "instance", "string", "the instance", required = true },
  { "setting", "string", "its name in the configuration", required = true },
  { "wanted", "string", "the value in the file", required = true },
  { "running", "string", "the value that the daemon has", required = true },
})
module.error("keepalived.not_applied", "the running keepalived has different values than its configuration file",
  "check the setting in the message; some settings need a restart", "NotApplied")
module.error("keepalived.address_lost", "after a change an address has no holder, or an instance is in FAULT",
  "undo the change, or fix the cause in the message; cluster:edit has restored the old files")
module.record("ConfEditOptions", "How to edit the configuration", {
  { "backup", "string", "suffix of a backup copy beside the file, with the same permissions: \".bak\"" },
  { "accept_changes", "boolean", "true: the edit may add lines that keepalived alters or ignores",
    default = false },
})
module.record("ReloadOptions", "Options for reloading, starting and stopping", {
  { "timeout", "duration", "how long to wait until the daemon has loaded the file", default = "60s" },
  { "accept_changes", "boolean", "true: also accept lines that keepalived alters or ignores; not "
    .. "needed for those that the file had before the last `edit` of this Node", default = false },
})
module.record("EditResult", "The result of an edit", {
  { "changed", "boolean", "false: the text needed no change, so nothing was written", required = true },
  { "diff", "string", "the diff in the format of `diff -u`, without passwords; nil without differences" },
})

local function look_at(state, want) return look.at(state, want or "conf") end

--- The look before a change. The second result is the earlier change of a plan that may alter what was seen: then the
--- change is listed, though it looks needless now.
local function look_before(state, want)
  if not native.is_plan() then return look_at(state, want), nil end
  local behind, _, ok, seen = planned.look(look_at, state, want)
  if not ok then error(seen, 0) end
  return seen, behind
end

--- Raises unless the daemon can take the file that is there. If an earlier change of a plan may alter the file, that is
--- a remark: the run tests what the change leaves.
local function require_file(state, seen, behind, accept_changes, is_reload)
  local ok, failure = native.pcall(function()
    conf_test.require_usable(state, seen, nil, accept_changes, state.baseline)
    if is_reload then conf_test.require_reloadable(state, seen) end
  end)
  if ok then return end
  if not behind or not native.is_error(failure) then error(failure, 0) end
  native.plan_remark(native.step_path() or "keepalived", ("before change %d the file is refused (%s); tested again "
    .. "after it"):format(behind, failure.message))
end

local function edited(seen, text, fn)
  local conf_text = look.editor(seen, text)
  fn(conf_text)
  return conf_text:text()
end

-- Raises unless the new text may be written. Only changed lines that the edit adds are refused.
local function require_editable(state, seen, before, after, options)
  if seen.has_own_mounts and after ~= before then
    look.fail(state.target, "edit", ("%s: keepalived (process %d) has its own %s, as in a container, and a change of "
      .. "the host's file would not reach it. Edit the file in the container, or the one that is mounted there")
      :format(state.target, seen.pid, seen.file))
  end
  conf_test.require_usable(state, seen, after ~= before and after or nil, options.accept_changes, before)
end

--- Calls fn(conf_text) on the host's text and tests the result, so that the daemon can start with it. Nothing is
--- written. Returns the text that is there, and whether the edit may change it.
function change.prepare(state, fn, options)
  local seen, behind = look_before(state)
  local before = status.text_of(state, seen)
  local after = edited(seen, before, fn)
  require_editable(state, seen, before, after, options)
  return { text = before, changes = after ~= before or behind ~= nil }
end

--- Raises if keepalived could not start with the file that is there.
function change.require_startable(state) conf_test.require_usable(state, look_at(state), nil, true) end

--- Writes this text if the file has another one. The daemon does not read it.
function change.restore(state, text)
  local seen = look_at(state)
  if seen.files[seen.file] ~= text then files.around(state, seen.file).write_file(seen.file, text) end
end

--- Edits the file; returns the EditResult.
function change.edit(state, fn, options)
  local seen = look_at(state)
  status.text_of(state, seen)
  local path = seen.file
  local function new_text(text)
    local after = edited(seen, text, fn)
    if after ~= text then require_editable(state, seen, text, after, options) end
    -- The reload that follows accepts the changed lines that the file had.
    state.baseline = text
    return after
  end
  if seen.has_own_mounts then
    new_text(seen.files[path])
    return { changed = false }
  end
  return edit.apply(files.around(state, path), path, new_text,
    { backup = options.backup, mask = function(text) return look.editor(seen, text):masked() end })
end

node.method { "edit",
  params = {
    { "change", "function", "called as change(conf_text), a ConfText" },
    { "options", "ConfEditOptions?", "backup, and what to accept" },
  },
  returns = "EditResult",
  effect = "change",
  touches = "the host",
  waits = true,
  raises = { "keepalived.conf", "keepalived.edit", "keepalived.conf_missing" },
  doc = "Edit keepalived.conf; the new text is tested before it is written. The daemon reads it at the next reload",
  run = change.edit,
}

node.method { "test_conf",
  params = { { "text", "string?", "a configuration; default: the file there" } },
  returns = "ConfTest",
  waits = true,
  timeout = "90s",
  raises = { "keepalived.not_installed", "keepalived.no_answer", "keepalived.conf_missing" },
  doc = "Test a configuration with the host's own keepalived, beside the file, without any effect on the daemon",
  run = function(state, text) return (conf_test.run(state, look_at(state), text)) end,
}

node.method { "conf",
  params = {},
  returns = "Configuration",
  waits = true,
  timeout = "30s",
  raises = { "keepalived.syntax", "keepalived.conf_missing", "keepalived.no_answer" },
  doc = "Read keepalived.conf and what it includes",
  run = function(state)
    local conf, problem = status.configuration(state, look_at(state))
    return conf or error(problem, 0)
  end,
}

-- Reload --------------------------------------------------------------------------------------------------------------

local function fail_not_running(state, result)
  look.fail(state.target, "not_running", state.target .. ": keepalived does not run"
    .. (#result.addresses > 0 and ", and its kernel still has " .. table.concat(result.addresses, ", ") or ""))
end

-- The process may have ended since the look, and its number may be another's now: 98.
local RELOAD = look_script.IS_DAEMON .. [[
is_daemon "$0" || exit 98
kill -s HUP "$0" || exit 99]]

-- Sends the signal. `told.yes` becomes true unless it surely did not go out.
local function tell(state, pid, told)
  local process = tostring(pid or "PID")
  told.yes = not native.is_plan()
  if native.is_plan() then native.plan_differs(process) end
  local ok, result = native.pcall(in_place.call, state.place, "run", { "sh", "-c", RELOAD, process },
    look.how(state, { repeatable = true, accept = { 0, 98, 99 } }))
  if not ok then
    told.yes = not native.is_error(result) or result.maybe_applied == true
    error(result, 0)
  end
  if native.is_plan() or result.exit_code == 0 then return end
  told.yes = false
  if result.exit_code == 98 then fail_not_running(state, (status.of(state, false))) end
  look.fail(state.target, "no_answer", ("%s: process %d did not get the reload signal: %s"):format(state.target, pid,
    result.stderr:match("[^\n]+") or "kill failed"))
end

--- Tests the file, has the daemon read it, and waits until it runs with it. `told.yes` becomes true when the daemon may
--- have been told to read it.
function change.reload(state, options, told)
  local seen, behind = look_before(state, "conf data")
  if not seen.pid and not behind then fail_not_running(state, (status.of(state, false))) end
  require_file(state, seen, behind, options.accept_changes, true)
  tell(state, seen.pid, told or {})
  if native.is_plan() then return native.unknown("the status of keepalived on " .. state.target) end
  return applied.wait(state, seen, options.timeout)
end

node.method { "reload",
  params = { { "options", "ReloadOptions?", "timeout, and what to accept" } },
  returns = "NodeStatus",
  effect = "change",
  repeatable = true,
  touches = "the host",
  waits = true,
  raises = { "keepalived.conf", "keepalived.not_running", "keepalived.needs_restart", "keepalived.not_applied",
    "keepalived.no_answer", "keepalived.address_lost" },
  says = "have keepalived read its configuration again",
  doc = "Test the configuration, reload the daemon, and verify that it uses the new settings. After "
    .. "a change of a script without a weight it waits until the script could have failed",
  run = function(state, options) return change.reload(state, options) end,
}

-- Start and stop ------------------------------------------------------------------------------------------------------

local function service(state, verb)
  native.globals.require("ops.service")[verb](state.place, state.service,
    { as_user = state.as_user, as_user_password = state.as_user_password })
end

-- Looks until reached(status) is true. `details`: with the daemon's own state.
local function wait_until(state, what, options, details, reached)
  local result
  local unknown = waiting.wait_until(function()
    result = status.of(state, details)
    return reached(result)
  end, { timeout = options.timeout, every = 0.2, what = state.target .. " " .. what })
  return result or unknown
end

function change.start(state, options)
  local seen, behind = look_before(state)
  if not seen.pid or behind then
    require_file(state, seen, behind, options.accept_changes)
    service(state, "start")
    if native.is_plan() then return native.unknown("the status of keepalived on " .. state.target) end
  end
  return wait_until(state, "to start keepalived", options, true, function(result)
    if not result.running then return false, "keepalived does not run" end
    for _, instance in ipairs(result.instances) do
      if instance.state == "starting" then return false, instance.name .. " is starting" end
    end
    return true
  end)
end

function change.stop(state, options)
  local seen, behind = look_before(state)
  if seen.pid or behind then
    service(state, "stop")
    if native.is_plan() then return native.unknown("the status of keepalived on " .. state.target) end
  end
  return wait_until(state, "to stop keepalived", options, false, function(result)
    if result.running then return false, "process " .. result.pid .. " runs" end
    -- Without a daemon nobody takes an address away any more: it is stale, and the status says so.
    return not seen.pid or #result.addresses == 0, "the kernel still has " .. table.concat(result.addresses, ", ")
  end)
end

--- Stops a daemon whose VRRP process has ended. Its addresses stay in the kernel until the next start.
function change.end_process(state, options)
  service(state, "stop")
  wait_until(state, "to stop keepalived", options, false, function(result) return not result.running, "it runs" end)
end

for _, verb in ipairs {
  { "start", "Test the configuration and start keepalived, unless it is running",
    { "keepalived.conf", "service.not_found", "wait.timeout" } },
  { "stop", "Stop keepalived, and wait until its process and its addresses are gone",
    { "service.not_found", "wait.timeout" } },
} do
  node.method { verb[1],
    params = { { "options", "ReloadOptions?", "timeout, and what to accept" } },
    returns = "NodeStatus",
    effect = "change",
    repeatable = true,
    touches = "the host",
    waits = true,
    raises = verb[3],
    doc = verb[2],
    run = function(state, options)
      local reverts = native.internal("step_kind").reverts(native.step_path() or "")
      if verb[1] == "stop" and options.accept_changes and not reverts then
        error(native.new_error("usage.argument", "`accept_changes` has no effect on stop, which reads no "
          .. "configuration; leave it out", { target = state.target }), 0)
      end
      return change[verb[1]](state, options)
    end,
  }
end

return change
