-- Crash tests. A killed process leaves a prefix of its journal. So the test runs once undisturbed, and its calls are
-- logged. For each point it runs again: there the site gets the logged calls up to the point and that prefix, and only
-- the resume or the rollback is a process.
local native = ...

local codec = native.internal("test/seam/codec")
local disk = native.internal("test/disk")
local points = native.internal("test/points")
local process = native.internal("test/site/process")
local Site = native.internal("test/site/site")
local step_kind = native.internal("step_kind")
local values = native.internal("test/values")

---@class test.CrashPoint: test.Point
---@field records integer of the journal
---@field unsent test.Call? the change of which the journal has the intent, and the site nothing
---@field calls integer that have reached the site

---@class test.Baseline
---@field site test.Site
---@field position integer of the last run in the site's history
---@field files table<string, string> of all runs, after that one
---@field journal string its name in `files`
---@field lines string[]

local KILLED = 137

---@param site test.Site
---@param words string[]
---@param decides_doubts boolean
---@return table
local function perform_undisturbed(site, words, decides_doubts)
  local last = site.history[#site.history]
  local has_nothing_to_resume = words[1] == "resume" and words[2] ~= "--rollback" and last and last.exit_code == 0
  if has_nothing_to_resume then return points.nothing_to_do(last) end
  local outcome = process.run(site, words, decides_doubts)
  outcome.files = words[1] == "run" and disk.read_tree(site.scratch .. "/state/runs")
  return outcome
end

---@param site test.Site
---@return test.Baseline
local function baseline_of(site)
  for position = #site.history - 1, 1, -1 do
    local files = site.history[position].files
    if files and site.history[position + 1].resumes then
      local baseline = { site = site, position = position, files = files, lines = {} }
      for _, name in ipairs(values.sorted_keys(files)) do
        if name:find("^[^/]+/journal%.jsonl$") then baseline.journal = name end
      end
      for line in (files[baseline.journal] or ""):gmatch("[^\n]+\n") do table.insert(baseline.lines, line) end
      return baseline
    end
  end
  error("a crash test must call site:run, and then site:resume or site:rollback", 0)
end

---@param baseline test.Baseline
---@return test.CrashPoint[]
local function points_of(baseline)
  local calls, outcomes, list = baseline.site.history[baseline.position].calls, {}, {}
  for number, line in ipairs(baseline.lines) do
    local record = codec.read(line)
    if record.k == "outcome" then outcomes[tostring(record.id)] = number end
  end
  for i, call in ipairs(calls) do
    local add = function(when, records, count)
      list[#list + 1] = { records = records, calls = count, text = points.text(when, call),
        unsent = when == "before" and call or nil }
    end
    local outcome, last = call.key and outcomes[call.key:match("%d+$")], i
    if outcome then
      -- Other fibers may have gone on until the outcome was written.
      while calls[last + 1] and calls[last + 1].journal < outcome do last = last + 1 end
      add("before", call.journal, i - 1)
      add("before the reply to", call.journal, i)
      add("after", outcome, last)
    end
  end
  if #list == 0 then error("the run makes no change in a step, so it has no crash point", 0) end
  return list
end

--- The blocks that are in effect at the point, and the calls of their `leave`, inner blocks first.
---@param baseline test.Baseline
---@param point test.CrashPoint
---@return string[] paths
---@return test.Call[] calls
local function open_blocks(baseline, point)
  local calls, is_open, paths, leaving = baseline.site.history[baseline.position].calls, {}, {}, {}
  for i, call in ipairs(calls) do
    local entered, left = step_kind.block_of(call.part, "enter"), step_kind.block_of(call.part, "leave")
    if call.change and entered then is_open[entered] = i <= point.calls end
    if call.change and left and i <= point.calls then is_open[left] = false end
  end
  for _, call in ipairs(calls) do
    local left = call.change and step_kind.block_of(call.part, "leave")
    if left and is_open[left] then
      paths[#paths + 1], leaving[#leaving + 1] = paths[#paths] ~= left and left or nil, call
    end
  end
  return paths, leaving
end

--- Sends the changes of `leave` as an operator would: the site gets them, and neither the journal nor the test's list.
---@param baseline test.Baseline
---@param point test.CrashPoint
---@return fun(site: test.Site): string[]
local function end_blocks_at(baseline, point)
  return function(site)
    local paths, calls = open_blocks(baseline, point)
    local count = #site.changes
    for _, call in ipairs(site.is_repaired and {} or calls) do
      process.feed(site, setmetatable({ now = site.now, key = false }, { __index = call }))
    end
    for i = #site.changes, count + 1, -1 do site.changes[i] = nil end
    return site.is_repaired and {} or paths
  end
end

---@param baseline test.Baseline
---@param point test.CrashPoint
---@return function
local function perform_until(baseline, point)
  return function(site, words, decides_doubts)
    local position = #site.history + 1
    if position > baseline.position then return process.run(site, words, decides_doubts) end
    local outcome, crashes = baseline.site.history[position], position == baseline.position
    for i = 1, crashes and point.calls or #outcome.calls do process.feed(site, outcome.calls[i]) end
    if not crashes then return outcome end
    site.unsent = point.unsent and { call = point.unsent, after = #site.changes }
    for name, content in pairs(baseline.files) do
      native.create_file(site.scratch .. "/state/runs/" .. name,
        name == baseline.journal and table.concat(baseline.lines, "", 1, point.records) or content)
    end
    return { is_disturbed = true, exit_code = KILLED, output = "" }
  end
end

--- Returns the failures as text.
---@param test test.Case
---@param attempt test.Attempt
---@return string?
return function(test, attempt)
  local site, baseline, list = Site.new(test), nil, {}
  local wants_blocks = false
  site.perform = perform_undisturbed
  site.end_blocks = function()
    wants_blocks = true
    return {}
  end
  local failure = attempt(site, function()
    baseline = baseline_of(site)
    list = points_of(baseline)
    for _, point in ipairs(list) do wants_blocks = wants_blocks and not open_blocks(baseline, point)[1] end
    if wants_blocks then error("`by_hand` would never be called: the run enters and leaves no block", 0) end
  end)
  if failure then return "without a crash: " .. failure end
  return points.run(site, list, attempt, function(point)
    local crashed = Site.new(test)
    crashed.perform = perform_until(assert(baseline), point)
    crashed.end_blocks = end_blocks_at(assert(baseline), point)
    return crashed
  end)
end
