-- Converts between dates and seconds since 1970. The arithmetic is the C library's, through native.parse_timestamp.
local native = ...

local calendar = {}

local DAY = 86400
local MONTHS = { Jan = 1, Feb = 2, Mar = 3, Apr = 4, May = 5, Jun = 6, Jul = 7, Aug = 8, Sep = 9, Oct = 10, Nov = 11,
  Dec = 12 }
-- 0000-01-01 and 10000-01-01: RFC 3339 has four digits for the year.
local FIRST_TIME, END_OF_TIME = -62167219200, 253402300800

local date_text = native.libraries.os.date

--- The start of a day in UTC. A day beyond the end of its month counts into the next one.
---@param year number|string
---@param month number|string
---@param day number|string
---@return number?  nil: there is no such month, or the day is not from 1 to 31
function calendar.midnight(year, month, day)
  return native.parse_timestamp(("%04d-%02d-%02dT00:00:00Z"):format(year, month, day))
end

--- "2026-03-01T05:02:11". strftime would not pad a year below 1000.
---@param seconds number
---@return string
local function utc_text(seconds)
  local at = date_text("!*t", seconds) --[[@as osdate]]
  return ("%04d-%02d-%02dT%02d:%02d:%02d"):format(at.year, at.month, at.day, at.hour, at.min, at.sec)
end

--- Seconds east of UTC of this machine's zone, at that time.
---@param seconds number
---@return number
local function local_offset(seconds)
  local sign, hours, minutes = tostring(date_text("%z", seconds)):match("^([+-])(%d%d)(%d%d)$")
  return (hours * 3600 + minutes * 60) * (sign == "-" and -1 or 1)
end

--- Seconds east of UTC of "Z", "UTC", "+08:00", "+0800" or "+08".
---@param zone string
---@return number?
function calendar.offset(zone)
  if zone == "Z" or zone == "z" or zone == "UTC" then return 0 end
  local sign, hours, minutes = zone:match("^([+-])(%d%d):?(%d%d)$")
  if not sign then sign, hours, minutes = (zone .. "00"):match("^([+-])(%d%d)(00)$") end
  if not sign or tonumber(hours) > 23 or tonumber(minutes) > 59 then return nil end
  return (hours * 3600 + minutes * 60) * (sign == "-" and -1 or 1)
end

--- The offset at which this machine's clock shows `clock`. In the hour that occurs twice, that of its first time.
---@param clock number  the date and time, read as if they were UTC
---@return number?  nil: the clock skips that time
local function offset_of_local_clock(clock)
  for _, offset in ipairs { local_offset(clock - DAY), local_offset(clock + DAY) } do
    if local_offset(clock - offset) == offset then return offset end
  end
end

--- Parses RFC 3339, also with a blank in place of the T or before the zone.
---@param text any
---@param default_zone string?  for a text without a zone: "local", or a zone for calendar.offset
---@return number? seconds
---@return string? problem  if there are no seconds
function calendar.parse(text, default_zone)
  local date, time, rest = tostring(text):match("^%s*(%d%d%d%d%-%d%d%-%d%d)[Tt ](%d%d:%d%d:%d%d)(.*)$")
  if not date then return nil, 'expected a time such as "2026-03-01T13:02:11+08:00"' end
  local fraction = rest:match("^[.,](%d+)")
  local zone = native.internal("plain_text").trim(rest:sub(fraction and #fraction + 2 or 1))
  local midnight = native.parse_timestamp(date .. "T00:00:00Z")
  local clock = native.parse_timestamp(date .. "T" .. time .. "Z")
  if not midnight or utc_text(midnight):sub(1, 10) ~= date then return nil, "there is no such date" end
  if not clock then return nil, "there is no such time of day" end
  if zone == "" and not default_zone then
    return nil, 'it has no zone; give the option zone = "UTC", "local" or an offset such as "+08:00"'
  end
  local offset
  if zone == "" and default_zone == "local" then
    offset = offset_of_local_clock(clock)
    if not offset then return nil, "the clocks of the local zone skip that time" end
  else
    offset = calendar.offset(zone == "" and default_zone or zone)
    if not offset then return nil, 'expected a zone such as "Z" or "+08:00" after the time' end
  end
  return clock - offset + (fraction and tonumber("0." .. fraction) or 0)
end

--- Rewrites the dates of logs, openssl and HTTP for calendar.parse. Any other text stays as it is.
---@param text string
---@return string
function calendar.as_rfc3339(text)
  local trimmed = native.internal("plain_text").trim(text)
  -- The access log has its date in brackets, and `openssl x509 -dates` after a name.
  local bare = trimmed:match("^%[(.*)%]$") or trimmed:match("^%a+=(.*)") or trimmed
  local day, month, year, time, zone = bare:match("^(%d%d)/(%a+)/(%d%d%d%d):(%d%d:%d%d:%d%d)(.*)$")
  if not day then day, month, year, time, zone = bare:match("^%a+, (%d%d?) (%a+) (%d%d%d%d) (%d%d:%d%d:%d%d)(.*)$") end
  if not day then month, day, time, year, zone = bare:match("^(%a+) +(%d%d?) (%d%d:%d%d:%d%d) (%d%d%d%d)(.*)$") end
  if MONTHS[month] then
    return ("%s-%02d-%02dT%s%s"):format(year, MONTHS[month], day, time, zone == " GMT" and "Z" or zone)
  end
  return (bare:gsub("^(%d%d%d%d)/(%d%d)/(%d%d) ", "%1-%2-%3 "))
end

--- calendar.parse for fields of a server's document.
---@param text any
---@return number?  nil: it is no time
function calendar.seconds(text) return (calendar.parse(text)) end

--- Parses the date of an HTTP header: "Sun, 06 Nov 1994 08:49:37 GMT".
---@param text string?
---@return number?
function calendar.http_date(text)
  text = text or ""
  local day, month, year, time = text:match("^%a+, (%d%d?)[ -](%a+)[ -](%d%d%d?%d?) (%d%d:%d%d:%d%d) GMT$")
  if not day then month, day, time, year = text:match("^%a+ (%a+) +(%d%d?) (%d%d:%d%d:%d%d) (%d%d%d%d)$") end
  if year and #year == 2 then
    -- RFC 9110, 5.6.7: the year with these digits that is at most 50 years ahead.
    local latest = tonumber(native.libraries.os.date("!%Y")) + 50
    year = latest - (latest - tonumber(year)) % 100
  end
  return MONTHS[month] and calendar.seconds(("%s-%02d-%02dT%sZ"):format(year, MONTHS[month], day, time))
end

---@param seconds number
---@param zone string  "local", or a zone for calendar.offset
---@param digits integer  of the fraction, at most 6; further ones are cut off
---@return string?  nil: the year has not four digits
function calendar.format(seconds, zone, digits)
  local is_in_range = seconds >= FIRST_TIME - DAY and seconds < END_OF_TIME + DAY
  if not is_in_range then return nil end
  -- Rounded to microseconds first, because 0.123 may be stored as 0.12299991.
  local whole = math.floor(seconds)
  local micros = math.floor((seconds - whole) * 1e6 + 0.5)
  if micros == 1e6 then whole, micros = whole + 1, 0 end
  local offset = zone == "local" and local_offset(whole) or calendar.offset(zone) --[[@as number]]
  if whole + offset < FIRST_TIME or whole + offset >= END_OF_TIME then return nil end
  local fraction = digits > 0 and "." .. ("%06d"):format(micros):sub(1, digits) or ""
  local minutes = math.abs(offset) / 60
  local suffix = offset == 0 and "Z" or ("%s%02d:%02d"):format(offset < 0 and "-" or "+", minutes / 60, minutes % 60)
  return utc_text(whole + offset) .. fraction .. suffix
end

return calendar
