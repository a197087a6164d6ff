-- The CRC-32 of gzip and zip (RFC 1952, section 8).
local band, bxor, rshift = bit.band, bit.bxor, bit.rshift

local TABLE = {}
for byte = 0, 255 do
  local value = byte
  for _ = 1, 8 do value = bxor(rshift(value, 1), band(value, 1) == 1 and 0xedb88320 or 0) end
  TABLE[byte] = value
end

---@param bytes string
---@return integer
return function(bytes)
  local value = -1
  for i = 1, #bytes do value = bxor(rshift(value, 8), TABLE[band(bxor(value, bytes:byte(i)), 255)]) end
  return bit.bnot(value) % 2 ^ 32
end
