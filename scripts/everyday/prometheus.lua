-- Watch a Prometheus query after a change, such as the error rate of a canary.
local data, http, library, ops = require "data", require "http", require "ops.library", require "ops"
local param, promql = require("ops.procedure").param, require "everyday.lib.promql"
local warn_operator = require "everyday.lib.warn_operator"

--- Prometheus returns the last sample of a series for 5 minutes by default.
local LOOKBACK = 600

---@alias everyday.Series { name: string, text: string, value: number? }

local encoded = require("ops.text").url_encode

---@param labels table<string, string>
---@return string
local function name_of(labels)
  local parts = {}
  for label, value in pairs(labels) do
    if label ~= "__name__" then parts[#parts + 1] = label .. "=" .. data.to_json(value) end
  end
  table.sort(parts)
  return (labels.__name__ or "") .. "{" .. table.concat(parts, ", ") .. "}"
end

---@param url string
---@param request table?
---@param query string
---@return everyday.Series[]?  `value` is nil for NaN
---@return string?  why the query has failed
local function evaluate(url, request, query)
  local options = { timeout = "30s" }
  for name, value in pairs(request or {}) do options[name] = value end
  options.accept = "any"
  local address = url:gsub("/+$", "") .. "/api/v1/query?query=" .. encoded(query)
  local response, failure = ops.try(function() return http.get(address, options) end, { "http.*" })
  if not response then return nil, "Prometheus does not answer: " .. failure.message end
  local answer = ops.try(function() return data.from_json(response.body) end, { "data.*" })
  if type(answer) ~= "table" or answer.status ~= "success" and type(answer.error) ~= "string" then
    return nil, ("%s is not the API of Prometheus, or needs a login (HTTP status %d)"):format(url, response.status)
  end
  if answer.status ~= "success" then return nil, "the query has failed: " .. answer.error end
  for _, warning in ipairs(type(answer.warnings) == "table" and answer.warnings or {}) do
    if not warning:find("^PromQL ") then return nil, "the result may be incomplete: " .. warning end
  end
  local kind, series = answer.data.resultType, {}
  if kind ~= "vector" and kind ~= "scalar" then return nil, "the result is a " .. kind .. ", not an instant vector" end
  for i, one in ipairs(kind == "scalar" and { { metric = {}, value = answer.data.result } } or answer.data.result) do
    local text = one.value and one.value[2] or "a histogram"
    series[i] = { name = name_of(one.metric), text = text, value = text ~= "NaN" and tonumber(text) or nil }
  end
  return series
end

---@param series everyday.Series[]
---@param min number?
---@param max number?
---@return string?  the offending series with their values
local function violation(series, min, max)
  local found = {}
  for _, one in ipairs(series) do
    local reason = not one.value and "not a number (0 / 0 without traffic?)"
      or max and one.value > max and "above the maximum " .. max
      or min and one.value < min and "below the minimum " .. min
    if reason then found[#found + 1] = ("%s is %s, %s"):format(one.name, one.text, reason) end
  end
  if not series[1] then return "the query returns no data" end
  return found[1] and table.concat(found, "; ", 1, math.min(#found, 3))
    .. (#found > 3 and ("; and %d more series"):format(#found - 3) or "")
end

--- The condition of the wait. Its state is not in the journal, so a resume begins again.
---@param ask fun(query: string): everyday.Series[]  raises if the query fails
---@param fail fun(problem: string)
---@param query string
---@param options table
---@return fun(): boolean, string
local function watcher(ask, fail, query, options)
  local reads, names = promql.reads(query), {}
  local changed_at, fresh_since, held_since, counter
  local requests = 0
  return function()
    changed_at = changed_at or ask("time()")[1].text
    for _, selector in ipairs(fresh_since and {} or reads.selectors) do
      if ask(("count(timestamp(%s) <= %s)"):format(selector, changed_at))[1] then
        return false, "waiting for new samples of " .. selector
      end
    end
    fresh_since = fresh_since or ops.now()
    if ops.now() - fresh_since < reads.window then return false, "the query's range still has older samples" end
    held_since = held_since or ops.now()
    local held, series, missing = ops.now() - held_since, ask(query), names
    local problem = violation(series, options.min, options.max)
    names = {}
    for _, one in ipairs(series) do names[one.name], missing[one.name] = true, nil end
    if problem or next(missing) then fail(problem or next(missing) .. " has no data any more") end
    if options.requests then
      local before = counter
      counter = options.requests()
      -- A lower value means that the counter has restarted.
      if before then requests = requests + (counter < before and counter or counter - before) end
      if held >= options.duration and requests < options.min_requests then
        fail(("only %d requests have arrived, and %d are needed to judge; send traffic, or watch for longer")
          :format(requests, options.min_requests))
      end
    end
    return held >= options.duration, ("has held for %s; %s is %s")
      :format(ops.duration_text(math.floor(held)), series[1].name, series[1].text)
  end
end

local prometheus = {}

prometheus.watched = library.fn {
  name = "prometheus.watched", arguments = { "ctx", "url", "name", "options", "body" },
  doc = [[
Try a query, run the body, and then require that each series of the query stays within `min` and `max` for `duration`.
`uses` needs `http = "observe"`. Put the run's first change into the body, so that a wrong query changes nothing.

- The first value outside the limits fails the run. So do no data, NaN, a series that disappears, a failed query and a
  server that does not answer. Before the body, a value outside the limits is accepted: the body may be the repair.
- Samples from before the end of the body do not count. The watch begins when each series has a new sample, and the
  query's longest range has passed: `rate(errors[1m])` adds one minute. A selector with `offset` or `@` is exempt. A
  recording rule adds the range at the end of its name, as in `job:errors:rate5m`; for another one, add its range to
  `duration`.
- A resume watches for the whole time again, unless the watch had passed. A run whose body changes nothing watches too.
- For an error rate, count the good requests: `1 - sum(rate(good[1m])) / sum(rate(all[1m]))`. With `or vector(0)`, a
  misspelt label would look like no errors. Health checks alone also look good, so give `requests`.]],
  options = {
    query = param.string { doc = "PromQL, without the comparison" },
    variables = { type = "table<string, string>", optional = true,
      doc = "texts for $NAME in the query's strings; they are escaped, also for a regular expression" },
    min = param.number { optional = true, doc = "the lowest good value" },
    max = param.number { optional = true, doc = "the highest good value" },
    duration = param.duration { default = "5m", doc = "how long the query must hold" },
    every = param.duration { default = "5s", doc = "the pause between two queries" },
    requests = { type = "function", optional = true, doc = "returns a counter of real requests: see haproxy.requests" },
    min_requests = param.integer { default = 1, doc = "how much that counter must grow during `duration`" },
    data_before = param.boolean { default = true, doc = "false: the query may have no data or NaN before the body" },
    request = { type = "any", optional = true, doc = "options of http.get, such as `token`, `ca_file` or `via`" },
  },
  example = [[
prometheus.watched(ctx, "http://prometheus:9090", "few errors", {
  query = 'sum(rate(errors_total{host="$host"}[1m]))', variables = { host = "web1" }, max = 0.1, duration = "10m",
}, function()
  on:link("/srv/shop/current", "/srv/shop/releases/2.0")
end)]],
  run = function(ctx, url, name, options, body)
    if type(url) ~= "string" or type(name) ~= "string" or type(body) ~= "function" then
      error("prometheus.watched: the arguments are ctx, a URL, a name, the options and a function", 0)
    end
    local query = promql.expand(options.query, options.variables or {})
    local reads, shown = promql.reads(query), query:gsub("%s*\n%s*", " ")
    if reads.filters or not (options.min or options.max) then
      error("prometheus.watched: give the limit as `min` or `max`. A comparison in the query would drop the series"
        .. " that fail it", 0)
    end
    ctx:fact(name .. " (query)", function()
      local series, problem = evaluate(url, options.request, query)
      problem = problem or series and options.data_before and violation(series)
      if problem then
        ctx:refuse(('"%s" cannot be watched: %s. Check the server and the query%s: %s'):format(name, problem,
          series and ", or give `data_before = false` if the data comes with the change" or "", shown))
      end
      return query
    end)
    local label = query:match('([%w_]+)%s*=~?%s*"5[^"]*".*or%s+vector%(0%)')
    if label then
      warn_operator(ctx, ('"%s" sees no errors if the metric lacks the label `%s`, because of `or vector(0)`. Count the'
        .. " good requests instead"):format(name, label))
    end
    body()

    local poll
    local function fail(problem)
      poll = nil  -- a retry at the prompt begins again, too
      ctx:fail(('"%s" does not hold: %s. The query is %s'):format(name, problem, shown))
    end
    local function ask(text)
      local series, problem = evaluate(url, options.request, text)
      return series or fail(problem)
    end
    local title = ("%s: for %s, %s%s%s"):format(name, ops.duration_text(options.duration),
      options.min and options.min .. " <= " or "", shown, options.max and " <= " .. options.max or "")
    return ctx:wait(name, function()
      if ctx.planning then return false, "only the run watches" end
      poll = poll or watcher(ask, fail, query, options)
      return poll()
    end, { title = title, every = options.every, in_rollback = false,
      timeout = LOOKBACK + reads.window + options.duration + 3 * options.every })
  end,
}

return prometheus
