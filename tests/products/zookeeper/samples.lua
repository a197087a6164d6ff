-- Snapshots and logs in the format of ZooKeeper's FileSnap and FileTxnLog, with meaningless content.
local samples = {}

local function int(number)
  return string.char(math.floor(number / 2 ^ 24), math.floor(number / 2 ^ 16) % 256, math.floor(number / 256) % 256,
    number % 256)
end

-- RFC 1950
local function checksum(bytes)
  local a, b = 1, 0
  for i = 1, #bytes do
    a = (a + bytes:byte(i)) % 65521
    b = (b + a) % 65521
  end
  return int(0) .. int(b * 65536 + a)
end

function samples.snapshot(content)
  local bytes = "ZKSN" .. int(2) .. ("\255"):rep(8) .. content
  return bytes .. checksum(bytes) .. int(1) .. "/"
end

--- Each further argument is { epoch, first, last }. A record has 45 bytes and the content.
function samples.log(content, ...)
  local parts = { "ZKLG" .. int(2) .. ("\0"):rep(8) }
  for _, range in ipairs { ... } do
    for number = range[2], range[3] do
      local transaction = ("s"):rep(8) .. int(7) .. int(range[1]) .. int(number) .. ("t"):rep(8) .. int(1) .. content
      parts[#parts + 1] = checksum(transaction) .. int(#transaction) .. transaction .. "B"
    end
  end
  return table.concat(parts)
end

return samples
