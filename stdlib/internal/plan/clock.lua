-- What the script does with the clock in a plan. A saved plan uses it to accept "now plus one hour" in a later run
-- (host/runtime/plan/planned_times.hpp).
local clock = {}

-- A shorter text, such as an hour, is a part of too many others.
local SHORTEST_DATE = 4
-- A script with more dates formats data, such as the lines of a log.
local MOST_DATES = 2000

---@class plan.Clock
---@field first integer?  the first and the last reading; nil: there was none
---@field last integer?
---@field dates { text: string, format: string, time: integer }[]

---@type plan.Clock
local noted = { dates = {} }
---@type table<string, true?>
local known = {}

---@param now integer
function clock.note_reading(now) noted.first, noted.last = noted.first or now, now end

--- Notes a result of os.date. A time from before the first reading is not computed from the clock.
---@param text string
---@param format string
---@param time number
function clock.note_date(text, format, time)
  if not noted.first or #text < SHORTEST_DATE or known[text] or #noted.dates == MOST_DATES then return end
  known[text] = true
  table.insert(noted.dates, { text = text, format = format, time = math.floor(time) })
end

--- nil: the saved plan has no times.
---@param withheld string[]  values that the file must not have, also if they look like a time
---@return plan.Clock?
function clock.for_saved_plan(withheld)
  for _, value in ipairs(withheld) do
    if value:find("%f[%d]" .. ("%d"):rep(10)) then return nil end
  end
  return noted.first and noted or nil
end

return clock
