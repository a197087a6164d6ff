-- Metrics of hosts and containers, as `tsar` prints them.
local lists = require "ark.lib.lists"
local ops = require "ops"
local settings = require "ark.recovery.settings"

local M = {}

-- Width of a column.
local WIDTH = 8

-- "---cpu-- -----traffic----" to {"cpu", "traffic", "traffic"}: the group of each column.
local function groups(line)
  local list = {}
  for _, word in ipairs(ops.text.fields(line)) do
    for _ = 1, math.max(1, math.floor(#word / WIDTH)) do list[#list + 1] = word:match("^%-*(.-)%-*$") end
  end
  return list
end

local UNITS = { [""] = 1, K = 1024, M = 1024 ^ 2, G = 1024 ^ 3 }

local function number(text)
  local value, unit = text:match("^([%d.]+)([KMG]?)$")
  return value and tonumber(value) * UNITS[unit]
end

--- Parses the output of `tsar`: the highest value of each metric, by group and column: {cpu = {util = 1.35}}; nil if
--- the text has no metrics.
function M.parse(text)
  local head, columns = text:match("(Time%s+%-[^\n]*)\n(Time%s[^\n]*)\n")
  if not head then return nil end
  local names, columns_of, found, has_lines = groups(head), ops.text.fields(columns), {}, false
  for line in text:gmatch("[^\n]+") do
    for index, word in ipairs(line:find("^%d+/%d+/%d+%-%d+:%d+") and ops.text.fields(line) or {}) do
      local group, column, value = names[index], columns_of[index], number(word)
      if index > 1 and group and column and value then
        found[group] = found[group] or {}
        found[group][column] = math.max(found[group][column] or 0, value)
        has_lines = true
      end
    end
  end
  return has_lines and found or nil
end

local NO_DISK = { cpu = true, mem = true, load = true }

--- What is beyond its limit, as text; nil: nothing.
function M.overload(metrics)
  local parts, limits = {}, settings.overload
  local cpu, traffic = metrics.cpu and metrics.cpu.util, metrics.traffic or {}
  if cpu and cpu > limits.cpu then parts[1] = ("cpu %g %%"):format(cpu) end
  local disks = {}
  for name, columns in pairs(metrics) do
    if not NO_DISK[name] and columns.util and columns.util > limits.disk then
      disks[#disks + 1] = ("disk %s %g %%"):format(name, columns.util)
    end
  end
  table.sort(disks)
  for _, disk in ipairs(disks) do parts[#parts + 1] = disk end
  for _, way in ipairs { "bytin", "bytout" } do
    if (traffic[way] or 0) > limits.traffic then
      parts[#parts + 1] = ("%s %.0f MB/s"):format(way == "bytin" and "receives" or "sends", traffic[way] / 1e6)
    end
  end
  return #parts > 0 and table.concat(parts, ", ") or nil
end

--- The command that prints the metrics of the last days.
function M.command(days) return lists.with(settings.commands.metrics, tostring(days)) end

return M
