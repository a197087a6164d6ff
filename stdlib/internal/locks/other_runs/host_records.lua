-- Locks and later runs are known only within one state directory. So a run also notes its work on each ssh host that it
-- changes, where the runs of other laptops and CI runners find it.
local native = ...

local answer = native.internal("locks/other_runs/answer")
local check = native.internal("journal/other_runs/check")
local connect = native.internal("locks/other_runs/connect")
local connections = native.internal("connections")
local foreign_runs = native.internal("locks/other_runs/foreign_runs")
local held = native.internal("process/held_locks")
local HostRecord = native.internal("locks/other_runs/host_record")
local last_loop = native.internal("operator/last_loop")
local logins = native.internal("ssh/logins")
local own_work = native.internal("locks/other_runs/own_work")
local points = native.internal("process/points")
local record_file = native.internal("locks/other_runs/record_file")
local run = native.internal("process/run")
local record_setup = native.internal("locks/other_runs/record_setup")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local waiting = native.internal("waiting")

local host_records = {}

local SHORT_WAIT = record_file.SHORT_WAIT
--- Seconds after which a change reads the record again: another run may have come during a long step.
local FRESH = 10
--- After these errors the host may have a record. After any other one, this login has none there.
local NO_ANSWER = { ["ssh.timeout"] = true, ["ssh.lost"] = true, ["ssh.channel"] = true, ["ssh.unreachable"] = true }

local by_key = foreign_runs.records
---@type table<string, others.HostRecord[]?>
local by_host = {}
--- The blocks that this process has in effect. One that `has_own_host` is only in the record of its host.
---@type table<string, { block: procedure.Block, has_own_host: boolean }?>
local open_blocks = {}
--- The hosts on which a command has forbidden further ones.
---@type table<string, true?>
local is_exempt = {}
--- The hosts on which the operator has chosen to go on without the record.
---@type table<string, true?>
local is_waived = {}
--- True if the run has had a copy of its journal, and continues without one.
local has_left_copy = false

---@param record others.HostRecord
---@return others.HostRecord
local function add(record)
  by_key[record.key] = record
  by_host[record.host] = text.append(by_host[record.host] or {}, { record })
  return record
end

---@param wanted fun(record: others.HostRecord): any
---@return others.HostRecord[]
local function records_with(wanted)
  return text.map(text.keys(by_key), function(key) return wanted(by_key[key]) and by_key[key] end)
end

---@param handle any
---@param account string?
---@return others.HostRecord
local function record_of(handle, account)
  local options, host = connections[handle], logins.name_of(handle)
  local key = text.join(" ", host, options.port and "port " .. options.port, account or options.user)
  local record = by_key[key] or add(HostRecord.new({ key = key, host = host, account = account }, record_setup.own_key))
  record:use(handle)
  return record
end

--- The record of a host before the script's first change there; nil: see connect.lua.
---@param host string
---@return others.HostRecord?
function host_records.of_host(host)
  local handle, account = connect(host)
  return handle and record_of(handle, account)
end

---@param host string?  nil: all
---@return others.HostRecord[]
function host_records.known(host) return host and (by_host[host] or {}) or records_with(function() return true end) end

--- A host that is down gets no change, so only a slow one needs an answer.
---@param record others.HostRecord
---@param failure table?
---@return nil
local function ask_if_unknown(record, failure)
  if not failure or not NO_ANSWER[failure.code] or failure.code == "ssh.unreachable" then return end
  if is_waived[record.host] then return end
  local situation = ("The record of other runs on %s cannot be read: %s.\n"):format(record.host, failure.message)
  if native.is_plan() then return native.warn(situation .. "The plan does not know those runs") end
  local path = "record on " .. record.host
  native.internal("operator/questions/doubt").halt { path = path, key = path,
    text = situation .. "Another run may have worked there since, or work there now.\n",
    choices = { "continue" }, meanings = { continue = "no other run is in the way: go on without that record" } }
  is_waived[record.host] = true
end

-- Resumes and rollbacks -----------------------------------------------------------------------------------------------

---@param record others.HostRecord
---@return boolean
local function is_skipped(record) return text.find(run.options.skip_hosts or {}, record.host) ~= nil end

--- The hosts that the run has yet to change. It will connect to them as it has to one that it has reached, or else as
--- the inventory says.
---@return others.HostRecord[]
local function unreached_records()
  local loop = last_loop.loop
  local of_loop = loop and loop.are_hosts and loop.names or {}
  local names = text.unique(text.append(text.keys(run.targets), of_loop))
  local model = text.first(names, function(name)
    local record = (by_host[name] or {})[1]
    return record and record.login and record.login.host == name and record
  end)
  return text.map(names, function(name)
    if by_host[name] then return nil end
    if not model then return host_records.of_host(name) end
    local login = { host = name }
    for field, value in pairs(model.login) do login[field] = login[field] or field ~= "name" and value or nil end
    return HostRecord.new({ key = name, host = name, account = model.account, login = login }, record_setup.own_key)
  end)
end

---@return others.HostRecord[]
function foreign_runs.read_unreached()
  local records = text.map(unreached_records(), function(record) return not is_skipped(record) and record end)
  -- A resume has read some already.
  text.append(records, records_with(function(record) return record.runs and not record.is_claimed end))
  HostRecord.in_parallel(records, function(record)
    if not record.runs then record:read() end
  end)
  return records
end

--- Reads the records of all hosts, so that a refusal comes before the first change. Each host is checked again before
--- its own change, which fails if the record cannot be read.
---@param is_automatic boolean?  nobody is there to answer
---@return table?  the error, if a foreign run has worked there after this one
local function find_later_runs(is_automatic)
  local records = records_with(function(record) return record.state end)
  if not run.rolls_back and run.mode == "run" then text.append(records, unreached_records()) end
  records = text.map(records, function(record) return not is_skipped(record) and record end)
  local failures = {}
  HostRecord.in_parallel(records, function(record)
    record.is_claimed = nil
    -- A takeover from the outdated copy has to see this process, whichever hosts it changes.
    if has_left_copy then
      if not by_key[record.key] then add(record) end
      record.state = record.state or "working"
      record:write(nil, SHORT_WAIT)
    end
    failures[record] = record:read(is_automatic and SHORT_WAIT or nil)
  end)
  local refusal = foreign_runs.refusal(records)
  if refusal or is_automatic then return refusal end
  for _, record in ipairs(records) do ask_if_unknown(record, failures[record]) end
  return nil
end

--- Without a copy, only the hosts know whether another machine has used the plan. The first change may be elsewhere.
---@return table?  the error, if one has
local function find_use_of_plan()
  if next(is_exempt) then return nil end
  local names = text.append({}, text.keys(run.targets), native.internal("locks/other_runs/unfinished").MOST_ASKED)
  local records = text.map(names, function(name) return host_records.of_host(name) end)
  HostRecord.in_parallel(records, function(record) record:read(SHORT_WAIT) end)
  return foreign_runs.plan_refusal(records)
end

--- Open once the process has looked for runs that forbid its first change.
---@type userdata?
local checked

local function check_first_change()
  local find = run.resuming and find_later_runs or HostRecord.plan and not HostRecord.common.copy and find_use_of_plan
  if not find or run.shard then return end
  if checked then
    native.wait_latch(checked, "the check for later runs", true)
  else
    checked = native.latch()
    local ok, refusal = native.pcall(find)
    native.open_latch(checked)
    if not ok then error(refusal, 0) end
    if refusal then run.abort(refusal) end
  end
  if run.aborted then error(run.aborted, 0) end
end

--- Raises if a rollback could overwrite the work of a foreign run.
---@param is_automatic boolean?
function host_records.check_rollback(is_automatic)
  if run.shard then return end
  checked = native.latch()
  native.open_latch(checked)
  local refusal = find_later_runs(is_automatic)
  if refusal then error(refusal, 0) end
end

-- Changes -------------------------------------------------------------------------------------------------------------

--- The path of a block in a record. The host's own name is left out, because a colleague may use another one.
---@param block procedure.Block
---@param record others.HostRecord
---@return string
function host_records.block_name(block, record)
  local path = "/" .. block.path
  local from, to = path:find("/" .. record.host .. "/", 1, true)
  return from and to and (path:sub(1, from) .. "*" .. path:sub(to)):sub(2) or block.path
end

--- The checks that have begun before the first change of this process, and have not ended.
---@type table<others.HostRecord|procedure.Block, userdata?>
local first_checks = {}

---@param subject others.HostRecord|procedure.Block
local function end_first_check(subject)
  if first_checks[subject] then native.open_latch(first_checks[subject]) end
  first_checks[subject] = nil
end

--- Calls a function that may refuse the run. The first changes of parallel hosts wait for it.
---@param subject others.HostRecord|procedure.Block
---@param fn function
---@return any, any  its results
function host_records.as_first_check(subject, fn)
  first_checks[subject] = not foreign_runs.has_claimed_host and not run.shard and native.latch() or nil
  local ok, first, second = native.pcall(fn)
  end_first_check(subject)
  if not ok then error(first, 0) end
  return first, second
end

--- Hosts that begin together wait for each other, so that a refusal on one of them comes before any change.
local function await_first_checks()
  waiting.bounded(SHORT_WAIT, function()
    while next(first_checks) do native.wait_latch(select(2, next(first_checks)), "the records of other hosts", true) end
  end)
  answer.in_turn(function() end)
  if run.aborted then error(run.aborted, 0) end
end

---@param record others.HostRecord
---@param blocks string[]
---@param timeout number?
---@return table? failure
local function claim(record, blocks, timeout)
  repeat
    local failure = record:claim(blocks, not run.resuming and own_work.age() or nil, timeout)
    local needs_record = not is_waived[record.host] and not run.shard
    if failure and NO_ANSWER[failure.code] and needs_record then return failure end
  until failure or run.shard or foreign_runs.allow(record)
  if first_checks[record] then
    end_first_check(record)
    await_first_checks()
  end
  record.unused_claim, record.is_claimed, record.checked_at = nil, true, native.now()
  foreign_runs.has_claimed_host = true
  return nil
end

--- Compares the work of this run with what the record has now, unless it has been read a moment ago.
---@param record others.HostRecord
local function check_again(record)
  if run.shard then return end
  repeat
    if native.now() - (record.checked_at or -FRESH) >= FRESH then
      record:read(SHORT_WAIT)
      record.checked_at = native.now()
    end
  until foreign_runs.allow(record)
end

--- Writes that the run is working on the host with these blocks, unless the record says so, and checks the other runs.
---@param record others.HostRecord
---@param blocks string[]
---@param change others.Change
---@param is_reachable fun(): boolean
---@return table? failure  the record is unknown
local function check_host(record, blocks, change, is_reachable)
  while record.latch do native.wait_latch(record.latch, "the record on " .. record.host, true) end
  if run.aborted then error(run.aborted, 0) end
  local had_subject = record.subjects[1] ~= nil
  for _, subject in ipairs(change.subjects) do record:add_subject(subject) end
  local own = { locks_hosts = held.locks_hosts, is_replaceable = run.definition.replaceable }
  local locks = record.locks or check.locks(own, blocks[1] ~= nil or change.is_unrepeatable == true)
  local lacks_block = text.any(blocks, function(block) return not text.find(record.blocks, block) end)
  -- If the run is killed, its first subject shows to which application its block belongs.
  local lacks_subject = blocks[1] and record.subjects[1] and not had_subject
  if change.is_unrepeatable then HostRecord.has_used_plan = true end
  local is_written = record.is_claimed and locks == record.locks
    and not (lacks_block or lacks_subject or record:lacks_use_of_plan())
  local latch = native.latch()
  record.latch, record.locks = latch, locks
  local ok, failure = native.pcall(host_records.as_first_check, record, function()
    if is_written then return check_again(record) end
    record.is_claimed = nil
    return is_reachable() and claim(record, blocks, change.timeout and math.max(change.timeout, SHORT_WAIT)) or nil
  end)
  record.latch = nil
  native.open_latch(latch)
  if not ok then error(failure, 0) end
  return failure
end

--- The blocks that a change on this host belongs to.
---@param record others.HostRecord
---@param step string
---@return string[]
local function blocks_around(record, step)
  local path = step_kind.forward(step)
  return text.map(text.keys(open_blocks), function(key)
    local block, has_own_host = open_blocks[key].block, open_blocks[key].has_own_host
    local is_inside = text.starts(path, block.path .. "/") or text.starts(path, block:step_path("enter", 1))
    local is_for_host = not has_own_host or block.frame.item_host == record.host
    return is_inside and is_for_host and host_records.block_name(block, record)
  end)
end

--- A key with a forced command would run that command once more. Scripts for such hosts switch tracking off.
---@param change string
---@param options table
---@param command any
---@return boolean
local function forbids_further_commands(change, options, command)
  local is_of_ready_step = type(command) == "table" and rawget(command, 4) == "ops.ensure"
  local is_untracked = rawget(options, "tracked") == false or rawget(options, "pty")
  return change == "Host:run" and is_untracked and not is_of_ready_step
end

---@param name string
---@param handle any
---@param ... any
local function before_change(name, handle, ...)
  local step = native.step_path()
  if not step or step_kind.is_cleanup(step) or run.mode == "settle" or run.aborted then return end
  local options_at = native.internal("ssh/default_user").OPTIONS_AT[name:match("^Host:(.*)") or ""]
  local is_on_host = options_at and connections[handle] and logins.is_open(handle)
  local options = is_on_host and select(options_at, ...)
  options = type(options) == "table" and options or {}
  local is_alone = is_on_host and forbids_further_commands(name, options, (...))
  if is_alone then is_exempt[logins.name_of(handle)] = true end
  check_first_change()
  if native.is_plan() then return end
  local change = own_work.note(step, name, handle, ...)
  if not is_on_host or is_alone then return end
  local account, given = rawget(options, "as_user"), rawget(options, "timeout")
  local record = record_of(handle, type(account) == "string" and account or nil)
  record.password = rawget(options, "as_user_password")
  local seconds = type(given) == "string" and native.parse_duration(given) or tonumber(given)
  change.timeout = seconds or change.timeout
  change.is_unrepeatable = change.is_unrepeatable and not rawget(options, "repeatable")
  local failure = check_host(record, blocks_around(record, step), change, function()
    -- If the login fails, the change gets that error, and does not try a second time.
    return record_file.quietly(function()
      return select(2, waiting.bounded(seconds or 0, native.hidden("ssh").log_in, handle))
    end) == true
  end)
  if not failure then return end
  -- A script that goes on without a host that hangs, as a failover does, must get an error, and not a question.
  error(native.new_error(failure.code, ("the record of other runs on %s cannot be read, so the change was not sent: %s")
    :format(record.host, failure.message), { target = failure.target }), 0)
end

-- Blocks --------------------------------------------------------------------------------------------------------------

---@param record others.HostRecord
---@param name string  of a block that is about to be this run's
function host_records.claim_block(record, name)
  ask_if_unknown(record, check_host(record, { name }, { subjects = {} }, function() return true end))
end

--- The `enter` of a block usually changes a load balancer, and not the host itself.
---@param block procedure.Block
local function enter(block)
  if open_blocks[block.path] or block:is_harmless() or run.mode == "settle" or run.aborted then return end
  check_first_change()
  if native.is_plan() then return end
  local record = block.frame.item_host and host_records.of_host(block.frame.item_host)
  if record then host_records.claim_block(record, host_records.block_name(block, record)) end
  open_blocks[block.path] = { block = block, has_own_host = record ~= nil and record.runs ~= nil }
end

---@param block procedure.Block
local function leave(block)
  local has_own_host = (open_blocks[block.path] or {}).has_own_host
  open_blocks[block.path] = nil
  for _, record in ipairs(host_records.known(has_own_host and block.frame.item_host or nil)) do
    local name = host_records.block_name(block, record)
    if text.find(record.blocks, name) then record:leave(name) end
  end
end

-- Ends ----------------------------------------------------------------------------------------------------------------

--- The connection of a host is still open when its item has finished.
---@param host string
local function end_item(host)
  if run.mode ~= "run" or native.is_plan() then return end
  for _, record in ipairs(by_host[host] or {}) do
    record.checked_at = nil
    if record.is_claimed and record.is_outdated and not record.latch then record:write(nil, SHORT_WAIT) end
  end
  -- The script may have had nothing to do because a cancelled run had done the work, but not ended its block.
  local is_idle = not text.any(by_host[host] or {}, function(record) return record.state end)
  local may_read = is_idle and not is_exempt[host] and not run.shard and logins.has_open_handle(host)
  local record = may_read and host_records.of_host(host)
  if not record then return end
  record:read(SHORT_WAIT)
  foreign_runs.pass(record)
  record:release()
end

--- Call it when the whole run has reached that state.
---@param state "ended"|"rolled back"
function host_records.finish(state)
  local needs_history = state == "rolled back" or run.resuming or held.has_replaced or HostRecord.plan
  local history = needs_history and not run.shard and native.internal("journal/run").read(native.run_folder(), 0)
  local has_remains = state == "rolled back" and history and history:remains()[1] ~= nil or nil
  if history then HostRecord.has_used_plan = history:unrepeatable_change() ~= nil end
  local has_all, failures = state == "ended" and not run.shard and own_work.has_known_subjects(), {}
  HostRecord.in_parallel(host_records.known(nil), function(record)
    if not run.shard and record.runs and record.runs.list[2] then
      native.internal("locks/other_runs/given_up").end_in(record)
    end
    if record.unused_claim then record:withdraw(SHORT_WAIT) end
    local failure = record.state and record:write { state = state, has_remains = has_remains,
      has_all_subjects = has_all and not record:has_too_many_subjects() or nil }
    failures[record.host] = failure and NO_ANSWER[failure.code] and failure or failures[record.host]
    record.is_outdated = nil
    record:release()
  end)
  native.internal("locks/other_runs/unfinished").warn_of_stale(assert(record_setup.own).run, failures)
  if not history then return end
  local given_up = native.internal("locks/other_runs/given_up")
  given_up.end_records(given_up.replaced_records(history), "that this one has replaced")
end

--- Call it when the process ends, unless it was interrupted.
---@param has_failed boolean
function host_records.flush(has_failed)
  -- A run without a change can be neither resumed nor abandoned.
  local is_void = has_failed and not run.resuming and not native.owed_cleanups()[1]
    and not text.find(native.recorded_steps(""), true, "changed")
  -- The gate may have refused the change that was announced, and a change of a database was not announced.
  if HostRecord.plan and has_failed and not run.shard then
    HostRecord.has_used_plan = native.internal("journal/run").read(native.run_folder(), 0):unrepeatable_change() ~= nil
  end
  local unwritten = records_with(function(record)
    local has_new_state = record.is_outdated or record:lacks_use_of_plan() or is_void and record.state == "working"
    return record.unused_claim or record.state and has_new_state
  end)
  HostRecord.in_parallel(unwritten, function(record)
    if record.unused_claim then record:withdraw(SHORT_WAIT) end
    if record.state then record:write(is_void and { state = "rolled back" } or nil, SHORT_WAIT) end
  end)
end

--- True if this login finds an entry of the process that has recorded the change, and so has the same account.
---@param history history.Run
---@param change table
---@param account string?
---@return boolean
local function is_own_account(history, change, account)
  local session = record_setup.session_at(history, change.record)
  return text.any(by_host[change.host or ""] or {}, function(record)
    if record.account ~= account then return false end
    if not record.runs then record:read(SHORT_WAIT) end
    return text.any(record.runs and record.runs.reading.entries or {}, function(entry)
      return entry.run == run.id and entry.session == session
    end)
  end)
end

--- The processes of other machines that have recorded a change without an outcome.
---@param history history.Run
---@return string[]
local function fences_of(history)
  return text.unique(text.map(history.changes, function(change)
    local is_open = run.fetched.changes[change.id] and not change.answered
    return is_open and record_file.fence_of(history.id, record_setup.session_at(history, change.record))
  end))
end

--- Call it when the journal is open.
---@param setup others.RecordSetup
---@param history history.Run?  nil in a shard
function host_records.begin(setup, history)
  HostRecord.common = { format = 1, run = setup.run, procedure = setup.procedure, summary = setup.summary,
    user = setup.user, machine = setup.machine, copy = setup.copy, session = setup.session,
    is_taken_over = run.fetched and true, process = native.sha256(native.random_bytes(16)):sub(1, 8) }
  HostRecord.plan = setup.plan
  if setup.copy and not native.seam and not native.is_plan() then
    native.internal("process/ready_steps").fence_test =
      record_file.fence_test(record_file.fence_of(setup.run, setup.session))
  end
  if not run.resuming then own_work.begin() end
  history = run.resuming and (history or native.internal("journal/run").read(native.run_folder(), 0)) or nil
  for _, record in ipairs(history and HostRecord.of_journal(history) or {}) do add(record) end
  held.has_host_records = true
  if not history or native.is_plan() then return end
  has_left_copy = history.start.copy ~= nil and not setup.copy
  HostRecord.has_used_plan = history:unrepeatable_change() ~= nil
  if not run.fetched then return end
  HostRecord.fences = fences_of(history)
  function run.fetched.is_own_account(change, account) return is_own_account(history, change, account) end
end

points.plug("locks/other_runs/host_records", {
  before_change = before_change,
  block_pending = function(block, is_pending)
    if is_pending then enter(block) else leave(block) end
  end,
  after_body = function(frame)
    if frame.has_finished_item then end_item(frame.item) end
  end,
})

return host_records
