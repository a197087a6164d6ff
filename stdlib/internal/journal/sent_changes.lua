-- The servers that recent runs have changed, for ops.procedure.sent_changes.
local native = ...

local footprint = native.internal("journal/footprint")
local index = native.internal("journal/index")
local places = native.internal("journal/same_place")

local MOST_RUNS = 1000

---@param age number  in seconds
---@return table[]  SentChange of ops.procedure
return function(age)
  local since, found = tostring(os.date("!%Y-%m-%dT%H:%M:%S", math.max(math.floor(os.time() - age), 0))), {}
  for _, folder in ipairs(index.changing_runs_since(since, MOST_RUNS)) do
    local run, problem = footprint.try_read(folder, since)
    if problem then native.warn(problem) end
    for _, change in ipairs(run and run.changes or {}) do
      local subject = change.subject or ""
      local place = places.of(subject, change)
      local server = place.kind ~= "cluster" and place.servers[1] and place.servers[1].name or nil
      found[#found + 1] = { run = folder.id, procedure = run.start.procedure, state = run.summary.state,
        by = run.start.who_text or "unknown", time = native.parse_timestamp(change.time),
        is_local = server == places.THIS_MACHINE, address = server ~= places.THIS_MACHINE and server or nil,
        host = change.host, cluster = subject:gsub(" > .*", ""):match("^cluster (.*)") }
    end
  end
  return found
end
