-- Selects runs for `opshost runs`: by procedure, host, state and time.
local native = ...

local text = native.internal("front/text")

local filter = {}

--- The beginning of a record's time, which compares as text.
---@param option string
---@param given string  "2h" ago, "2026-03-01", "2026-03-01 05:00"
---@return string
function filter.time(option, given)
  local function utc(seconds) return tostring(os.date("!%Y-%m-%dT%H:%M:%S", math.floor(seconds))) end
  local ago = native.parse_duration(given)
  if ago then return utc(os.time() - ago) end
  local time = given:gsub("Z$", ""):gsub(" ", "T")
  local rest = ({ [10] = "T00:00:00", [16] = ":00", [19] = "" })[#time]
  local seconds = rest and native.parse_timestamp(time .. rest .. "Z")
  if not seconds or utc(seconds) ~= time .. rest then
    text.fail("usage.option",
      '%s takes an age (2h, 7d) or a time in UTC (2026-03-01, "2026-03-01 05:00"), got "%s"', option, given)
  end
  return time
end

--- The hosts that the run locked or changed, and as "@web" their groups in the inventory that it recorded.
---@param run history.Summary
---@return string[]
local function hosts_and_groups(run)
  local names, is_used = native.run_hosts(run.folder), {}
  for _, name in ipairs(names) do is_used[name] = true end
  local ok, hosts = native.pcall(native.stored_value, run.folder.path, run.start.hosts or {})
  if not ok and native.is_stop(hosts) then error(hosts, 0) end
  for _, host in ipairs(ok and hosts or {}) do
    for _, group in ipairs(is_used[host.name] and host.groups or {}) do names[#names + 1] = "@" .. group end
  end
  return names
end

--- option -> the names by which it finds a run
---@type table<string, fun(run: history.Summary): string[]>
local NAMES = {
  procedure = function(run) return { run.start.procedure, run.start.procedure:match("(([^/]*)%.lua)$") } end,
  -- Parameters name only some of the hosts, so this option reads the whole journal.
  host = hosts_and_groups,
  state = function(run) return { run.state, run.state:match("^%S*"), run.unfinished and "unfinished" or nil } end,
}

---@param options table  of the command
---@return fun(run: history.Summary): boolean matches
---@return fun(): string explain  why nothing has matched
---@return history.Query  finds all runs that can match
function filter.new(options)
  local since = options.since and filter.time("--since", options.since) or ""
  local before = options.before and filter.time("--before", options.before)
  local wanted = text.map({ "procedure", "host", "state" }, function(noun)
    return options[noun] and { noun = noun, glob = options[noun], seen = {} }
  end)
  local function matches(run)
    local all = run.start.t >= since and (not before or run.start.t < before)
    for _, one in ipairs(wanted) do
      local any = false
      for _, name in ipairs(NAMES[one.noun](run)) do
        one.seen[name], any = true, any or native.matches_glob(one.glob, name)
      end
      one.was_found, all = one.was_found or any, all and any
    end
    return all
  end
  local function explain()
    return "no runs match" .. table.concat(text.map(wanted, function(one)
      return not one.was_found
        and ('; none has the %s "%s"%s'):format(one.noun, one.glob, native.nearest(one.glob, text.keys(one.seen)))
    end))
  end
  -- `explain` has to see all runs, to say which names exist.
  local is_unfinished = #wanted == 1 and options.state == "unfinished"
  return matches, explain, { with = is_unfinished and { "unfinished", "no_result" } or nil,
    active_after = not wanted[1] and since or nil }
end

return filter
