-- Locks and later runs are known only within one state directory. So a run also notes its work on each ssh host that it
-- changes, where the runs of other laptops and CI runners find it. A record is a hint: a run works without it.
--
-- The engine calls this module through run.host_records, at the moments that change a record.
local native = ...

native.globals.require("ssh")
local connections = native.internal("connections")
local fan_out = native.internal("fan_out")
local foreign_runs = native.internal("procedure/locks/foreign_runs")
local HostRecord = native.internal("procedure/locks/host_record")
local logins = native.internal("ssh/logins")
local record_file = native.internal("procedure/locks/record_file")
local run = native.internal("procedure/run")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local waiting = native.internal("waiting")

local host_records = {}

local PARALLEL = 50

---@type table<string, procedure.HostRecord?>, table<string, procedure.HostRecord[]?>
local by_key, by_host = {}, {}
--- The blocks that this process has in effect. One that `has_own_host` is only in the record of its host.
---@type table<string, { block: procedure.Block, has_own_host: boolean }?>
local open_blocks = {}
--- The account of the ready steps on each host.
---@type table<string, string?>
local accounts = {}
--- When the run made its first change, as native.now() counts.
---@type number?
local began
--- In a resume: when the run was started, according to its journal. It stands in for `began` if no record tells that.
---@type number?
local started
--- The hosts on which a command has forbidden further ones.
---@type table<string, true?>
local is_exempt = {}

---@param record procedure.HostRecord
---@return procedure.HostRecord
local function add(record)
  by_key[record.key] = record
  by_host[record.host] = text.append(by_host[record.host] or {}, { record })
  return record
end

---@return procedure.HostRecord[]
local function all_records() return text.map(text.keys(by_key), function(key) return by_key[key] end) end

---@param handle any
---@param account string?
---@return procedure.HostRecord
local function record_of(handle, account)
  local options, host = connections[handle], logins.name_of(handle)
  local key = text.join(" ", host, options.port and "port " .. options.port, account or options.user)
  local record = by_key[key] or add(HostRecord.new { key = key, host = host, account = account })
  record:use(handle)
  return record
end

---@param records procedure.HostRecord[]
---@param fn fun(record: procedure.HostRecord)
local function in_parallel(records, fn)
  if #records == 1 then fn(records[1]) end
  if #records <= 1 then return end
  record_file.quietly(fan_out.each, text.keys(records), { parallel = PARALLEL, on_error = "stop" },
    function(number) fn(records[number]) end)
end

---@param records procedure.HostRecord[]
---@return procedure.HostRuns[]
local function as_read(records)
  return text.map(records, function(record)
    local is_arriving = run.mode == "run" and record.unused_claim and not record.unused_claim.state
    return record.runs
      and { host = record.host, runs = record.runs, namesakes = record.namesakes, is_arriving = is_arriving }
  end)
end

-- Later runs ----------------------------------------------------------------------------------------------------------

---@param record procedure.HostRecord
---@return boolean
local function is_skipped(record) return text.find(run.options.skip_hosts or {}, record.host) ~= nil end

--- The hosts that the run has yet to change. It will connect to them as it has to one that it has reached, or else as
--- the inventory says.
---@return procedure.HostRecord[]
local function unreached_records()
  local of_loop = run.loop and run.loop.are_hosts and run.loop.names or {}
  local names = text.unique(text.append(text.keys(run.targets), of_loop))
  local model = text.map(names, function(name)
    local record = (by_host[name] or {})[1]
    return record and record.login and record.login.host == name and record
  end)[1]
  return text.map(names, function(name)
    if not model then return not by_host[name] and host_records.of_host(name) end
    local login = { host = name }
    for field, value in pairs(model.login) do login[field] = login[field] or field ~= "name" and value or nil end
    return not by_host[name] and HostRecord.new { key = name, host = name, account = model.account, login = login }
  end)
end

--- Reads the records of all hosts.
---@return table?  the error, if a foreign run has worked there after this one
local function find_later_runs()
  local records = text.map(all_records(), function(record)
    return record.state and not is_skipped(record) and record
  end)
  in_parallel(records, HostRecord.read)
  for _, found in ipairs(as_read(records)) do
    local own = text.find(found.runs.list, run.id, "id")
    if own and own.first.earliest then began = math.min(began or math.huge, own.first.earliest) end
  end
  began = began or started
  if not run.rolls_back and run.mode == "run" then
    local unreached = text.map(unreached_records(), function(record) return not is_skipped(record) and record end)
    in_parallel(unreached, HostRecord.read)
    text.append(records, unreached)
  end
  return foreign_runs.refusal(as_read(records), began)
end

--- Open once a resume or a rollback has looked for later runs.
---@type userdata?
local checked

local function check_resume()
  if checked then
    native.wait_latch(checked, "the check for later runs", true)
  else
    checked = native.latch()
    local ok, refusal = native.pcall(find_later_runs)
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
  foreign_runs.is_automatic_rollback = is_automatic == true
  checked = native.latch()
  native.open_latch(checked)
  local refusal = find_later_runs()
  if refusal then error(refusal, 0) end
end

-- Changes -------------------------------------------------------------------------------------------------------------

--- The path of a block in a record. The host's own name is left out, because a colleague may use another one.
---@param block procedure.Block
---@param record procedure.HostRecord
---@return string
function host_records.block_name(block, record)
  local path = "/" .. block.path
  local from, to = path:find("/" .. record.host .. "/", 1, true)
  return from and to and (path:sub(1, from) .. "*" .. path:sub(to)):sub(2) or block.path
end

---@param record procedure.HostRecord
---@param blocks string[]
local function claim(record, blocks)
  record:claim(blocks)
  local found = not run.shard and as_read { record } or {}
  local refusal = found[1] and (run.resuming or run.mode == "rollback") and foreign_runs.refusal(found, began)
  if refusal then run.abort(refusal) end
  if found[1] and run.mode == "run" then foreign_runs.meet(found[1]) end
  record.unused_claim, run.has_claimed_host = nil, true
end

--- Writes the record, unless it already says that the run is working there with these blocks.
---@param record procedure.HostRecord
---@param blocks string[]
---@param is_reachable fun(): boolean
local function require_claim(record, blocks, is_reachable)
  while record.latch do native.wait_latch(record.latch, "the record on " .. record.host, true) end
  if run.aborted then error(run.aborted, 0) end
  local missing = text.map(blocks, function(block) return not text.find(record.blocks, block) end)
  if record.is_claimed and not missing[1] then return end
  local latch = native.latch()
  record.latch = latch
  local ok, failure = native.pcall(function() return is_reachable() and claim(record, blocks) end)
  record.latch = nil
  native.open_latch(latch)
  if not ok then error(failure, 0) end
end

--- The blocks that a change on this host belongs to.
---@param record procedure.HostRecord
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

--- prelude.lua calls it with the arguments of each change, before the gate sees them.
---@param change string
---@param handle any
---@param ... any
local function before_change(change, handle, ...)
  local step = native.step_path()
  if not step or step_kind.is_cleanup(step) or run.mode == "settle" or run.aborted then return end
  if run.resuming and not run.shard then check_resume() end
  local options_at = native.internal("ssh/default_user").OPTIONS_AT[change:match("^Host:(.*)") or ""]
  if not options_at or not connections[handle] or not logins.is_open(handle) or native.is_plan() then return end
  local options = select(options_at, ...)
  options = type(options) == "table" and options or {}
  if forbids_further_commands(change, options, (...)) then
    is_exempt[logins.name_of(handle)] = true
    return
  end
  local account = rawget(options, "as_user")
  local record = record_of(handle, type(account) == "string" and account or nil)
  record.password = rawget(options, "as_user_password")
  require_claim(record, blocks_around(record, step), function()
    -- If the login fails, the change gets that error, and does not try a second time.
    local seconds = rawget(options, "timeout")
    seconds = type(seconds) == "string" and native.parse_duration(seconds) or tonumber(seconds) or 0
    local is_reached = record_file.quietly(function()
      return select(2, waiting.bounded(seconds, native.hidden("ssh").log_in, handle))
    end) == true
    if is_reached then record.is_unavailable = nil end
    return is_reached
  end)
end

-- Blocks --------------------------------------------------------------------------------------------------------------

---@param handle any
---@param account string?
function host_records.note_account(handle, account) accounts[logins.name_of(handle)] = account or nil end

--- The record of a host before the script's first change there; nil: its login is unknown, or --limit protects it.
---@param host string
---@return procedure.HostRecord?
function host_records.of_host(host)
  local handle = record_file.quietly(function()
    local listed = native.chosen_inventory() and native.internal("inventory/selection").find(host)
    local is_remote = listed and not native.internal("inventory/connect_options").is_this_machine(listed)
    return logins.find(host) or is_remote and native.globals.require("ssh").connect(listed) or nil
  end)
  if native.internal("inventory/limit").refusal(handle) then return nil end
  return handle and record_of(handle, accounts[host] or connections[handle].as_user)
end

---@param host string?  nil: all
---@return procedure.HostRecord[]
function host_records.known(host) return host and (by_host[host] or {}) or all_records() end

--- Call it before the block is entered. Its `enter` usually changes a load balancer, and not the host itself.
---@param block procedure.Block
function host_records.enter(block)
  if open_blocks[block.path] or block:is_harmless() or run.mode == "settle" or run.aborted then return end
  if run.resuming and not run.shard then check_resume() end
  if native.is_plan() then return end
  local record = block.frame.item_host and host_records.of_host(block.frame.item_host)
  if record then require_claim(record, { host_records.block_name(block, record) }, function() return true end) end
  open_blocks[block.path] = { block = block, has_own_host = record ~= nil and not record.is_unavailable }
end

---@param block procedure.Block
function host_records.leave(block)
  local has_own_host = (open_blocks[block.path] or {}).has_own_host
  open_blocks[block.path] = nil
  for _, record in ipairs(host_records.known(has_own_host and block.frame.item_host or nil)) do
    local name = host_records.block_name(block, record)
    if text.find(record.blocks, name) then record:leave(name) end
  end
end

-- Ends ----------------------------------------------------------------------------------------------------------------

---@param record procedure.HostRecord
local function end_work(record)
  if record.is_claimed and not record.latch and not record.unused_claim then record:write "ended" end
end

--- Call it when the item of a host has ended without a failure. Its connection is still open then.
---@param host string
function host_records.end_item(host)
  if run.mode ~= "run" or native.is_plan() then return end
  for _, record in ipairs(by_host[host] or {}) do
    record.is_closed = nil
    end_work(record)
  end
  -- The script may have had nothing to do because a cancelled run had done the work, but not ended its block.
  local is_unread = not by_host[host] and not is_exempt[host] and not run.shard and logins.has_open_handle(host)
  local record = is_unread and host_records.of_host(host)
  if not record then return end
  record:read()
  record:release()
end

--- Saves a login for the last entry. A script that connects in each step would write an entry each time.
---@param handle any
local function before_close(handle)
  for _, record in ipairs(by_host[logins.name_of(handle)] or {}) do
    if record:has_handle(handle) and run.mode == "run" and record.is_claimed and not record.was_closed then
      end_work(record)
      record.is_closed, record.was_closed = record.state == "ended", true
    end
  end
end

--- Call it when the whole run has reached that state.
---@param state "ended"|"rolled back"
function host_records.finish(state)
  local has_remains = state == "rolled back" and next(by_key)
    and native.internal("history/run").read(native.run_folder()):remains()[1] ~= nil
  in_parallel(text.map(all_records(), function(record)
    record.is_closed, record.has_remains = nil, has_remains or nil
    return record.state and (record.state ~= state or record.is_outdated) and record
  end), function(record) record:write(state) end)
end

--- Call it when the process ends, unless it was interrupted.
function host_records.flush()
  in_parallel(text.map(all_records(), function(record)
    local lacks_entry = record.state and record.is_outdated
    return (record.unused_claim or record.is_closed or lacks_entry) and record
  end), function(record)
    if record.unused_claim then record:withdraw() else record:write(record.is_closed and "working" or nil) end
  end)
end

--- Call it when the journal is open.
---@param setup procedure.RecordSetup
function host_records.begin(setup)
  HostRecord.file_key = setup.key
  HostRecord.common = { format = 1, run = setup.run, procedure = setup.procedure, summary = setup.summary,
    user = setup.user, machine = setup.machine, process = native.sha256(native.random_bytes(16)):sub(1, 8) }
  foreign_runs.setup = setup
  if run.resuming then
    local Run = native.internal("history/run")
    local history = Run.read(native.run_folder(), 0)
    started = native.now() - (Run.millis(history.last_time) - Run.millis(history.start.t)) / 1000
    for _, record in ipairs(HostRecord.of_journal(history)) do add(record) end
  end
  run.before_each_change(before_change)
  logins.before_close = before_close
end

return host_records
