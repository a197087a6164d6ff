-- Verifies snapshots and transaction logs by their Adler-32 checksums. ZooKeeper 3.4 to 3.9 have the same format.
local machine = require "local"

local format = {}

local BLOCK, BLOCKS = 1048576, 2
-- A snapshot ends with the checksum of all earlier bytes (8 bytes) and the path "/" (4 + 1 bytes).
local SEAL, ENDING = 13, "\0\0\0\1/"

---@param a integer
---@param b integer
---@param bytes string
---@return integer a
---@return integer b
local function adler(a, b, bytes)
  local byte, tail = string.byte, #bytes - #bytes % 8
  for i = 1, tail, 8 do
    local c1, c2, c3, c4, c5, c6, c7, c8 = byte(bytes, i, i + 7)
    b = (b + 8 * (a + c1) + 7 * c2 + 6 * c3 + 5 * c4 + 4 * c5 + 3 * c6 + 2 * c7 + c8) % 65521
    a = (a + c1 + c2 + c3 + c4 + c5 + c6 + c7 + c8) % 65521
  end
  for i = tail + 1, #bytes do
    a = (a + byte(bytes, i)) % 65521
    b = (b + a) % 65521
  end
  return a, b
end

---@param bytes string
---@param at integer
---@return integer
local function uint32(bytes, at)
  local b1, b2, b3, b4 = bytes:byte(at, at + 3)
  return ((b1 * 256 + b2) * 256 + b3) * 256 + b4
end

--- Returns a function that takes the next bytes of a file; fewer at its end. A file may not fit into memory.
---@param path string
---@param host any  nil: this machine
---@return fun(count: integer): string
local function reader(path, host)
  local buffer, position, block, has_ended = "", 1, 0, false
  return function(count)
    while #buffer - position + 1 < count and not has_ended do
      local command = { "dd", "if=" .. path, "bs=" .. BLOCK, "skip=" .. block, "count=" .. BLOCKS }
      local more = (host and host:read(command) or machine.read(command)).stdout
      buffer, position, block, has_ended = buffer:sub(position) .. more, 1, block + BLOCKS, #more < BLOCK * BLOCKS
    end
    position = position + count
    return buffer:sub(position - count, position - 1)
  end
end

format.reader, format.uint32 = reader, uint32

--- These bytes as a format of printf, with which a shell script can write them.
---@param bytes string
---@return string
function format.escaped(bytes)
  return (bytes:gsub("[^%a/]", function(byte) return ("\\%03o"):format(byte:byte()) end))
end

--- The checksum of these bytes, as ZooKeeper's files have it.
---@param bytes string
---@param before string?  the checksum of the bytes that precede them
---@return string
function format.checksum(bytes, before)
  local sum = before and uint32(before, 5) or 1
  local a, b = adler(sum % 65536, math.floor(sum / 65536), bytes)
  return "\0\0\0\0" .. string.char(math.floor(b / 256), b % 256, math.floor(a / 256), a % 256)
end

--- Why a snapshot cannot be used; nil: it is complete and intact.
---@param path string
---@param host any  nil: this machine
---@return string?
function format.snapshot_problem(path, host)
  if path:find("%.snappy$") then return "is compressed with snappy, which opshost cannot verify" end
  if path:find("%.gz$") then
    local command, options = { "gzip", "-t", "--", path }, { accept = "any", timeout = "1h" }
    return (host and host:read(command, options) or machine.read(command, options)).exit_code ~= 0
      and "is incomplete or damaged" or nil
  end
  local take, left = reader(path, host), (host and host:stat(path) or machine.stat(path)).size - SEAL - 4
  if left < 0 or take(4) ~= "ZKSN" then return "is not a snapshot" end
  local a, b = adler(1, 0, "ZKSN")
  for done = 0, left - 1, BLOCK do a, b = adler(a, b, take(math.min(BLOCK, left - done))) end
  local seal = take(SEAL)
  if seal:sub(9) ~= ENDING then return "is incomplete" end
  return uint32(seal, 5) ~= b * 65536 + a and "has a wrong checksum" or nil
end

--- True if ZooKeeper would load a snapshot of a host. Of a snappy file only its presence is known.
---@param file { path: string, size: integer }
---@param host any
---@param is_thorough boolean  false: only the end of an uncompressed file is read
---@return boolean
function format.is_loadable(file, host, is_thorough)
  if file.size < SEAL or file.path:find("%.snappy$") then return file.size >= SEAL end
  if is_thorough then return not format.snapshot_problem(file.path, host) end
  return file.path:find("%.gz$") ~= nil or host:read({ "tail", "-c", "5", "--", file.path }).stdout == ENDING
end

--- Calls `each` for every intact transaction of a log, up to the first one that is not.
---@param file { path: string, size: integer }
---@param host any  nil: this machine
---@param each fun(zxid: string, time: number, bytes: string): boolean?  the leader's time, in ms. true ends the scan
---@return integer length  the bytes up to the end of the last intact transaction; 0: there is none
---@return boolean is_damaged  false for zeros or half a transaction at the end, which ZooKeeper ignores too
---@return boolean has_header
function format.scan_log(file, host, each)
  local take, position = reader(file.path, host), 16
  local header = take(16)
  -- A crash or a full disk can leave any part of the header.
  if #header < 16 and header:sub(1, 4) == ("ZKLG"):sub(1, #header) then return 0, false, false end
  if header:sub(1, 4) ~= "ZKLG" then return 0, header:find("[^%z]") ~= nil, false end
  while true do
    -- A record: checksum (8 bytes), length (4), the transaction with its zxid at 12 and its time at 20, and "B".
    local head, length = take(12), position > 16 and position or 0
    local size = #head == 12 and uint32(head, 9) or 0
    if size == 0 or position + 13 + size > file.size then return length, false, true end
    local transaction = take(size)
    if take(1) ~= "B" then return length, false, true end
    local a, b = adler(1, 0, transaction)
    if size < 28 or uint32(head, 5) ~= b * 65536 + a then return length, true, true end
    position = position + 13 + size
    local zxid = ("%08x%08x"):format(uint32(transaction, 13), uint32(transaction, 17))
    if each(zxid, uint32(transaction, 21) * 2 ^ 32 + uint32(transaction, 25), transaction) == true then
      return position, false, true
    end
  end
end

--- Describes the transactions that are missing between two that follow each other in the logs; nil: there are none.
---@param last string
---@param zxid string
---@param name string  of the log
---@return string?
function format.gap(last, zxid, name)
  local follows = zxid:sub(1, 8) == last:sub(1, 8) and tonumber(last:sub(9), 16) + 1 or 1
  if tonumber(zxid:sub(9), 16) == follows then return nil end
  return ("transactions are missing between 0x%s and 0x%s of %s"):format(last:match("^0*(.+)"), zxid:match("^0*(.+)"),
    name)
end

--- Checks that local logs continue a snapshot without a gap. The last log may end in a torn write of a running server.
---@param logs { name: string, path: string, size: integer }[]  the oldest first
---@param start string  the zxid of the snapshot
---@param is_idle boolean?  the server was not writing, so a wrong checksum in the last log is damage too
---@return string last  the zxid that the files reach
---@return table<string, integer> lengths  of the intact part of each log
---@return string? problem
function format.check_logs(logs, start, is_idle)
  local last, lengths, problem = start, {}, nil
  for i, log in ipairs(logs) do
    local length, is_damaged = format.scan_log(log, nil, function(zxid)
      if zxid <= last then return end
      problem = problem or format.gap(last, zxid, log.name)
      last = zxid
    end)
    if is_damaged and (is_idle or i < #logs) then
      problem = problem or ("%s is damaged after byte %d"):format(log.name, length)
    end
    lengths[log.name] = length
  end
  return last, lengths, problem
end

return format
