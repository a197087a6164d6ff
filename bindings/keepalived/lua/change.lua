-- Changes on one host: edit, reload, start, stop.
local native = ...

local addresses = native.internal("keepalived/addresses")
local conf_test = native.internal("keepalived/conf_test")
local edit = native.internal("edit")
local files = native.internal("keepalived/files")
local in_place = native.internal("place")
local look = native.internal("keepalived/look")
local module = native.internal("keepalived/records")
local nodes = native.internal("keepalived/node")
local planned = native.internal("procedure/planned")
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
module.error("keepalived.not_applied", "keepalived runs with other values than its configuration has",
  "correct what the message names; some settings need a restart", "NotApplied")
module.record("ConfEditOptions", "How to edit the configuration", {
  { "backup", "string", "ending of a backup copy beside the file, with the same permissions: \".bak\"" },
  { "accept_changes", "boolean", "true: also take lines that keepalived reads otherwise than they are written",
    default = false },
})
module.record("ReloadOptions", "How to reload", {
  { "timeout", "duration", "how long to wait until the daemon runs with the file", default = "60s" },
  { "accept_changes", "boolean", "true: also take lines that keepalived reads otherwise than they are written",
    default = false },
})
module.record("EditResult", "The result of an edit", {
  { "changed", "boolean", "false: the text was already right, nothing was written", required = true },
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
    conf_test.require_usable(state, seen, nil, accept_changes)
    if is_reload then conf_test.require_reloadable(state, seen) end
  end)
  if ok then return end
  if not behind or not native.is_error(failure) then error(failure, 0) end
  native.plan_remark(native.step_path() or "keepalived", ("before change %d the file is refused (%s); tested again "
    .. "after it"):format(behind, failure.message))
end

-- A ConfText of the text.
local function editor(seen, text)
  return native.globals.require("keepalived").edit_conf(text,
    { file = seen.file, config_id = seen.config_id, files = seen.files })
end

local function edited(seen, text, fn)
  local conf_text = editor(seen, text)
  fn(conf_text)
  return conf_text:text()
end

--- Calls fn(conf_text) on the host's text and tests the result, so that the daemon can start with it. Nothing is
--- written. Returns the text that is there.
function change.prepare(state, fn, options)
  local seen = look_at(state)
  local before = status.text_of(state, seen)
  local after = edited(seen, before, fn)
  conf_test.require_usable(state, seen, after ~= before and after or nil, options.accept_changes)
  return before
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
  return edit.apply(files.around(state, seen.file), seen.file, function(text)
    local after = edited(seen, text, fn)
    if after ~= text then conf_test.require_usable(state, seen, after, options.accept_changes) end
    return after
  end, { backup = options.backup, mask = function(text) return editor(seen, text):masked() end })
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

local function listed(entries, field)
  local names = {}
  for i, entry in ipairs(entries) do names[i] = entry[field] end
  table.sort(names)
  return #names > 0 and table.concat(names, ", ") or "none"
end

local function normal_list(entries)
  local list = {}
  for i, entry in ipairs(entries) do list[i] = { address = addresses.normal(entry.address) } end
  return list
end

-- Settings that a reload may drop without a word: {name in the file, the file's value, the running value}.
local function settings_of(wanted, running)
  -- With `state MASTER` it has no effect, and versions below 2.0 show it all the same.
  local is_nopreempt = nil
  if wanted.initial ~= "primary" then is_nopreempt = wanted.preempt == false end
  return {
    { "priority", wanted.priority, running.priority },
    { "virtual_router_id", wanted.vrid, running.vrid },
    { "interface", wanted.interface, running.interface },
    { "nopreempt", is_nopreempt, running.preempt == false },
    { "advert_int", wanted.advert_every, running.advert_every },
    { "virtual_ipaddress", listed(normal_list(wanted.addresses), "address"), listed(running.addresses, "address") },
    { "track_script", listed(wanted.scripts, "name"), listed(running.scripts, "name") },
  }
end

--- The first difference between the running instances and the file, a NotApplied; nil: there is none.
local function difference(instances, conf)
  local by_name = {}
  for _, instance in ipairs(instances) do by_name[instance.name] = instance end
  for _, wanted in ipairs(conf.instances) do
    local running = by_name[wanted.name]
    if not running then
      return { instance = wanted.name, setting = "vrrp_instance", wanted = "configured", running = "not there" }
    end
    for _, setting in ipairs(settings_of(wanted, running)) do
      local name, in_file, now = unpack(setting, 1, 3)
      if in_file ~= nil and now ~= nil and in_file ~= now then
        return { instance = wanted.name, setting = name, wanted = tostring(in_file), running = tostring(now) }
      end
    end
    by_name[wanted.name] = nil
  end
  local left = next(by_name)
  if left then return { instance = left, setting = "vrrp_instance", wanted = "not there", running = "configured" } end
end

local function fail_not_running(state, result)
  look.fail(state.target, "not_running", state.target .. ": keepalived does not run"
    .. (#result.addresses > 0 and ", and its kernel still has " .. table.concat(result.addresses, ", ") or ""))
end

local function fail_ended(state, result)
  look.fail(state.target, "not_running", state.target .. ": the reload ended keepalived"
    .. (#result.addresses > 0 and ", and the kernel still has " .. table.concat(result.addresses, ", ") or ""),
    { maybe_applied = true })
end

-- Waits until the daemon runs with the file; returns the NodeStatus.
local function wait_applied(state, options)
  local result, more, left
  local function is_applied()
    result, more = status.of(state, true)
    if not result.running then return true end
    left = more.conf and more.seen.data and difference(result.instances, more.conf)
    return more.conf ~= nil and more.seen.data ~= nil and not left
  end
  -- The wait may have ended in the middle of a look; the last one tells what is wrong.
  local reached = waiting.until_true(options.timeout, 0.2, is_applied) or is_applied()
  if not result.running then fail_ended(state, result) end
  if reached then return result end
  if not left then
    look.fail(state.target, "no_answer", ("%s: keepalived was told to reload, and what it runs with is unknown: %s")
      :format(state.target, status.why_no_details(more.seen)),
      { maybe_applied = true })
  end
  look.fail(state.target, "not_applied", ("%s: %s after the reload, %s of %s is %s, and the file has %s"):format(
    state.target, native.duration_text(options.timeout), left.setting, left.instance, left.running, left.wanted),
    { detail = left })
end

-- Up to 1.2.19 nobody can ask the daemon what it runs with. A file that it does not take ends it at once, so it is
-- watched for so many seconds. The NodeStatus has a problem that says what is unknown.
local WATCHED = 1

local function watch_unasked(state)
  local result
  waiting.until_true(WATCHED, 0.2, function()
    result = status.of(state, true)
    return not result.running
  end)
  result = result or status.of(state, true)
  if not result.running then fail_ended(state, result) end
  return result
end

-- The process may have ended since the look, and its number may be another's now: 98.
local RELOAD = look.IS_DAEMON .. [[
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
  look.fail(state.target, "no_answer", ("%s: process %d was not told to reload: %s"):format(state.target, pid,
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
  if status.is_too_old(seen) then return watch_unasked(state) end
  return wait_applied(state, options)
end

node.method { "reload",
  params = { { "options", "ReloadOptions?", "timeout, and what to accept" } },
  returns = "NodeStatus",
  effect = "change",
  repeatable = true,
  touches = "the host",
  waits = true,
  raises = { "keepalived.conf", "keepalived.not_running", "keepalived.needs_restart", "keepalived.not_applied",
    "keepalived.no_answer" },
  says = "have keepalived read its configuration again",
  doc = "Have the daemon read its configuration again: tested before, and compared with what runs after it",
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

for _, verb in ipairs {
  { "start", "Start keepalived if it does not run; its configuration is tested before",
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
    run = change[verb[1]],
  }
end

return change
