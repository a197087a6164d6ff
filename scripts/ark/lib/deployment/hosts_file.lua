-- /etc/hosts with the names of a site: each name belongs to one address, also where a system has put its own name
-- behind a loopback address.
local lists = require "ark.lib.lists"
local ops = require "ops"

local M = {}

-- The line without the names that belong to another address; nil: none is left.
local function corrected(line, address_of)
  local address, rest = line:match("^%s*([%x.:]+)%s+([^#]*)")
  if not address then return line end
  local names, is_changed = {}, false
  for name in rest:gmatch("%S+") do
    local is_wrong = address_of[name] ~= nil and address_of[name] ~= address
    is_changed = is_changed or is_wrong
    if not is_wrong then names[#names + 1] = name end
  end
  if not is_changed then return line end
  return #names > 0 and address .. " " .. table.concat(names, " ") or nil
end

local function has(line, entry)
  local address, rest = line:match("^%s*([%x.:]+)%s+([^#]*)")
  return address == entry.address and ops.list.contains(ops.text.fields(rest), entry.name)
end

--- The text of /etc/hosts in which each of the `entries` {address, name} is right; the same text if it is so already.
function M.with(text, entries)
  local address_of, lines = {}, {}
  for _, entry in ipairs(entries) do address_of[entry.name] = entry.address end
  for line in (text:find("[^\n]$") and text .. "\n" or text):gmatch("([^\n]*)\n") do
    lines[#lines + 1] = corrected(line, address_of)
  end
  for _, entry in ipairs(entries) do
    local is_there = lists.find(lines, function(line) return has(line, entry) end)
    if not is_there then lines[#lines + 1] = entry.address .. " " .. entry.name end
  end
  local result = table.concat(lines, "\n") .. "\n"
  return result == text .. "\n" and text or result
end

return M
