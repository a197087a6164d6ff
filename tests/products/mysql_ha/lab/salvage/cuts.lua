-- Usage: cuts.lua FILE ENDS. Reads the file cut at every offset, with and without zeros after the cut, and with one
-- changed byte. ENDS has the offsets at which the server says that its transactions end.
local here, reader = require "local", require "mysql_ha.lib.salvage.reader"
local path, listed = ...
local whole, ends = here.read_file(path), {}
for offset in listed:gmatch("%d+") do ends[#ends + 1] = tonumber(offset) end

local function scan(bytes)
  local count = 0
  local machine = { read = function(_, command)
    local skip = tonumber(command[5]:match("%d+"))
    return { stdout = bytes:sub(skip + 1, skip + tonumber(command[6]:match("%d+"))) }
  end }
  local result = reader.scan({ kind = "binary", is_thorough = true, keeps = function() return true end,
    each = function() count = count + 1 end }, { machine = machine, path = path, size = #bytes })
  return count, result.problem
end

for cut = 0, #whole do
  local expected = 0
  for _, offset in ipairs(ends) do expected = expected + (offset <= cut and 1 or 0) end
  local count, problem = scan(whole:sub(1, cut))
  assert(count == expected and not problem, ("cut at %d: %d, %s"):format(cut, count, problem))
  if cut >= ends[1] then
    count, problem = scan(whole:sub(1, cut) .. ("\0"):rep(4096))
    assert(count == expected and not problem or whole:byte(cut + 1) == 0,
      ("zeros from %d: %d, %s"):format(cut, count, problem))
  end
  if cut >= ends[1] and cut < ends[#ends - 1] then
    count, problem = scan(whole:sub(1, cut) .. string.char(bit.bxor(whole:byte(cut + 1), 0x10)) .. whole:sub(cut + 2))
    assert(count == expected and problem, ("damage at %d: %d, %s"):format(cut, count, problem))
  end
end
print(#ends .. " transactions")
