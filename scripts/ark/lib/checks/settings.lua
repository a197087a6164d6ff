-- Finds settings that name something which does not exist. A procedure would skip that part in silence.
local ops = require "ops"
local settings = require "ark.recovery.settings"
local site = require "ark.site"

local M = {}

local CLASSES = { base = true, database = true, broker = true, drds_server = true, middleware = true }

---@param name string of the setting
---@param problems string[]
local function check_order(name, problems)
  local counts = {}
  for _, pair in ipairs(site.databases) do counts[pair.name] = 0 end
  for _, pair in ipairs(site[name]) do
    if not counts[pair] then problems[#problems + 1] = ("%s has %s, which is not in databases"):format(name, pair) end
    counts[pair] = (counts[pair] or 0) + 1
  end
  for _, pair in ipairs(site.databases) do
    local count = counts[pair.name]
    if count ~= 1 then
      problems[#problems + 1] = ("%s %s %s"):format(name, count == 0 and "lacks" or "repeats", pair.name)
    end
  end
end

---@return boolean, string
function M.check()
  local problems = {}
  check_order("database_stop_order", problems)
  check_order("database_start_order", problems)
  for name, entry in pairs(site.classes) do
    local class = type(entry) == "table" and entry.class or entry
    if type(class) ~= "table" and not CLASSES[class] then
      problems[#problems + 1] = ("classes has the unknown class %s for %s"):format(class, name)
    end
  end
  table.sort(problems)
  return #problems == 0, table.concat(problems, "; ")
end

--- Loads the procedure of each recovery.
---@return boolean, string
function M.recoveries()
  for _, entry in ipairs(settings.recoveries) do
    local name = "ark.recovery." .. entry.procedure
    if not ops.try(function() return require(name) end, { "script.no_module" }) then
      return false, "there is no procedure " .. name
    end
  end
  return true, ""
end

return M
