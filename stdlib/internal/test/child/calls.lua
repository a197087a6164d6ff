-- Makes a call of a mocked run: the runtime handles it as always, and the test replies in place of a server.
local native = ...

local codec = native.internal("test/seam/codec")
local context = native.internal("test/seam/context")
local default_timeout = native.internal("default_timeout")
local describe = native.internal("test/seam/describe")
local functions = native.internal("test/seam/functions")
local group_downloads = native.internal("test/child/group_downloads")
local link = native.internal("test/child/link")
local script_line = native.internal("test/position")
local script_timeouts = native.internal("test/child/script_timeouts")

-- Taken before a plan replaces it by one that tells the future type of an unknown value.
local type = type

--- Without it a loop of calls would never reach its deadline.
local SHORTEST_CALL = 0.001
local TRACKED = { ["Host:run"] = "run", ["Container:run"] = "run", ["Host:start_job"] = "job" }

--- An option that is a duration, or its default. The argument check reports a wrong one.
---@param options table
---@param fields table[]
---@param name string
---@return number?
local function seconds(options, fields, name)
  local value = rawget(options, name)
  for _, field in ipairs(type(value) == "nil" and fields or {}) do
    if field.name == name and field.default_text then value = field.default_text:match('^"(.*)"$') end
  end
  if type(value) == "nil" then return nil end
  local ok, result = pcall(native.normalize, "duration", value, name)
  return ok and result or nil
end

--- The error of a call that is stopped before its reply.
---@param info table
---@param timeout number
---@return table
local function stop_error(info, timeout)
  for _, code in ipairs(info.raises) do
    if code == "wait.timeout" then return native.new_error(code, "waited " .. native.duration_text(timeout)) end
  end
  return native.new_error("cancelled", "the test has not answered yet", { maybe_applied = info.effect ~= "observe" })
end

--- Without its note a resume would conclude that a command was never sent (stdlib/internal/engine/replay/tracked.lua).
---@param state table
---@param info table
---@param options table
local function add_note(state, info, options)
  if not TRACKED[info.qualified] then return end
  if options.stdout_file then
    state.untracked = "its stdout goes to a file of this machine"
  elseif options.tracked == false or options.pty and not options.tracked then
    state.untracked = options.pty and "it has a terminal" or "tracked = false"
  else
    -- A mocked command has no process that could survive its timeout.
    state.tracked = { module = info.module, kind = TRACKED[info.qualified], name = "test", is_always_killed = true }
  end
end

--- Makes the records of a reply refuse other fields, like those of a server.
---@param value any
---@param declared table
---@return any
local function as_declared(value, declared)
  if declared.kind ~= "stream" or type(value) ~= "function" then return native.as_declared(value, declared) end
  return function() return native.as_declared(value(), declared.element) end
end

--- The table for host/runtime/natives/test/mock_natives.cpp.
---@param info table
---@param self any
---@param arguments table
---@param call test.Call
---@return table
local function prepare(info, self, arguments, call)
  local options, fields = functions.options(info, arguments)
  local own, of_handle = seconds(options, fields, "timeout"), (describe.handles[self] or {}).timeout
  local usual = of_handle or script_timeouts.of_call(info, options) or info.timeout or 60
  local timeout = own or usual + (seconds(options, fields, "grace") or 0)
  local is_command = info.params[1] and info.params[1].name == "command"
  if default_timeout.is_marked(options) or is_command and type(rawget(options, "timeout")) == "nil" then
    timeout = native.command_timeout(timeout, info.effect ~= "observe" and (own ~= nil or of_handle == nil))
  end
  local other = link.decoder(info.module, not own and script_timeouts.of_items(info, options) or timeout,
    { timeout = info.name == "connect" and own or of_handle, is_bare = info.is_lua })
  local state = { timeout = timeout, repeatable = rawequal(rawget(options, "repeatable"), true),
    subject = info.is_lua and call.on or nil }
  add_note(state, info, options)
  local reply
  state.send = function(key, repeatable)
    call.key, call.repeatable = key ~= "" and key or nil, repeatable
    reply = link.ask("call", call)
    if reply.pauses then native.pause_request = function() return "the test" end end
    state.delay = not reply.hangs and math.max(reply.took or 0, SHORTEST_CALL) or nil
    state.error = reply.error and codec.decode_error(reply.error, other)
    if state.error then native.guard_cut_stdout(state.error.detail) end
    state.stopped = state.error and state.error.code:find("%.timeout$") and state.error or stop_error(info, timeout)
  end
  state.receive = function()
    for _, made in ipairs(reply.callbacks or {}) do
      local callback = rawget(options, made[1])
      if callback then callback(unpack(made, 2)) end
    end
    if reply.self then
      native.mock_handle(info.module, info.owner, reply.self.name, self)
      for name, value in pairs(reply.self) do describe.handles[self][name] = value end
    end
    state.result = native.guard_cut_stdout(as_declared(codec.decode(reply.result, other), info.result))
  end
  return state
end

---@param state table
---@param ... any
---@return any ...
local function forget(state, ...)
  state.send, state.receive, state.result, state.stopped = nil, nil, nil, nil
  return ...
end

--- `stop` and `restart` inspect a container for its stop timeout, which a test need not know of.
---@return boolean
local function is_for_grace()
  for level = 3, 5 do
    if (native.get_info(level, "S") or {}).source == "=[opshost] docker" then return true end
  end
  return false
end

--- Returns the mocked function of a declaration.
---@param info table
---@return function
return function(info)
  local pass
  return function(...)
    -- Such modules are not in `uses`: the bindings that they call are.
    local is_free = info.module == "keepalived" or info.module:find("^ops%.") ~= nil
    pass = pass or native.mock_function(info.module, info.qualified, is_free)
    local self, arguments = describe.split(info, ...)
    local call, here = describe.call(info, self, arguments), context.current()
    call.at = script_line():match(".+") or here.at or "opshost"
    call.own, call.outer = here.own, here.outer and here.outer()
    call.guard, call.in_check = call.change and here.guard, native.is_read_only() or nil
    call.for_diff, call.is_comparison = here.for_diff, here.is_comparison
    call.is_notification, call.group_args = here.is_notification, group_downloads(call)
    call.for_grace = info.qualified == "Container:inspect" and is_for_grace() or nil
    call.is_mysql_check = here.is_mysql_check
    local state, count = prepare(info, self, arguments, call), select("#", ...)
    local given = { ... }
    given[count + 1] = state
    if info.waits and not (call.change and native.is_plan()) then
      return forget(state, pass(unpack(given, 1, count + 1)))
    end
    local unknown = pass(unpack(given, 1, count + 1))
    if call.change then link.ask("planned", call) end
    if call.change or type(unknown) ~= "nil" then return unknown end
    state.send("", true)
    if state.error then error(state.error, 0) end
    state.receive()
    return forget(state, state.result)
  end
end
