-- Finds outages that are over: the paths that failed in an access log have been served since.
local lines = require "triage.lib.logs.lines"

local recovery = {}

--- The requests for one path, from its first failure on.
---@class triage.LogPath
---@field outcomes string  the last ones in order: "x" for a failure, "." for a success
---@field failed number  the age of its last failure

-- So many requests prove that a path works, or that it fails.
local PROOF = 3

--- Adds a line of a container's log. lib/logs/script.lua does the same on a host.
---@param paths table<string, triage.LogPath>
---@param text string
---@param age number
function recovery.add(paths, text, age)
  local request, status = text:match('"(%u+ /[^ "?]*)'), lines.status(text) or ""
  if not request or text:find("opshost-triage", 1, true) then return end
  local key = request:gsub("/[^/]*%d[^/]*", "/")
  local path = paths[key]
  if status:find("^50[0234]") then paths[key] = { outcomes = (path and path.outcomes or "") .. "x", failed = age } end
  if path and status:find("^[23]") then path.outcomes = path.outcomes .. "." end
end

--- Whether most failures of an outage were of paths that work again, and no path still fails. A rare path may not have
--- been requested since. A path that had successes between its last failures needs many more of them.
---@param paths table<string, triage.LogPath>
---@param outage triage.LogPeriod
---@return boolean
function recovery.has_ended(paths, outage)
  local balance = 0
  for _, path in pairs(paths) do
    local _, failures = path.outcomes:gsub("x", "")
    local after, earlier = path.outcomes:reverse():match("^(%.*)(.*)")
    local _, between = earlier:match("^" .. ("x%.*"):rep(math.min(failures, 4))):gsub("%.", "")
    local works = #after >= PROOF * (1 + between)
    if path.failed <= outage.oldest then
      if not works and failures >= PROOF then return false end
      balance = balance + (works and failures or -failures)
    end
  end
  return balance > 0
end

return recovery
