-- Compares the latest occurrences of a pattern with the earlier ones. All times are ages in seconds.
local trend = {}

---@class triage.LogPeriod
---@field oldest number
---@field newest number

--- Occurrences that are close together.
---@class triage.LogCount: triage.LogPeriod
---@field count integer

--- - new: the log has an earlier period, and the pattern is not in it
--- - more: it is at least ten times as frequent as before
--- - again: it has occurred once or twice before, and had ended
--- - unknown: it is as old as the log, so nothing can be compared
--- - old: it has been like this for more than a day
---@alias triage.TrendKind "new"|"more"|"again"|"unknown"|"old"

--- Its count and its period are those of the last burst.
---@class triage.Trend: triage.LogCount
---@field kind triage.TrendKind
---@field pause number  the usual time between two of its lines
---@field silence number  the time since it last occurred at that pace
---@field is_sampled boolean  parts of its period were not read, so `count` is too low
---@field is_start_known boolean
---@field rate number  per second, in its last five minutes
---@field burst integer  the occurrences in its last minute
---@field factor number?  for "more"

local DAY, HISTORY, FACTOR = 86400, 8 * 86400, 10
-- A pattern is new only if its log was free of it for this many seconds.
local QUIET = 120
-- A gap separates two bursts if it has this many seconds, and is that many times longer than the other gaps.
local BREAK, BREAK_FACTOR = 60, 4
-- More gaps of one length are a rhythm, as of a job that fails every five minutes.
local MOST_BREAKS = 2
-- For the start of a burst, a gap of this many seconds is enough, if it is that many times the pause within the burst.
local LULL, LULL_FACTOR = 15, 10

--- How many seconds of a period were read.
---@param spans triage.LogPeriod[]
---@param oldest number
---@param newest number
---@return number
local function covered(spans, oldest, newest)
  local sum = 0
  for _, span in ipairs(spans) do
    sum = sum + math.max(0, math.min(span.oldest + 1, oldest, HISTORY) - math.max(span.newest, newest))
  end
  return sum
end

--- Lines that were written at once count as those of a minute.
---@param spans triage.LogPeriod[]
---@param part triage.LogCount
---@return number per_second
local function rate_of(spans, part)
  local seconds = covered(spans, math.max(part.oldest + 1, part.newest + 60), part.newest)
  local is_whole = covered(spans, part.newest + 60, part.newest) >= covered(spans, HISTORY, part.newest)
  return part.count / math.max(seconds, is_whole and part.count < 300 and 60 or 1)
end

---@class triage.LogEpisode: triage.LogCount
---@field parts triage.LogCount[]
---@field peak integer  the most occurrences in five minutes

--- Splits the occurrences at pauses that are too long to be chance. The newest episode is the first.
---@param counts triage.LogCount[]  the newest first
---@param spans triage.LogPeriod[]
---@return triage.LogEpisode[]
local function episodes_of(counts, spans)
  local episodes, episode, window, first = {}, nil, 0, 1
  for _, part in ipairs(counts) do
    local pause = episode and covered(spans, part.newest, episode.oldest)
    if not episode or pause >= 180 and pause * rate_of(spans, episode) >= 20 then
      episode, window, first = { oldest = part.oldest, newest = part.newest, count = 0, peak = 0, parts = {} }, 0, 1
      episodes[#episodes + 1] = episode
    end
    table.insert(episode.parts, part)
    episode.oldest, episode.count = math.max(episode.oldest, part.oldest), episode.count + part.count
    window = window + part.count
    while part.newest - episode.parts[first].newest >= 300 do
      window, first = window - episode.parts[first].count, first + 1
    end
    episode.peak = math.max(episode.peak, window)
  end
  return episodes
end

--- Whether the latest episode is like earlier ones: three of them, or one at the same time of day, as of a nightly job.
---@param episodes triage.LogEpisode[]
---@return boolean
local function is_recurring(episodes)
  local latest, similar = episodes[1], 0
  for index = 2, #episodes do
    local other = episodes[index]
    if other.peak * 3 >= latest.peak and other.count * 5 >= latest.count then
      local distance = other.oldest - latest.oldest + 3900
      similar = similar + (distance > DAY and distance % DAY <= 7800 and 3 or 1)
    end
  end
  return similar >= 3
end

--- The most probable moment at which the pattern became much more frequent, within the latest episode.
---@param latest triage.LogEpisode
---@param total integer
---@param spans triage.LogPeriod[]
---@param least integer
---@return triage.LogCount? since_then
---@return number? factor
local function rise_of(latest, total, spans, least)
  local best, best_factor, best_score, count, oldest = nil, nil, -math.huge, 0, 0
  for _, part in ipairs(latest.parts) do
    count, oldest = count + part.count, math.max(oldest, part.oldest)
    local after = { oldest = oldest, newest = latest.newest, count = count }
    local before = covered(spans, HISTORY, oldest + 1)
    if count >= least and count < total and oldest <= DAY and before > 0 then
      local rate, earlier = rate_of(spans, after), (total - count) / before
      -- The log-likelihood of a Poisson process whose rate changes at this moment, without its constant terms.
      local score = count * math.log(rate) + (total - count) * math.log(earlier)
      if rate >= FACTOR * earlier and score > best_score then
        best, best_factor, best_score = after, rate / earlier, score
      end
    end
  end
  return best, best_factor
end

---@param episodes triage.LogEpisode[]
---@param spans triage.LogPeriod[]
---@param least integer
---@return triage.TrendKind? kind
---@return triage.LogCount? part  the occurrences that the kind describes
---@return number? factor
local function compare(episodes, spans, least)
  local latest, total, reach = episodes[1], 0, 0
  for _, episode in ipairs(episodes) do total = total + episode.count end
  for _, span in ipairs(spans) do reach = math.max(reach, span.oldest) end
  local all = { oldest = episodes[#episodes].oldest, newest = latest.newest, count = total }
  local shown = latest.count >= least and latest or all
  -- The earlier period must be long enough that the pattern would have appeared in it.
  local before = covered(spans, HISTORY, all.oldest + 1)
  local is_absent = reach - all.oldest >= QUIET and before * rate_of(spans, all) >= 10
  if all.oldest <= DAY and is_absent and (#episodes <= 3 or reach >= 3 * all.oldest) then return "new", shown end
  if is_recurring(episodes) then return nil end
  local rise, factor = rise_of(latest, total, spans, 2 * least)
  if rise then return "more", rise, factor end
  if all.oldest > DAY then return latest.oldest > DAY and "old" or nil, latest end
  return episodes[2] and #episodes <= 3 and latest.count >= least and "again" or "unknown", shown
end

--- The length from which a gap separates two bursts.
---@param gaps number[]
---@return number
local function shortest_break(gaps)
  local longest = table.move(gaps, 1, #gaps, 1, {})
  table.sort(longest, function(a, b) return a > b end)
  for index = math.min(MOST_BREAKS, #longest), 1, -1 do
    if longest[index] >= math.max(BREAK, BREAK_FACTOR * (longest[index + 1] or 0)) then return longest[index] end
  end
  return math.huge
end

--- A fault that has come twice has two bursts. The time between them says nothing about the pace of its lines.
---@param counts triage.LogCount[]  the newest first
---@param spans triage.LogPeriod[]
---@param whole triage.LogCount
---@param least integer  fewer occurrences show no pace
---@return triage.LogCount last_burst
---@return number pause  the usual one within the bursts
local function split_bursts(counts, spans, whole, least)
  local gaps, reached = {}, whole.newest
  for index, part in ipairs(counts) do
    if part.newest > whole.oldest then break end
    gaps[index] = part.newest > reached and covered(spans, part.newest, reached) or 0
    reached = math.max(reached, part.oldest)
  end
  local last, limit, idle = { oldest = whole.newest, newest = whole.newest, count = 0 }, shortest_break(gaps), 0
  local is_earlier = false
  for index, gap in ipairs(gaps) do
    local pace = last.count >= math.max(least, 3) and (last.oldest - last.newest) / last.count
    if gap >= limit then idle = idle + gap end
    is_earlier = is_earlier or gap >= limit or pace and gap >= math.max(LULL, LULL_FACTOR * pace)
    if not is_earlier then
      last.oldest = math.max(last.oldest, counts[index].oldest)
      last.count = last.count + counts[index].count
    end
  end
  return last, (covered(spans, whole.oldest, whole.newest) - idle) / whole.count
end

--- A rise is over when its rate is, although single lines still come as they did before.
---@param counts triage.LogCount[]  the newest first
---@param earlier_rate number
---@param pause number
---@return number
local function silence_of_rise(counts, earlier_rate, pause)
  local seen, silence = 0, 0
  for _, part in ipairs(counts) do
    -- The later lines would take some time even if the rise continued.
    silence = part.newest - 2 * seen * pause
    seen = seen + part.count
    if seen > 2 + 2 * part.newest * earlier_rate then break end
  end
  return math.max(silence, counts[1].newest)
end

--- nil: the pattern is rare, or as frequent as usual.
---@param counts triage.LogCount[]
---@param spans triage.LogPeriod[]  the periods that were read
---@param recent number
---@param least integer  how often the pattern must have occurred within `recent`
---@return triage.Trend?
function trend.of(counts, spans, recent, least)
  table.sort(counts, function(a, b) return a.newest < b.newest end)
  local lately, burst, last = 0, 0, { oldest = 0, newest = counts[1].newest, count = 0 }
  for _, part in ipairs(counts) do
    lately = lately + (part.newest <= recent and part.count or 0)
    burst = burst + (part.newest < last.newest + 60 and part.count or 0)
    last.count = last.count + (part.newest < last.newest + 300 and part.count or 0)
  end
  if lately < least then return nil end
  local kind, part, factor = compare(episodes_of(counts, spans), spans, least)
  if not (kind and part) then return nil end
  local last_burst, pause = split_bursts(counts, spans, part, least)
  if burst >= least then pause = math.min(pause, 60 / burst) end
  local silence = factor and silence_of_rise(counts, rate_of(spans, part) / factor, pause) or part.newest
  local is_usual_noise = kind == "old" or kind == "more" and last_burst.count < least
  if not is_usual_noise then part = last_burst end
  local read = covered(spans, part.oldest, part.newest)
  -- A log that is younger than five minutes was empty before.
  local is_young = covered(spans, HISTORY, last.newest + 300) == 0 and last.count < 300
  local rate = last.count / (is_young and 300 or math.max(covered(spans, last.newest + 300, last.newest), 1))
  return { kind = kind, oldest = part.oldest, newest = part.newest, count = part.count, factor = factor, rate = rate,
    burst = burst, pause = pause, silence = silence, is_sampled = read < (part.oldest - part.newest) * 0.9,
    is_start_known = kind ~= "old" and (covered(spans, part.oldest + 600, part.oldest + 1) > 0 or kind == "unknown"
      and read >= (part.oldest - part.newest) * 0.9) }
end

return trend
