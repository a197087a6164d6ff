-- Changed configuration files, and releases.
local format = require "triage.lib.format"

-- The system rewrites these files by itself, or together with the file that matters.
local NOISE = { "/etc/ld.so.cache", "/etc/mtab", "/etc/adjtime", "/etc/.pwd.lock", "/etc/.updated", "/etc/.etckeeper",
  "/etc/passwd-", "/etc/shadow-", "/etc/group-", "/etc/gshadow-", "/etc/subuid-", "/etc/subgid-", "/etc/blkid.tab*",
  "/etc/lvm/cache*", "/etc/lvm/archive*", "/etc/lvm/backup*", "/etc/prelink.cache", "/etc/udev/hwdb.bin",
  "/etc/aliases.db", "/etc/ntp/drift", "/etc/cups/subscriptions.conf*", "/etc/tuned/active_profile",
  "/etc/tuned/profile_mode", "/etc/fake-hwclock.data", "*/.*.sw*", "*~", "*.dpkg-old", "*.dpkg-dist", "*.rpmnew" }
-- Times that differ by no more than this many seconds belong to one operation.
local AT_ONCE = 2

local files = {}

--- format.matches for thousands of paths.
---@param patterns string[]
---@return fun(path: string): boolean
local function matcher(patterns)
  local names, others = {}, {}
  for _, pattern in ipairs(patterns) do
    names[pattern] = true
    others[#others + 1] = pattern:find("*", 1, true) and { pattern, part = pattern:match("[^*]+") or "" } or nil
  end
  return function(path)
    for _, other in ipairs(others) do
      if path:find(other.part, 1, true) and format.matches(other, path) then return true end
    end
    return names[path] == true
  end
end

local is_noise = matcher(NOISE)

---@class triage.FileStatus
---@field path string
---@field changed number  of the inode. Unlike `modified`, no program can set it
---@field modified number
---@field born number?  nil: the file system or `stat` does not have it
---@field mode integer  with the type
---@field owner string

---@param file triage.FileStatus
---@param entry_changes table<string, true?>  "SECOND DIRECTORY" for each changed entry of a directory
---@return string?  nil: the change of an entry explains that of this directory
---@return boolean? is_vague
local function what_happened(file, entry_changes)
  local type = math.floor(file.mode / 4096)
  if file.changed - file.modified > AT_ONCE and type ~= 10 then
    -- chmod, chown, mv and `touch -d` leave the same times.
    return ("%s was touched (%s): now %04o %s"):format(file.path,
      type == 4 and "times, mode, owner or name" or "times, mode, owner, or an old copy", file.mode % 4096,
      file.owner), true
  end
  if type ~= 4 then return file.path .. (type == 10 and " (a link) was set" or " changed") end
  for second = file.changed - AT_ONCE, file.changed + AT_ONCE do
    if entry_changes[("%d %s"):format(second, file.path)] then return nil end
  end
  -- On an overlay file system the first change of a directory is its birth.
  if file.born and file.changed - file.born <= AT_ONCE then return file.path .. "/ is new, or has lost a file" end
  return ("a file was added to or removed from %s/"):format(file.path)
end

---@param lines table<string, string[]>  of changes/script.lua
---@param ignored string[]  patterns of the site
---@return triage.Change[]
function files.changed(lines, ignored)
  local all, entry_changes, found, is_ignored = {}, {}, {}, matcher(ignored)
  for _, line in ipairs(lines.file) do
    local changed, modified, born, mode, owner, path = line:match("^(%d+) (%-?%d+) (%S+) (%x+) (.-) (/.*)")
    if path and not all[path] then
      all[path], all[#all + 1] = true, { path = path, changed = changed + 0, modified = modified + 0, owner = owner,
        born = tonumber(born:match("^[1-9]%d+$") or ""), mode = tonumber(mode, 16) }
      -- An entry may have been changed again since it was created.
      for _, second in ipairs { changed, modified, born } do
        entry_changes[second .. " " .. path:match("^(.*)/")] = true
      end
    end
  end
  for _, file in ipairs(all) do
    if not is_noise(file.path) and not is_ignored(file.path) then
      local text, is_vague = what_happened(file, entry_changes)
      found[#found + 1] = text and { time = file.changed, kind = "file", name = file.path, verb = "changed",
        text = text, is_vague = is_vague }
    end
  end
  return found
end

---@param lines table<string, string[]>  of changes/script.lua
---@param ignored string[]
---@return triage.Change[]
function files.releases(lines, ignored)
  local found = {}
  ---@param time string
  ---@param path string
  ---@param text string
  local function add(time, path, text)
    if format.matches(ignored, path) then return end
    found[#found + 1] = { time = tonumber(time), kind = "release", name = path, verb = "changed", text = text }
  end
  for _, line in ipairs(lines.release) do
    local changed, born, path = line:match("^(%d+) (%S+) (/.*)")
    if path then add(born:match("^[1-9]%d+$") or changed, path, "new release " .. path) end
  end
  for _, line in ipairs(lines.link) do
    local time, path, target = line:match("^(%d+) (/.-)//(.*)")
    -- /opt/kafka -> kafka_2.13-3.7.0 is a release. A link to a library or to today's log is not.
    local is_release = path and (path:find("/current$") or target:find("releases/")
      or target:find("%d%.%d[^/]*/?$") and not path:find("%.[^/]*$"))
    if is_release then add(time, path, ("%s switched to %s"):format(path, target)) end
  end
  return found
end

return files
