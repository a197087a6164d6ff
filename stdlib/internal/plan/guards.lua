-- Replaces Lua's own functions in a plan: for an unknown argument they raise plan.unknown instead of an error or a
-- wrong result. Installed only in plans, so a run has no overhead.
--
-- Not possible, because LuaJIT calls no metamethod: an unknown as the key of a plain table, or as the limit of a
-- numeric `for`.
local native = ...

local globals, libraries = native.globals, native.libraries
local raw_type, select, rawset, unpack = type, select, rawset, unpack
local raw_pcall, tostring, min = pcall, tostring, math.min

local function refuse(value)
  if raw_type(value) == "cdata" then native.stop_if_unknown(value) end
end

--- Raises if one of the first `count` arguments is unknown.
local function refuse_first(count, ...)
  for i = 1, min(count, select("#", ...)) do refuse((select(i, ...))) end
end

local ALL = math.huge

--- Uses a tail call, so that errors of the function name the script's line.
local function guard(owner, name, count)
  local raw = owner[name]
  rawset(owner, name, function(...)
    refuse_first(count, ...)
    return raw(...)
  end)
end

local function guard_each(owner, counts)
  for name, count in pairs(counts) do
    if owner[name] then guard(owner, name, count) end
  end
end

guard_each(globals, {
  getmetatable = 1, ipairs = 1, load = 1, loadstring = 1, next = ALL, pairs = 1, rawequal = ALL, rawget = ALL,
  rawset = 2, select = 1, setmetatable = ALL, tonumber = ALL, unpack = ALL,
})
guard_each(libraries.string, {
  byte = ALL, char = ALL, find = ALL, gmatch = ALL, len = ALL, lower = ALL, match = ALL, rep = ALL, reverse = ALL,
  sub = ALL, upper = ALL,
})
guard_each(libraries.table, {
  foreach = 1, foreachi = 1, getn = 1, maxn = 1, move = ALL, remove = ALL, sort = 1,
})
for _, library in ipairs { "bit", "math" } do
  for name, value in pairs(libraries[library]) do
    if raw_type(value) == "function" then guard(libraries[library], name, ALL) end
  end
end

-- The type of an unknown is known, unless it may have several types.
function globals.type(...)
  if raw_type((...)) == "cdata" then
    local known = native.type_of_unknown((...))
    if known then return known end
  end
  return raw_type(...)
end

local raw_insert = libraries.table.insert
libraries.table.insert = function(...)
  -- The last argument is the value, which may be unknown.
  refuse_first(select("#", ...) - 1, ...)
  return raw_insert(...)
end

--- The text of a value for printing.
local function shown(value)
  if raw_type(value) == "cdata" then return tostring(value) end
  return value
end

local raw_concat = libraries.table.concat
libraries.table.concat = function(list, ...)
  refuse(list)
  refuse_first(ALL, ...)
  local texts = {}
  for i, value in pairs(list) do texts[i] = shown(value) end
  return raw_concat(texts, ...)
end

-- `%s` prints an unknown; other formats need the value and raise.
local raw_format = libraries.string.format
libraries.string.format = function(...)
  local arguments, count, unknown = { ... }, select("#", ...), nil
  refuse(arguments[1])
  for i = 2, count do
    if native.is_unknown(arguments[i]) then
      unknown = unknown or arguments[i]
      arguments[i] = tostring(arguments[i])
    end
  end
  if not unknown then return raw_format(...) end
  local ok, text = raw_pcall(raw_format, unpack(arguments, 1, count))
  if not ok then native.stop_if_unknown(unknown) end
  return text
end

--- Refuses an unknown replacement, because the result would be a text of wrong length.
local function known_replacement(replacement)
  if raw_type(replacement) == "table" then
    return function(match)
      refuse(replacement[match])
      return replacement[match]
    end
  elseif raw_type(replacement) == "function" then
    return function(...)
      local text = replacement(...)
      refuse(text)
      return text
    end
  end
  return replacement
end

local raw_gsub = libraries.string.gsub
libraries.string.gsub = function(subject, pattern, replacement, ...)
  refuse_first(ALL, subject, pattern, replacement, ...)
  return raw_gsub(subject, pattern, known_replacement(replacement), ...)
end

local raw_time = libraries.os.time
libraries.os.time = function(...)
  local date = ...
  refuse(date)
  if raw_type(date) == "table" then
    for _, part in pairs(date) do refuse(part) end
  end
  if date ~= nil then return raw_time(...) end
  local now = raw_time()
  native.plan_differs(("%d"):format(now))
  native.internal("plan/clock").note_reading(now)
  return now
end
guard_each(libraries.os, { date = ALL, difftime = ALL, exit = ALL, getenv = ALL })

-- The run has another time, as in backup-2026-03-01: a saved plan lets every text stand where one of these is. Other
-- dates must keep their distance from the clock.
local date_of = libraries.os.date
libraries.os.date = function(format, time)
  local clock, is_now = native.internal("plan/clock"), raw_type(time) == "nil"
  if is_now then
    time = raw_time()
    clock.note_reading(time)
  end
  local text = date_of(format, time)
  if raw_type(text) ~= "string" then return text end
  if is_now and #text >= 8 then
    native.plan_differs(text)
  else
    clock.note_date(text, format or "%c", tonumber(time))
  end
  return text
end

return {}
