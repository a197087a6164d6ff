-- The coordinator's work for one shard: serves it in one pod after the other, until its run has ended.
--
-- Two processes of a shard must never live at once. The first one may have a change on its way whose intent the second
-- one would find without a trace on the host. So the pod is recorded before the shard begins in it, and the next
-- process starts only when that pod has no shard any more.
local native = ...

local notes = native.internal("journal/notes")
local pods = native.internal("fleet/pods")

local raw_pcall, raw_error = native.pcall, error
local hidden = native.hidden("k8s")

-- A Job tries again to create a pod after six minutes at most.
local PATIENCE = 7 * 60
local TELL_AFTER = 60
local BETWEEN_LOOKS = 0.25
-- Processes in a row that were lost without a new record.
local MOST_LOST = 5

local Shard = {}
Shard.__index = Shard

local shard = {}

--- `fleet`: the state in coordinator.lua.
function shard.new(fleet, number)
  return setmetatable({ fleet = fleet, number = number, name = "shard " .. number, done = {}, done_count = 0,
    last_word = native.now(), pod_fact = notes.shard_pod(number) }, Shard)
end

function Shard:see(text) if self.step then native.see_step(self.step, text) end end

--- Sends "stop" or "interrupt" to its process, if it has one.
function Shard:tell(word)
  if self.process then hidden.tell_shard(self.process, word) end
end

-- Polls until look() returns a value. Other shards may have the room of the cluster, so their time does not count. nil:
-- the fleet stops.
function Shard:await(code, look)
  local fleet, since, tell_at = self.fleet, native.now(), native.now() + TELL_AFTER
  while not fleet.is_stopping do
    local ok, found, seen = raw_pcall(look)
    if ok and found then return found end
    if not ok and not pods.may_pass(found) then raw_error(found, 0) end
    seen = ok and seen or found.message
    self:see(seen)
    if native.now() > tell_at then
      tell_at = math.huge
      native.warn(("%s has waited for %s: %s"):format(self.name, native.duration_text(TELL_AFTER), seen))
    end
    if fleet.serving > 0 then since = native.now() end
    if native.now() > since + PATIENCE then
      raw_error(native.new_error(code, "after " .. native.duration_text(PATIENCE) .. " " .. seen), 0)
    end
    native.sleep(BETWEEN_LOOKS)
  end
end

function Shard:note_pod(pod) self.pod_fact:record_value(pod or false, true) end

--- True if no process of the shard is left, also none of an earlier coordinator; else false, and what is seen.
function Shard:has_no_process()
  local record = self.pod_fact:read()
  if not (record and record.value) then return true end
  local has_ended, seen = self.fleet.pods:has_ended(self.fleet.id, record.value, self.last_word)
  if has_ended then self:note_pod(nil) end
  return has_ended, seen
end

-- Whole lines, so that those of different shards do not mix.
local function lines_to(take)
  local rest = ""
  return function(text)
    rest = text and rest .. text or rest:gsub("[^\n]$", "%0\n")
    local whole = rest:match("^.*\n") or ""
    rest = rest:sub(#whole + 1)
    for line in whole:gmatch("([^\n]*)\n") do take(line) end
  end
end

function Shard:see_hosts() self:see(("%d of %d hosts done"):format(self.done_count, #self.fleet.hosts[self.number])) end

function Shard:take_host(host)
  if host.state == "failed" then return self.fleet.host_failed(host) end
  if not self.done[host.name] then self.done[host.name], self.done_count = true, self.done_count + 1 end
  self:see_hosts()
end

-- Returns the result of pcall, and what the shard has said of an error that is not in its journal.
function Shard:run_process(pod, assignment)
  local complaint = {}
  local streams = { out = lines_to(function(line) native.write_text(line .. "\n") end), err = lines_to(function(line)
    -- The coordinator has said that itself.
    if line == "" or line:find("^opshost: interrupted;") then return end
    if #complaint > 0 or line:find("^opshost: ") then return table.insert(complaint, line) end
    native.warn(self.name .. ": " .. line:gsub("^%d%d:%d%d:%d%d %l+:? ", ""))
  end) }
  self.process = hidden.shard(assignment)
  self.fleet.serving = self.fleet.serving + 1
  -- After Ctrl-C the shard still needs its journal, for its last outcomes and its clean-ups.
  native.shield()
  local ok, how = raw_pcall(self.fleet.pods.serve, self.fleet.pods, pod, self.process, function(what, text)
    if what == "begun" then
      self.fleet.pods.has_served = true
      self:note_pod(pod)
      self:see_hosts()
    elseif what == "host" then
      self:take_host(native.parse_json(text))
    else
      streams[what](text)
    end
  end)
  self.process, self.last_word, self.fleet.serving = nil, native.now(), self.fleet.serving - 1
  local is_noted, failure = raw_pcall(function()
    streams.out(nil)
    streams.err(nil)
    if ok then self:note_pod(nil) end
  end)
  native.unshield()
  if not is_noted then raw_error(failure, 0) end
  return ok, how, table.concat(complaint, "\n")
end

local function error_before_journal(how, complaint)
  local message, code = complaint:match("^opshost: (.-) %[([%w_]+%.[%w_.]+)%]")
  if message then return { code = code, message = message } end
  return { code = "fleet.pod", message = "it ended with exit code " .. how .. " and no result"
    .. (complaint == "" and "" or ": " .. complaint) }
end

--- Serves the shard until `mode_of(state)` has nothing more for it. Returns "finished" or "stopped", or "failed" and
--- { code, message, detail }.
function Shard:serve(mode_of)
  local fleet, lost, first_records = self.fleet, 0, nil
  while true do
    local is_free = self:await("fleet.in_doubt", function() return self:has_no_process() end)
    local before = native.shard_state(self.number)
    local mode = mode_of(before)
    if not mode then return "finished" end
    local pod = is_free and self:await("fleet.no_pod", function() return fleet.pods:find(fleet.id, self.number) end)
    if not pod or fleet.is_stopping then return "stopped" end
    first_records = first_records or before.records
    local ok, how, complaint = self:run_process(pod,
      fleet.assignment(self.number, before, mode, before.records == first_records))
    if not ok and not pods.may_pass(how) then raw_error(how, 0) end
    local after = native.shard_state(self.number)
    local has_result = (after.result_at or 0) > before.records
    local code = has_result and after.error and after.error.code
    if has_result and not code then return "finished" end
    if fleet.is_stopping and (code == "fleet.stopped" or code == "interrupted") then return "stopped" end
    if has_result and code ~= "fleet.stopped" then return "failed", after.error end
    if not has_result and ok and tonumber(how) then return "failed", error_before_journal(how, complaint) end
    local why = has_result and "the pod is being deleted" or ok and "opshost was killed there by " .. how or how.message
    lost = after.records > before.records and 1 or lost + 1
    if lost >= MOST_LOST then
      return "failed", { code = "fleet.lost",
        message = ("it was cut off %d times without progress, last in the pod %s: %s"):format(lost, pod.name, why) }
    end
    if not fleet.is_stopping then
      native.warn(("%s was cut off in the pod %s, and is resumed: %s"):format(self.name, pod.name, why))
      native.sleep(lost)
    end
  end
end

return shard
