-- Failure tests. Unlike after a crash, the run continues after a fault: it retries, runs its clean-ups and records its
-- end. So each point runs all commands of the test as processes.
local native = ...

local Fault = native.internal("test/site/fault")
local points = native.internal("test/points")
local process = native.internal("test/site/process")
local Servers = native.internal("test/site/servers")
local Site = native.internal("test/site/site")

---@class test.FailurePoint: test.Point
---@field kind test.FaultKind
---@field position integer of the run in the site's history
---@field change string see Fault.identity
---@field occurrence integer among the changes with that identity

local SCRIPT_ERROR, CLEANUP_PENDING = 1, 6
local FAULTS = { "error", "lost_reply", "unreachable", "pause" }
local TEXTS = { error = "an error from", lost_reply = "a lost reply to", unreachable = "an unreachable host at",
  pause = "a pause during" }

--- One function serves all points, so it also resumes a run that has survived its fault.
---@param site test.Site
---@param words string[]
---@param decides_doubts boolean
---@return table
local function perform(site, words, decides_doubts)
  local run, last = words[#words], nil
  for _, outcome in ipairs(site.resumes and site.history or {}) do
    if outcome.state and outcome.command ~= "plan" and (run == "last" or run == outcome.run) then last = outcome end
  end
  if last and (last.state == "rolled_back" or last.state == "done" and words[2] ~= "--rollback") then
    if last.exit_code ~= CLEANUP_PENDING then return points.nothing_to_do(last) end
    words = { "cleanup", last.run }
  end
  local outcome = process.run(site, words, decides_doubts)
  if site.fault and site.fault:is_due(site) then
    if not site.fault.call then
      error("the run has not reached this change again; keep all state inside the test's function", 0)
    end
    -- A fault may end the run, but must not lead to a mistake in the script's own error handling.
    outcome.is_disturbed = outcome.exit_code ~= SCRIPT_ERROR
  end
  return outcome
end

---@param test test.Case
---@param point test.FailurePoint?
---@return test.Site
local function new_site(test, point)
  local site = Site.new(test)
  site.perform, site.servers, site.fault = perform, Servers.new(), point and Fault.new(point)
  return site
end

--- The position of the run that the test resumes or rolls back last; else that of its last run.
---@param history table[]
---@return integer
local function disturbed_run(history)
  local latest, continued, by_id = nil, nil, {}
  for position, outcome in ipairs(history) do
    if outcome.command == "run" then latest, by_id[outcome.run or ""] = position, position end
    if outcome.resumes then continued = by_id[outcome.run] or latest end
  end
  return continued or latest or error("a failure test must call site:run", 0)
end

---@param site test.Site
---@return test.FailurePoint[]
local function points_of(site)
  local position, list, counts = disturbed_run(site.history), {}, {}
  for _, call in ipairs(site.history[position].calls) do
    local change = Fault.identity(call)
    if change then
      counts[change] = (counts[change] or 0) + 1
      for _, kind in ipairs(site.test.faults or FAULTS) do
        if kind ~= "unreachable" or site.servers:of(call) then
          list[#list + 1] = { kind = kind, position = position, change = change, occurrence = counts[change],
            text = points.text(TEXTS[kind], call) }
        end
      end
    end
  end
  if #list == 0 then error("the run makes no change at which these faults can be injected", 0) end
  return list
end

--- Returns the failures as text.
---@param test test.Case
---@param attempt test.Attempt
---@return string?
return function(test, attempt)
  for _, kind in ipairs(test.faults or {}) do
    if not TEXTS[kind] then return ("there is no fault %q; use %s"):format(kind, table.concat(FAULTS, ", ")) end
  end
  local site, list = new_site(test), {}
  local failure = attempt(site, function() list = points_of(site) end)
  if failure then return "without a fault: " .. failure end
  return points.run(site, list, attempt, function(point) return new_site(test, point) end)
end
