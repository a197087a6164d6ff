-- How a round of a fleet has ended, from its shards: the error, the results, the clean-ups that are owed.
local native = ...

local ending = {}

local MOST_NAMED = 20

local function count_of(number, noun) return number .. " " .. noun .. (number == 1 and "" or "s") end

--- Records a clean-up of the coordinator for each shard that owes one, so that the run does, too.
function ending.note_owed(fleet)
  for number = 1, #fleet.hosts do
    local path = native.fleet_terms().own_steps .. "the clean-ups of shard " .. number
    local known, owes = native.cleanup_state(path), native.shard_state(number).owes
    if owes ~= (known == "registered") then
      native.record("cleanup", { path = path, group = path, state = owes and "registered" or "ran" }, true)
    end
  end
end

--- { name, error } for each failed host, and for each shard whose error is not that of its hosts.
local function failures_of(fleet)
  local failures, stopped = { unpack(fleet.failed_hosts, 1, math.min(#fleet.failed_hosts, 1000)) }, 0
  local has_failed = false
  for number = 1, #fleet.hosts do
    local shard = fleet.shards[number] or {}
    if shard.outcome == "stopped" then stopped = stopped + 1 end
    has_failed = has_failed or shard.error ~= nil
    local is_named = false
    for _, host in ipairs(shard.error and shard.error.code == "group.failed" and fleet.hosts[number] or {}) do
      is_named = is_named or fleet.failed_hosts[host] ~= nil
    end
    if shard.error and not is_named then table.insert(failures, { name = shard.name, error = shard.error }) end
  end
  return failures, stopped, has_failed
end

local function lines_of(failures)
  local lines, line_of = {}, {}
  for _, failure in ipairs(failures) do
    local message = (failure.error.message or "the error is too long to be kept"):gsub("\n", "\n    ")
    if not line_of[message] then
      line_of[message] = { message = message }
      table.insert(lines, line_of[message])
    end
    table.insert(line_of[message], failure.name)
  end
  local texts = {}
  for i = 1, math.min(#lines, MOST_NAMED) do
    local names = lines[i]
    texts[i] = "\n  " .. table.concat(names, ", ", 1, math.min(#names, MOST_NAMED))
      .. (#names > MOST_NAMED and " and " .. #names - MOST_NAMED .. " more" or "") .. ": " .. names.message
  end
  return table.concat(texts) .. (#lines > MOST_NAMED and "\n  and " .. #lines - MOST_NAMED .. " more" or "")
end

--- If all have the same code, it decides the exit code and the advice.
local function common_cause(failures)
  local first = failures[1] and failures[1].error
  for _, failure in ipairs(failures) do
    if failure.error.code ~= first.code then return nil end
  end
  return first and first.code and native.internal("journal/stored_error").restore {
    code = first.code, message = first.message:match("[^\n]*"), detail = first.detail }
end

local LACKS_SUPPLIES = { ["ssh.auth"] = true, ["ssh.key"] = true, ["secret.not_found"] = true,
  ["local.not_found"] = true }

--- Raises unless each shard of the round has finished.
function ending.check(fleet)
  local failures, stopped, has_failed = failures_of(fleet)
  if not has_failed and stopped == 0 and not fleet.is_over_limit then return end
  local hosts, cause = #fleet.failed_hosts, common_cause(failures)
  local text = hosts == 0 and "the fleet has not finished" or count_of(hosts, "host") .. " failed"
    .. (fleet.is_over_limit and ", and --max-fail is " .. fleet.options.max_fail or "")
  if stopped > 0 then text = ("%s; %d of %d shards stopped early"):format(text, stopped, #fleet.hosts) end
  text = text .. ":" .. lines_of(failures)
  if cause and LACKS_SUPPLIES[cause.code] then
    text = text .. "\nA pod has no agent, and only the keys, files and secrets that the inventory or --with names"
  end
  local errors = native.internal("front/text").map(failures, function(failure) return failure.error end)
  local hints = native.internal("operator/messages").joined_hints(errors)
  error(native.new_error("group.failed", text,
    { cause = cause, maybe_applied = false, detail = hints and { internal = { hints = hints } } }), 0)
end

--- When all shards are "done" or "rolled_back": the list of their results, nil if none has one; and one error for all
--- that they have found or overlooked, or nil.
function ending.results(fleet, last_state)
  local results, found = {}, {}
  for number = 1, #fleet.hosts do
    local state = native.shard_result(number, last_state)
    results[#results + 1] = state.value
    if state.is_masked then
      native.warn(("the result of shard %d has *** in place of a secret, because it comes from the journal")
        :format(number))
    end
    if state.error then table.insert(found, { name = "shard " .. number, error = state.error }) end
  end
  local cause = common_cause(found)
  return results[1] ~= nil and results or nil, found[1] and native.new_error(cause and cause.code or "procedure.found",
    ("the fleet is %s, with problems:"):format((last_state:gsub("_", " "))) .. lines_of(found))
end

return ending
