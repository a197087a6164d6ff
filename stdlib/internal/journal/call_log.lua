-- The calls that the function of a step has made, as the journal has them. A call is a function of a binding
-- that changes something, or a built-in helper such as `edit` with all its own changes. It has these records:
--
--   call    number: its position in the function; a continued attempt records a position again. replaces_rest: the
--           later positions no longer count. The fields of procedure.CallIdentity, and those of procedure.Call
--   return  number, and some of these; several records of a call add up. has_ended, with value or error: of a helper;
--           is_pure: its callbacks have changed no variable of the script; is_skipped: the operator says it is done;
--           is_dropped: it and the later calls no longer count; inputs: replaces that field of the call, because the
--           operator follows the new content of a file; is_outdated: it has written a file from the old content;
--           may_move, with is_dropped: it was skipped, and stays so if the function makes it later; is_corrected:
--           it was skipped, and the edited script has another form of it
--
-- While a fresh start is compared with the record (replay/fresh_start.lua), both records have `is_fresh`. Those calls
-- count only from one with `has_arrived`, and then replace all others.
local call_log = {}

---@class procedure.Call : procedure.CallIdentity
---@field record integer  its number in the journal
---@field is_helper boolean?
---@field has_callback boolean?
---@field after_read string?  the first function with which the step's function had read a server before it
---@field read_count integer?  of the reads before it in its function
---@field inputs string|false|nil  see process/reads.lua
---@field moves integer?  the record of the displaced call that it stands for. It has sent nothing
---@field is_rewrite boolean?  it replaces an outdated call
---@field was_sent boolean?  by an earlier attempt; this one may have stopped before it sent the call again
---@field is_parallel boolean?  another fiber has made it, so the calls have no order
---@field session "begin"|"rows"|"commit"|"other"|nil  it has an effect on a session, or is part of one
---@field changes table[]  of native.attempt_changes
---@field ending table  the fields of its `return` records

---@class procedure.CallLog
---@field calls procedure.Call[]
---@field finished integer  the calls up to this one are not sent again
---@field expected integer  the function has to repeat the calls up to this one
---@field unfinished integer?  the call after the finished ones that is not repeatable, and has failed or is in doubt
---@field displaced procedure.Call[]?  skipped calls in whose place an edited script has made other ones
---@field is_parallel boolean?
---@field has_unrepeatable_success boolean?

--- Statements whose effect ends with their connection.
local OF_SESSION = { "^use%s", "^set%s", "^lock%s", "^create%s+temporary%s", "^prepare%s", "^xa%s", "^backup%s",
  "^flush%s.*%sread%s+lock", "^flush%s.*%sfor%s+export", "get_lock%s*%(" }
local LASTING_SET = { global = true, persist = true, persist_only = true, password = true, default = true,
  statement = true }
local CHANGES_ROWS = { insert = true, update = true, delete = true, replace = true, select = true }
local ENDS_WITH_ITS_CHANGE = { ["local.edit"] = true, ["Host:edit"] = true, ["Container:edit"] = true,
  ["docker.edit"] = true, ["Database:transaction"] = true }

--- The field `session` of a call.
---@param name string
---@param arguments table  with self
---@return string?
function call_log.session_of(name, arguments)
  if name == "Session:execute" or name == "Database:execute" then
    local sql = type(arguments[2]) == "string" and arguments[2]:lower():match("^%s*(.*)") or ""
    local first, second = sql:match("^(%a+)%s*@*([%a_]*)")
    if first == "begin" and second ~= "not" or first == "start" and second == "transaction" then
      return name == "Session:execute" and "begin" or "other"
    end
    if name == "Session:execute" then
      return CHANGES_ROWS[first] and "rows" or first == "commit" and "commit" or "other"
    end
    if first == "set" and LASTING_SET[second] then return nil end
    for _, pattern in ipairs(OF_SESSION) do
      if sql:find(pattern) then return "other" end
    end
  end
  local options = arguments[arguments.n]
  return type(options) == "table" and rawget(options, "ephemeral") == true and "other" or nil
end

--- True for a query that may leave a lock or a variable in its session.
---@param name string
---@param arguments table  with self
---@return boolean
function call_log.reads_in_session(name, arguments)
  local sql = name == "Database:query" and type(arguments[2]) == "string" and arguments[2]:lower() or ""
  return (name:find("^Session:") or sql:find("get_lock%s*%(") or sql:find(":=") or sql:find("into%s+@")) ~= nil
end

---@param call procedure.Call
---@return boolean
local function is_unrepeatable(call)
  for _, change in ipairs(call.changes) do
    if change.sent and not change.repeatable then return true end
  end
  return false
end

---@param call procedure.Call
---@return boolean
function call_log.is_sent(call)
  for _, change in ipairs(call.changes) do
    if change.sent then return true end
  end
  return call.was_sent == true
end

--- A helper that was cut off has made all its changes if its last one is a finished command, commit or edit that is not
--- repeatable: helpers also work in a whole step, where nothing may follow such a change.
---@param call procedure.Call
---@return boolean
function call_log.has_succeeded(call)
  local last = call.changes[#call.changes]
  if call.ending.is_skipped then return true end
  if not call.is_helper then return last ~= nil and last.done end
  if call.ending.has_ended and not call.ending.error then return true end
  if not last or not last.done or last.repeatable then return false end
  if last.note then return last.note.kind == "run" and (not call.ending.error or call.ending.error.maybe_applied) end
  return not call.ending.error and ENDS_WITH_ITS_CHANGE[call.called] == true
end

--- True for a call that has to be sent again, even if later ones are finished (engine/replay/new_content.lua).
---@param call procedure.Call
---@return boolean
function call_log.is_outdated(call)
  return call.ending.is_outdated == true or call.is_rewrite == true and not call_log.has_succeeded(call)
end

--- Gives a call the changes and the ending of the displaced call that it stands for.
---@param call procedure.Call
---@param displaced procedure.Call[]
local function take_place(call, displaced)
  for position, earlier in ipairs(displaced) do
    if earlier.record == call.moves then
      call.changes, call.ending = earlier.changes, { is_skipped = true }
      table.remove(displaced, position)
      return
    end
  end
end

---@param records table[]
---@param changes table[]
---@return procedure.Call[] calls
---@return procedure.Call[] displaced
local function read_calls(records, changes)
  local calls, displaced, next_change, current = {}, {}, 1, nil
  local function add_changes_before(record)
    while changes[next_change] and changes[next_change].record < record do
      if current and changes[next_change].is_current then table.insert(current.changes, changes[next_change]) end
      next_change = next_change + 1
    end
  end
  local fresh = {}
  for _, record in ipairs(records) do
    add_changes_before(record.record)
    if record.is_fresh and record.kind == "call" and record.number == 1 then fresh = {} end
    if record.has_arrived then calls = fresh end
    local list, number = record.is_fresh and fresh or calls, record.number
    if record.kind == "call" then
      record.was_sent = list[number] and call_log.is_sent(list[number]) or nil
      record.changes, record.ending, list[number], current = {}, {}, record, record
      for later = record.replaces_rest and #list or 0, number + 1, -1 do list[later] = nil end
      if record.moves then take_place(record, displaced) end
    elseif record.is_dropped then
      displaced[#displaced + 1] = record.may_move and list[number] or nil
      for later = #list, number, -1 do list[later] = nil end
    elseif list[number] then
      for name, value in pairs(record) do list[number].ending[name] = value end
    end
  end
  add_changes_before(math.huge)
  return calls, displaced
end

--- The server has rolled back a transaction whose session ended without a COMMIT.
---@param calls procedure.Call[]
---@return integer  the number of calls before it
local function before_open_transaction(calls)
  local position = #calls
  while calls[position] and calls[position].session == "rows" do position = position - 1 end
  return calls[position] and calls[position].session == "begin" and position - 1 or #calls
end

--- The field of procedure.StepFacts. This machine keeps no exit code for a later process.
---@param changes table[]
---@param failure table?  of the step
---@return string?
function call_log.last_result(changes, failure)
  local result
  for _, change in ipairs(changes) do
    if change.is_current and change.sent and not change.repeatable then
      local is_unknown = not change.answered or change.error and change.error.maybe_applied
      if change.can_be_asked and change.note.module ~= "local" and not change.was_asked then return "on its host" end
      result = is_unknown and "unknown" or change.error and "failed" or "succeeded"
    end
  end
  local is_of_script = failure and (failure.code == "script.error" or failure.code == "procedure.failed")
  return result == "succeeded" and is_of_script and call_log.has_accepted_failure(changes) and "rejected" or result
end

---@param records table[]  `call` and `return`, of one attempt
---@param changes table[]  of its step
---@return procedure.CallLog
function call_log.of(records, changes)
  local calls, displaced = read_calls(records, changes)
  local log = { calls = calls, displaced = displaced, finished = 0, expected = #calls }
  for _, change in ipairs(changes) do
    if change.is_current and change.done and not change.repeatable then log.has_unrepeatable_success = true end
  end
  local count = before_open_transaction(calls)
  for position = 1, count do
    log.is_parallel = log.is_parallel or calls[position].is_parallel
    if is_unrepeatable(calls[position]) then
      -- The function has caught the error of an unfinished call, if it went on to this one.
      log.finished, log.unfinished = log.unfinished or log.finished, position
      if call_log.has_succeeded(calls[position]) then log.finished, log.unfinished = position, nil end
    end
  end
  for position = #calls, log.finished + 1, -1 do
    if position > count or not call_log.has_succeeded(calls[position]) then log.expected = position end
  end
  log.expected = log.unfinished or log.expected
  return log
end

--- The log for a function that gets its recorded reads. A repeatable change after such a read counts as finished, too:
--- sent again, it would write an outdated value, or delete what was empty only then.
---@param log procedure.CallLog
---@param has_failed boolean?  the function has ended with an error, so its last calls may be its error handling
---@param keeps_all boolean?  also the repeatable changes that follow no read
---@return procedure.CallLog
function call_log.with_reads(log, has_failed, keeps_all)
  local calls, finished = log.calls, log.finished
  local has_caught_errors = not has_failed or calls[1] and not call_log.has_succeeded(calls[#calls])
  for position = log.finished + 1, (log.unfinished or #calls + 1) - 1 do
    local call = calls[position]
    local has_succeeded = call_log.has_succeeded(call)
    if call.session or call.has_callback and not call.ending.is_pure then break end
    if not has_succeeded and not has_caught_errors then break end
    if has_succeeded and (keeps_all or call.after_read or call.called == "Host:temp") then finished = position end
  end
  local expected = log.expected
  if finished >= expected then
    expected = math.min(finished + 1, #calls)
    while expected < #calls and call_log.has_succeeded(calls[expected]) do expected = expected + 1 end
  end
  return { calls = calls, finished = finished, expected = expected, unfinished = log.unfinished,
    displaced = log.displaced }
end

--- True for a command that has ended with another exit code than 0, which `accept` has allowed.
---@param changes table[]  the last one counts
---@return boolean
function call_log.has_accepted_failure(changes)
  local result = changes[1] and changes[#changes].result
  return type(result) == "table" and (result.exit_code or 0) ~= 0
end

--- The changes of a call with their states, for the operator.
---@param call procedure.Call
---@return string[]
function call_log.lines(call)
  local lines = {}
  for i, change in ipairs(call.changes) do
    local state = change.done and "succeeded" or call.ending.is_skipped and "skipped by the operator" or change.state
    local host_said = not change.answered and change.host_said
    lines[i] = change.text .. ": " .. state .. (host_said and "; " .. host_said or "")
  end
  return lines
end

return call_log
