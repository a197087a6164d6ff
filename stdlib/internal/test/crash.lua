-- Crash tests. A killed process leaves a prefix of its journal. So the test runs once undisturbed, and its calls are
-- logged. For each point it runs again: there the site gets the logged calls up to the point and that prefix, and only
-- the resume or the rollback is a process.
local native = ...

local codec = native.internal("test/seam/codec")
local disk = native.internal("test/disk")
local process = native.internal("test/site/process")
local replies = native.internal("test/site/replies")
local Site = native.internal("test/site/site")
local stubs = native.internal("test/site/stubs")
local values = native.internal("test/values")

---@class test.Point
---@field number integer
---@field records integer of the journal
---@field calls integer that have reached the site
---@field text string

---@class test.Baseline
---@field site test.Site
---@field position integer of the last run in the site's history
---@field files table<string, string> of all runs, after that one
---@field journal string its name in `files`
---@field lines string[]

local MOST_SHOWN = 3
local KILLED = 137

---@param site test.Site
---@param words string[]
---@param decides_doubts boolean
---@return table
local function perform_undisturbed(site, words, decides_doubts)
  local last = site.history[#site.history]
  local has_nothing_to_resume = words[1] == "resume" and words[2] ~= "--rollback" and last and last.exit_code == 0
  if has_nothing_to_resume then
    return { exit_code = 0, value = last.value, output = "", calls = {}, resumes = true }
  end
  local outcome = process.run(site, words, decides_doubts)
  outcome.files, outcome.resumes = words[1] == "run" and disk.read_tree(site.scratch .. "/state/runs"),
    words[1] == "resume"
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
---@return test.Point[]
local function points_of(baseline)
  local calls, outcomes, points = baseline.site.history[baseline.position].calls, {}, {}
  for number, line in ipairs(baseline.lines) do
    local record = codec.read(line)
    if record.k == "outcome" then outcomes[tostring(record.id)] = number end
  end
  for i, call in ipairs(calls) do
    local add = function(when, records, count)
      points[#points + 1] = { number = #points + 1, records = records, calls = count,
        text = ("%s %s (%s)"):format(when, stubs.text_of(call), replies.place_of(call)) }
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
  if #points == 0 then error("the run makes no change in a step, so it has no crash point", 0) end
  return points
end

---@param baseline test.Baseline
---@param point test.Point
---@return function
local function perform_until(baseline, point)
  return function(site, words, decides_doubts)
    local position = #site.history + 1
    if position > baseline.position then return process.run(site, words, decides_doubts) end
    local outcome, crashes = baseline.site.history[position], position == baseline.position
    for i = 1, crashes and point.calls or #outcome.calls do process.feed(site, outcome.calls[i]) end
    if not crashes then return outcome end
    for name, content in pairs(baseline.files) do
      native.create_file(site.scratch .. "/state/runs/" .. name,
        name == baseline.journal and table.concat(baseline.lines, "", 1, point.records) or content)
    end
    return { crashed = true, exit_code = KILLED, output = "" }
  end
end

--- How often each unrepeatable change was applied. Raises if that is more than once and more than `allowed`.
---@param site test.Site
---@param allowed table<string, integer>?
---@return table<string, integer>
local function count_unrepeatable(site, allowed)
  local counts = {}
  for _, change in ipairs(site.changes) do
    local call = change.call
    if change.applied and call.repeatable == false then
      -- Not by its arguments: an edit that appends writes another text the second time.
      local key = call.part .. "\n" .. call.on .. "\n" .. call.call .. "\n" .. call.at:match("[^/]*$")
      counts[key] = (counts[key] or 0) + 1
      if allowed and counts[key] > (allowed[key] or 1) then
        error(("%s: this change is not repeatable, and was applied twice: %s"):format(replies.place_of(call),
          stubs.text_of(call)), 0)
      end
    end
  end
  return counts
end

--- Returns the failures as text.
---@param test test.Case
---@param attempt fun(site: test.Site, check: function?): string? runs the test's function
---@return string?
return function(test, attempt)
  local site, baseline, points = Site.new(test), nil, {}
  site.perform = perform_undisturbed
  local failure = attempt(site, function()
    baseline = baseline_of(site)
    points = points_of(baseline)
  end)
  if failure then return "without a crash: " .. failure end
  local only, allowed, failures = test.options.point, count_unrepeatable(site), {}
  if only and not points[only] then return ("there is no point %d; this test has %d"):format(only, #points) end
  test.has_baseline, test.details = not only, only and {} or test.details
  require("ops").each(only and { points[only] } or points, { parallel = native.processors() }, function(point)
    local crashed = Site.new(test)
    crashed.perform = perform_until(assert(baseline), point)
    local text = attempt(crashed, function() count_unrepeatable(crashed, allowed) end)
    failures[point.number] = text
      and ("--point %d, %s:\n  %s"):format(point.number, point.text, text:gsub("\n", "\n  "))
  end)
  local numbers, texts = values.sorted_keys(failures), {}
  table.insert(test.notes, 1, only and ("point %d of %d"):format(only, #points)
    or ("%s%d points"):format(numbers[1] and #numbers .. " of " or "", #points))
  for i = 1, test.options.verbose and #numbers or math.min(#numbers, MOST_SHOWN) do texts[i] = failures[numbers[i]] end
  if #numbers > #texts then table.insert(texts, "Also at the points " .. table.concat(numbers, ", ", #texts + 1)) end
  return texts[1] and table.concat(texts, "\n")
end
