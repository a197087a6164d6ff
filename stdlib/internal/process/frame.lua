-- Frames: the nested groups, items and calls of a procedure. A frame is the first part of paths in it, and runs its
-- clean-ups at its end. The fiber's scope in C++ stores the current frame, so new fibers inherit it.
local native = ...

local run = native.internal("process/run")
local points = native.internal("process/points")
local step_kind = native.internal("step_kind")

local raw_pcall, raw_error = native.pcall, error

local LONG_INTEGER = ("%d"):rep(15)

local frames = {
  ---@type function?  see engine/deferred_enter.lua
  before_claim = nil,
}
local by_id, last_id = {}, 0

local function fail(code, message)
  raw_error(native.new_error(code, message), 0)
end
frames.fail = fail

--- The current frame. Raises outside of a procedure.
function frames.current()
  local frame = by_id[native.frame()]
  if not frame then
    fail("procedure.outside", "call this inside a procedure's `run`: no procedure is running in this fiber")
  end
  return frame
end

local function check_name(name)
  if type(name) ~= "string" then
    fail("usage.argument", "a name must be a string that is the same in a resume; got " .. type(name))
  end
  if name == "" then fail("procedure.name", "a name must not be empty: a resume uses it to find what is done") end
  if name:find("^table: 0x") or name:find("^function: ") or name:find("^userdata: ") then
    fail("procedure.name", 'the name "' .. name
      .. '" is different in every run; give the item a field `name`, or the step a key')
  end
  if name:find("[%c]") or step_kind.reverts(name) then
    fail("procedure.name", 'the name "' .. name:gsub("%c", "?")
      .. '" has a control character or a reserved prefix; use plain words')
  end
end

--- True in a replay, which begins no new step and collects clean-ups and undos: of the whole run, or of a `try` with a
--- recorded outcome. The replay of a `try` also repeats reopened steps.
function frames.replaying_for_cleanup()
  return run.mode == "settle" or frames.current().settled ~= nil or frames.current().is_left_out == true
end

--- True if this process also checks again what an earlier one has passed in the frame.
---@param frame table
---@return boolean
function frames.rechecks(frame) return run.resuming and run.mode == "run" and not frame.is_left_out end

--- True if this process may run a handler or a block again that the script has passed.
---@return boolean
function frames.may_run_again()
  return run.rolls_back or run.mode == "run" and (run.resuming or run.on_failure ~= "stop")
end

--- True if a handler or a block there needs to know the checks before it.
---@param frame table
---@return boolean
function frames.collects_checks(frame) return frames.may_run_again() and not frame.is_left_out end

--- The `command_timeout` of the procedure, for a step in this frame. It does not apply to a function of the site.
---@param frame table
---@param options table  of the step
---@return number?  nil: one hour
function frames.default_timeout(frame, options) return not options.is_of_site and frame.default_timeout or nil end

--- True inside the item of a skipped host, which may use only the journal (skips.lua).
---@return boolean
function frames.is_left_out() return (by_id[native.frame()] or {}).is_left_out == true end

--- True for the stop of `frames.unwind`.
function frames.is_unwinding(failure)
  return native.is_stop(failure) and failure.code == "procedure.settle"
end

--- Marks the frame and those around it as not ended: a resume runs its failed parts again.
function frames.mark_incomplete(frame)
  while frame do
    frame.incomplete = true
    frame = frame.parent
  end
end

--- The path of `name` in the current frame or step. Raises for a name that would differ in a resume. Redacted, because
--- paths are recorded.
function frames.path(name)
  check_name(name)
  name = native.redact_as_stored(name)
  if run.checkout then name = run.checkout.recorded_name(name) end
  local prefix = native.step_path() or frames.current().path
  if prefix ~= "" then prefix = prefix .. "/" end
  if run.resuming and name:find(LONG_INTEGER) then
    name = native.internal("process/rounded_names")(prefix, name)
  end
  return prefix .. name
end

--- The names of the groups and of the step in a path, for display. nil: no name has a "/", so the path says the same.
---@param frame table  around the step
---@param path string
---@return string[]?
function frames.parts(frame, path)
  local parts, has_slash = {}, false
  while path ~= "" do
    table.insert(parts, 1, frame.path == "" and path or path:sub(#frame.path + 2))
    has_slash = has_slash or parts[1]:find("/", 1, true) ~= nil
    path, frame = frame.path, frame.parent
  end
  return has_slash and parts or nil
end

--- Raises if the path is already used for this kind in this run.
function frames.claim(kind, path)
  if frames.before_claim and kind ~= "handler" then frames.before_claim() end
  local key = kind .. ":" .. path
  if run.claimed[key] then
    fail("procedure.path_used", "two names of this procedure have the path \"" .. path
      .. "\"; a resume could not distinguish them. Give one of them another name or key")
  end
  run.claimed[key] = true
end

-- Calls at_end(), then returns or raises what pcall has caught.
local function finally(at_end, ok, ...)
  at_end()
  if not ok then raw_error((...), 0) end
  return ...
end

local function unless_stop(ok, ...)
  if not ok and native.is_stop((...)) then raw_error((...), 0) end
  return ok, ...
end

--- Like pcall, but it catches only errors. A stop goes on.
function frames.catch(fn, ...) return unless_stop(raw_pcall(fn, ...)) end

--- Runs fn(...) in a scope changed by `change`.
function frames.scoped(change, fn, ...)
  native.push_scope(change)
  return finally(native.pop_scope, raw_pcall(fn, ...))
end

--- Runs the further rounds of a step. A saved plan lists only the first one (host/runtime/plan/signed_plan.cpp).
function frames.in_rounds(path, fn, ...)
  native.begin_part(path .. " (rounds)")
  return finally(function() native.end_part(path .. " (rounds)") end, raw_pcall(fn, ...))
end

--- Calls fn(...) so that no stop ends it. In a stopped fiber, even a pattern match would raise.
function frames.shielded(fn, ...)
  native.shield()
  return finally(native.unshield, raw_pcall(fn, ...))
end

--- Calls fn(...) in a block without a path of its own: a view of the current frame that differs only in `fields`.
function frames.with_view(fields, fn, ...)
  local frame = frames.current()
  last_id = last_id + 1
  -- A fiber that began in the block may outlive it, so the view lasts as long as the frame.
  frame.views = frame.views or {}
  table.insert(frame.views, last_id)
  by_id[last_id] = setmetatable(fields, { __index = frame, __newindex = frame })
  points.call("frame_begins", fields, true)
  return frames.scoped({ frame = last_id }, fn, ...)
end

--- Calls fn(...) in a frame that is not the current one, or that has ended.
function frames.inside(frame, fn, ...)
  last_id = last_id + 1
  by_id[last_id] = frame
  return frames.scoped({ frame = last_id }, fn, ...)
end

--- Calls fn(...) in the current frame, which meanwhile has this field. Unlike `with_view`, it also works in a step.
---@param field string
---@param fn function
---@param ... any
---@return any ...
function frames.marked(field, fn, ...)
  local frame = frames.current()
  return frames.inside(setmetatable({ [field] = true }, { __index = frame, __newindex = frame }), fn, ...)
end

--- Calls fn(...) inside a lock, deadline or guard that the undos of its steps need again (enclosures.lua).
function frames.enclosed(enclosure, fn, ...)
  local frame = by_id[native.frame()]
  if not frame or run.mode == "plan" or native.step_path() or native.is_read_only() then return fn(...) end
  enclosure.outer = frame.enclosure
  return frames.with_view({ enclosure = enclosure }, fn, ...)
end

--- Adds a step to the handlers around it (handler.lua).
function frames.notify_handlers(path)
  local handler = frames.current().handler
  while handler do
    table.insert(handler.steps, path)
    handler = handler.outer
  end
end

--- The paths of the handlers around the caller; nil: there are none.
---@return string[]?
function frames.handler_paths()
  local paths, handler = {}, frames.current().handler
  while handler do paths[#paths + 1], handler = handler.path, handler.outer end
  return paths[1] and paths
end

--- True if the path belongs to another item of a loop around the frame.
---@param frame table
---@param path string
---@return boolean
function frames.is_of_other_item(frame, path)
  while frame.parent do
    local items = frame.is_item and frame.parent.item_paths or {}
    for slash in path:gmatch("()/") do
      local item = path:sub(1, slash - 1)
      if items[item] and item ~= frame.path then return true end
    end
    frame = frame.parent
  end
  return false
end

--- True if a clean-up is registered around the caller.
---@return boolean
function frames.has_cleanups()
  local frame = frames.current()
  while frame and not frame.cleanups do frame = frame.parent end
  return frame ~= nil
end

--- The point of no return that the caller has passed, with its reason. That of a parallel item counts once the item has
--- ended.
---@param frame table?  default: the current one
---@return string?
function frames.no_return(frame)
  frame = frame or frames.current()
  while frame and not frame.no_return do
    -- A site cannot put its preparation of a step anywhere else than between the point and that step.
    if frame.hook and frame.hook.precedes_no_return then return nil end
    frame = frame.parent
  end
  return frame and frame.no_return
end

--- True if the error has one of the codes; "mysql.*" stands for all of mysql.
function frames.has_code(failure, codes)
  for _, pattern in ipairs(codes) do
    if failure.code == pattern then return true end
    if pattern:sub(-2) == ".*" and failure.code:sub(1, #pattern - 1) == pattern:sub(1, -2) then return true end
  end
  return false
end

--- True if a `try` around the caller lists the error's code. `replayed`: only one with a recorded outcome counts; else
--- only one without.
function frames.is_caught(failure, replayed)
  if native.is_stop(failure) then return false end
  local frame, object = frames.current(), native.to_error(failure)
  while frame do
    local counts = frame.caught and (frame.settled ~= nil) == replayed
    if counts and frames.has_code(object, frame.caught) then return true end
    frame = frame.parent
  end
  return false
end

--- Runs `fn` in read-only mode: changes, steps and clean-ups in it are refused.
function frames.reading(fn, ...)
  return frames.scoped({ step = false, read_only = true }, fn, ...)
end

--- Raises if `what` ("the step") is inside a read-only function. Such functions run repeatedly, and also in plans.
function frames.refuse_in_read_only(what, path)
  if not native.is_read_only() then return end
  fail("procedure.step_in_look", what .. ' "' .. path .. '" is inside a read-only function (a fact, a precondition, '
    .. "a guard, or the `done` or `verify` of a step). Such functions run repeatedly, and also in plans. Put it before "
    .. "or after that function")
end

-- Ends a frame after its body returned or raised.
local function finish(frame, ok, ...)
  local failure = not ok and (...) or nil
  if frame.own_lane then frame.own_lane.scope = nil end
  local is_accepted, objection = raw_pcall(points.call, "after_body", frame, ok, failure)
  if not is_accepted then ok, failure = false, objection end
  -- A block that stays in effect fails its host, also if the script has caught the error.
  if ok and frame.block_failure then ok, failure = false, frame.block_failure end
  points.call("frame_ends", frame, ok and not frame.incomplete)
  if not ok and frame.parent and frames.is_unwinding(failure) then frame.parent.unwound = true end
  -- A reopened step can fail before steps that are done. If that failure is tolerated, it explains why they are missed.
  if not ok and frame.is_item and run.resuming and run.mode == "run" then native.visit_within(frame.path) end
  native.pop_scope()
  by_id[frame.id] = nil
  for _, id in ipairs(frame.views or {}) do by_id[id] = nil end
  if frame.parent then
    frame.parent.no_return = frame.parent.no_return or frame.no_return
    native.end_part(frame.path)
    native.end_group(frame.path, failure)
  end
  if not ok then raw_error(failure, 0) end
  return ...
end

local function run_body(frame, scope, body, ...)
  last_id = last_id + 1
  frame.id, scope.frame, by_id[last_id] = last_id, last_id, frame
  points.call("frame_begins", frame)
  native.push_scope(scope)
  -- The plan of a new run needs no lanes.
  if run.mode ~= "plan" or run.rolls_back then frame.own_lane = native.internal("process/lanes").enter(frame.path) end
  return finish(frame, raw_pcall(body, ...))
end

--- Runs `body` in a new frame. `scope` has further changes of the scope. Its `settled` is the state of the replay of a
--- recorded `try`, which all frames inside share.
function frames.within(segment, body, scope, ...)
  local parent = frames.current()
  if native.step_path() then
    fail("procedure.step_in_step", 'the step "' .. native.step_path()
      .. '" contains a group; put steps inside groups instead. For parallel work in a step use ops.each')
  end
  local path = frames.path(segment)
  frames.claim("group", path)
  scope = scope or {}
  local frame = { path = path, parent = parent, settled = parent.settled or scope.settled,
    caught = scope.caught, host = parent.host or scope.host, is_item = scope.is_item, enclosure = parent.enclosure,
    handler = parent.handler, procedure = scope.procedure or parent.procedure, is_procedure = scope.procedure ~= nil,
    uses = scope.uses or parent.uses, in_batch = scope.in_batch or parent.in_batch, hook = scope.hook,
    is_past = scope.hook and scope.hook.is_past or parent.is_past, forbid_skips = scope.forbid_skips
    or parent.forbid_skips, item = parent.item or scope.item, item_host = scope.item_host or parent.item_host,
    is_left_out = parent.is_left_out, block = scope.block or parent.block, targets = scope.targets }
  -- A called procedure and a hook have their own default.
  frame.default_timeout = ((scope.procedure or scope.hook) and scope or parent).default_timeout
  native.begin_group(path)
  native.begin_part(path)
  return run_body(frame, scope, body, ...)
end

--- The frame of the run itself.
function frames.root(uses, body, ...)
  local definition = run.definition
  return run_body({ path = "", procedure = definition.name, is_procedure = true, uses = uses,
    forbid_skips = definition.forbid_skips, default_timeout = definition.command_timeout }, { uses = uses }, body, ...)
end

--- Ends the current fiber when the replay reaches a part that was not done.
function frames.unwind(path)
  raw_error(native.new_stop("procedure.settle", '"' .. path .. '" was not done'), 0)
end

return frames
