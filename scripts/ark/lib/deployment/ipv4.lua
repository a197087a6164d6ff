-- IPv4 addresses and subnets as numbers.
local M = {}

--- An address as a number; nil: the text is none.
function M.number(text)
  local parts = { text:match("^(%d+)%.(%d+)%.(%d+)%.(%d+)$") }
  local number = 0
  for _, part in ipairs(parts) do
    if #part > 3 or tonumber(part) > 255 then return nil end
    number = number * 256 + tonumber(part)
  end
  return #parts == 4 and number or nil
end

function M.text(number)
  local parts = {}
  for place = 3, 0, -1 do parts[#parts + 1] = math.floor(number / 256 ^ place) % 256 end
  return table.concat(parts, ".")
end

--- Reads "10.0.1.0/24" to {first, last, bits}; nil and why not.
function M.subnet(text)
  local address, bits = text:match("^([%d.]+)/(%d+)$")
  local number = address and M.number(address)
  bits = tonumber(bits)
  if not number or bits > 32 then return nil, "it is not a subnet, such as 10.0.1.0/24" end
  local size = 2 ^ (32 - bits)
  if number % size ~= 0 then
    return nil, ("the subnet of this address begins at %s"):format(M.text(number - number % size))
  end
  return { first = number, last = number + size - 1, bits = bits }
end

--- The addresses of containers, {first, last}, of which only the last numbers are given; nil and why there are none.
function M.pool(subnet, first, last)
  if subnet.bits < 24 then
    return nil, "only the last octets of the first and the last address are given, so the subnet has to be a /24"
  end
  if first > last then return nil, "the last address is before the first one" end
  local network = subnet.first - subnet.first % 256
  local pool = { first = network + first, last = network + last }
  -- The first and the last address of a subnet belong to nobody.
  if pool.first <= subnet.first or pool.last >= subnet.last then
    return nil, ("%s to %s are not all addresses for containers; the subnet has %s to %s"):format(M.text(pool.first),
      M.text(pool.last), M.text(subnet.first + 1), M.text(subnet.last - 1))
  end
  return pool
end

--- Whether a number is in a subnet, or in any range {first, last}.
function M.is_in(range, number) return number >= range.first and number <= range.last end

return M
