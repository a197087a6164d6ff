-- The time line of a report: a lane for each host, with a bar for each step.
local native = ...

local Run = native.internal("journal/run")
local text = native.internal("front/text")

-- In units of the drawing, which the browser scales.
local WIDTH, NARROWEST_BAR = 10000, 40
local MOST_OPEN_LANES = 40

--- Gives each session a share of the width. The pauses between sessions are not to scale.
---@param sessions history.Session[]
---@return table[] spans
---@return fun(time: string): integer position
local function axis_of(sessions)
  local active, x = 0, 0
  local spans = text.map(sessions, function(session)
    local from = Run.millis(session.first.t)
    local length = math.max(1, Run.millis(session.ended) - from)
    active = active + length
    return { from = from, length = length }
  end)
  local pause = math.min(200, math.floor(WIDTH / 4 / #spans))
  for _, span in ipairs(spans) do
    local right = x + (WIDTH - pause * (#spans - 1)) * span.length / active
    span.left, span.right, x = math.floor(x), math.floor(right), right + pause
  end
  return spans, function(time)
    local millis = Run.millis(time)
    for _, span in ipairs(spans) do
      local part = math.max(0, millis - span.from) / span.length
      if part <= 1 then return span.left + math.floor(part * (span.right - span.left)) end
    end
    return spans[#spans].right
  end
end

--- The periods of work on steps, and the changes outside of steps. A resumed step has several periods.
---@param run history.Run
---@return table[]
local function periods_of(run)
  local periods, latest = {}, {}
  for _, record in ipairs(run:records_of("step", "end")) do
    local step, period = run.step[record.path], latest[record.path]
    local is_open = period and period.state == "begun" and period.session == record.session
    if record.k == "end" and is_open then
      period.to, period.state = record.t, (step.undone or step.is_undo) and record.state == "done"
        and "undone" or record.state
    elseif step and record.k == "step" and not is_open then
      if period then period.is_superseded = true end
      latest[record.path] = { session = record.session, from = record.t, to = record.session.ended, state = "begun",
        parts = step.own_parts, changes = step.changes, step = step }
      periods[#periods + 1] = latest[record.path]
    end
  end
  return text.append(periods, text.map(run.changes, function(change)
    return not change.step and { from = change.time, to = change.answered_at or run.sessions[#run.sessions].ended,
      state = change.error and "failed" or change.answered_at and "done" or "begun", parts = {},
      changes = { change.id } }
  end))
end

---@param run history.Run
---@return fun(period: table): string[]  the host in its path, else the targets of its changes
local function host_finder(run)
  local known, by_address = {}, {}
  for _, name in ipairs(run.start.targets or {}) do known[name] = name end
  -- If the file of the hosts is damaged, they keep the names that the changes have.
  local ok, hosts = native.pcall(native.stored_value, run.path, run.start.hosts or {})
  for _, host in ipairs(ok and hosts or {}) do
    known[host.name] = host.name
    if host.address then by_address[host.address] = by_address[host.address] or host.name end
  end
  return function(period)
    for _, part in ipairs(period.parts) do
      if known[part] then return { part } end
    end
    local names = text.unique(text.map(period.changes, function(id)
      local change = run.change[id]
      return change.host or run:server_name(change) or known[change.address] or by_address[change.address]
        or change.subject and change.subject:gsub(" > .*", ""):gsub("^host ", "")
    end))
    return names[1] and names or { "the procedure itself" }
  end
end

---@param run history.Run
---@param position fun(time: string): integer
---@return table[]
local function lanes_of(run, position)
  local lanes, by_host, hosts_of = {}, {}, host_finder(run)
  for _, period in ipairs(periods_of(run)) do
    local left, state = math.min(position(period.from), WIDTH - NARROWEST_BAR), period.state
    -- A step and its finished undo count as one undone step.
    local step = period.step or {}
    local counted = not (period.is_superseded or step.is_undo and state == "undone")
      and (step.undone and "undone" or state)
    for _, host in ipairs(hosts_of(period)) do
      local lane = by_host[host] or { host = host, counts = {}, bars = {} }
      if not by_host[host] then by_host[host], lanes[#lanes + 1] = lane, lane end
      if counted then lane.counts[counted] = (lane.counts[counted] or 0) + 1 end
      lane.bars[state] = lane.bars[state] or {}
      table.insert(lane.bars[state], { left = left, right = math.max(position(period.to), left + NARROWEST_BAR) })
    end
  end
  if #lanes <= MOST_OPEN_LANES then return lanes end
  local failed = text.map(lanes, function(lane) return (lane.counts.failed or lane.counts.begun) and lane end)
  return text.unique(text.append(failed, lanes))
end

--- Joins bars that touch, so that a host with thousands of steps needs few of them.
---@param bars table[]
---@return table[]
local function joined(bars)
  table.sort(bars, function(one, other) return one.left < other.left end)
  local last
  return text.map(bars, function(bar)
    if not last or bar.left > last.right then last = bar end
    last.right = math.max(last.right, bar.right)
    return last == bar and bar
  end)
end

---@param page report.Html
---@param lane table
---@param spans table[]
local function add_lane(page, lane, spans)
  local function rectangle(class, left, right)
    page:add('<rect class="%s" x="%d" width="%d" height="10"/>', class, left, right - left)
  end
  page:add('<div class="lane"><span class="host">%s</span><span class="counts">', lane.host)
  for i, state in ipairs(text.keys(lane.counts)) do
    local class, label = page:state(state)
    page:add('<span class="%s">%s%d %s</span>', class, i > 1 and ", " or "", lane.counts[state], label)
  end
  page:add('</span><svg viewBox="0 0 %d 10" preserveAspectRatio="none" aria-hidden="true">', WIDTH)
  for i = 2, #spans do rectangle("pause", spans[i - 1].right, spans[i].left) end
  -- Failures are painted over the rest.
  for _, state in ipairs { "already", "done", "skipped", "undone", "begun", "failed" } do
    for _, bar in ipairs(joined(lane.bars[state] or {})) do rectangle(page:state(state), bar.left, bar.right) end
  end
  page:add("</svg></div>\n")
end

---@param page report.Html
return function(page)
  local run = page.run
  local spans, position = axis_of(run.sessions)
  local lanes = lanes_of(run, position)
  if #lanes == 0 then return end
  page:add('<section><h2>Timeline</h2>\n<div class="axis"><span>%s</span><span>%s UTC</span></div>\n',
    run:clock(run.start.t), run:clock(run.sessions[#run.sessions].ended))
  for i, lane in ipairs(lanes) do
    page:add("<details><summary>%s</summary>\n", i == MOST_OPEN_LANES + 1 and text.counted(#lanes - i + 1, "more host"))
    add_lane(page, lane, spans)
  end
  if #lanes > MOST_OPEN_LANES then page:add("</details>\n") end
  if #spans > 1 then
    page:add('<p class="note">Light bands are the pauses between the sessions below; they are not to scale.</p>\n')
  end
  page:add("</section>\n")
end
