-- Package changes, from dpkg's log, and from rpm's database and dnf's log.
local dates = require "triage.lib.dates"

-- rpm records one time for a package, and its scripts run around that time.
local RPM_BEFORE, RPM_AFTER = 2, 10

---@class triage.Period  a time in which a package manager or the boot has changed files
---@field from number
---@field to number

---@param time number
---@param name string
---@param old string?
---@param new string?
---@return triage.Change
local function change(time, name, old, new)
  local text = not new and "removed" or not old and new .. " installed" or old == new and new .. " reinstalled"
    or old .. " -> " .. new
  return { time = time, kind = "package", name = name, verb = "changed", text = ("package %s %s"):format(name, text) }
end

---@param lines string[]
---@param found triage.Change[]
---@param periods triage.Period[]
local function add_dpkg(lines, found, periods)
  local removed_at = {}
  for _, line in ipairs(lines) do
    local seconds, action, name, old, new = line:match("^(%d+) (%l+) ([^:%s]+)%S* ?(%S*) ?(%S*)")
    local time = tonumber(seconds) or 0
    if action == "until" then
      periods[#periods + 1] = { from = time, to = tonumber(name) or time }
    elseif action == "remove" or action == "purge" then
      -- A purge logs both actions.
      if time - (removed_at[name] or 0) > 600 then found[#found + 1] = change(time, name) end
      removed_at[name] = time
    elseif action then
      found[#found + 1], removed_at[name] = change(time, name, action == "upgrade" and old or nil, new), nil
    end
  end
end

---@param lines table<string, string[]>
---@param found triage.Change[]
---@param periods triage.Period[]
local function add_rpm(lines, found, periods)
  ---@param one triage.Change
  local function add(one)
    found[#found + 1], periods[#periods + 1] = one, { from = one.time - RPM_BEFORE, to = one.time + RPM_AFTER }
  end
  local replaced = {}
  for _, line in ipairs(lines.dnf) do
    local stamp, action, name, version = line:match("^(%S+) (%a+): (%S+)%-([^-]+%-[^-]+)%.[%w_]+$")
    local time = dates.parse(stamp)
    if time then
      if action == "Erase" then add(change(time, name)) end
      replaced[name] = action ~= "Erase" and { time = time, version = version:gsub("^%d+:", "") } or nil
    end
  end
  for _, line in ipairs(lines.rpm) do
    local time, name, version = line:match("^(%d+) (%S+) (%S+)")
    local old = time and replaced[name]
    if time and name ~= "gpg-pubkey" then
      add(change(time + 0, name, old and math.abs(old.time - time) < 3600 and old.version or nil, version))
    end
  end
end

---@param lines table<string, string[]>  of changes/script.lua
---@return triage.Change[]
---@return triage.Period[]
return function(lines)
  local found, periods = {}, {}
  add_dpkg(lines.dpkg, found, periods)
  add_rpm(lines, found, periods)
  for _, line in ipairs(periods[1] and {} or lines.database) do
    local time, path = line:match("^(%d+) (.*)")
    found[#found + 1] = time and { time = time + 0, kind = "package", name = path, verb = "changed",
      text = ("packages changed; %s has no log that names them"):format(path:find("apk") and "apk" or "dpkg") }
  end
  return found, periods
end
