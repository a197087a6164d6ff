-- Decodes the events of a binary log that say where a transaction begins and ends. `at` is the index of an event's
-- first byte in `bytes`. An event has a header of 19 bytes: time (4), type (1), server id (4), size (4), end (4),
-- flags (2).
local checksum = require("ops.text").checksum
local sets = require "mysql_ha.lib.salvage.sets"

local band, rshift, byte = bit.band, bit.rshift, string.byte

local format = {
  MAGIC = "\254bin", ENCRYPTED_MAGIC = "\253bin", HEADER = 19,
  QUERY = 2, STOP = 3, ROTATE = 4, DESCRIPTION = 15, XID = 16, LOAD_DATA = 17, TABLE_MAP = 19, INCIDENT = 26,
  XA_PREPARE = 38, GTID = 33, ANONYMOUS_GTID = 34, PREVIOUS_GTIDS = 35, PAYLOAD = 40, TAGGED_GTID = 42,
  CHECKPOINT = 161, MARIADB_GTID = 162, GTID_LIST = 163, START_ENCRYPTION = 164, COMPRESSED_QUERY = 165,
}
local HEADER = format.HEADER

---@param bytes string
---@param at integer
---@return integer
local function u32(bytes, at)
  local a, b, c, d = byte(bytes, at, at + 3)
  return a + b * 0x100 + c * 0x10000 + d * 0x1000000
end
format.u32 = u32

---@param bytes string
---@param at integer
---@return integer
local function u64(bytes, at) return u32(bytes, at) + u32(bytes, at + 4) * 0x100000000 end

--- The CRC-32 of any bytes that end with their own CRC-32.
local INTACT_CRC32, AS_CRC32 = "2144df1c", { algorithm = "crc32" }

---@param bytes string
---@param at integer
---@param size integer
---@return boolean
function format.has_right_checksum(bytes, at, size)
  return checksum(bytes:sub(at, at + size - 1), AS_CRC32) == INTACT_CRC32
end

---@param raw string
---@return string
local function uuid_of(raw) return (("xxxx-xx-xx-xx-xxxxxx"):gsub("x", "%%02x")):format(byte(raw, 1, 16)) end

--- An integer of MySQL's serialization library. The low one bits of its first byte count the further bytes.
---@param bytes string
---@param at integer
---@return integer value
---@return integer after
local function varint(bytes, at)
  local first, more = byte(bytes, at), 0
  while band(rshift(first, more), 1) == 1 do more = more + 1 end
  local value = 0
  for i = more, 1, -1 do value = value * 256 + byte(bytes, at + i) end
  return value * 2 ^ math.max(7 - more, 0) + rshift(first, more + 1), at + more + 1
end

---@param bytes string
---@param at integer
---@return string suffix  of the origin
---@return integer after
local function tag_at(bytes, at)
  local size, from = varint(bytes, at)
  return size > 0 and ":" .. bytes:sub(from, from + size - 1) or "", from + size
end

--- After three integers, each field has its number before it: flags, UUID, transaction number, tag.
---@param bytes string
---@param at integer
---@return string origin
---@return integer number
local function tagged_gtid(bytes, at)
  local values = {}
  for i = 1, 25 do values[i], at = varint(bytes, at) end
  return uuid_of(string.char(unpack(values, 7, 22))) .. tag_at(bytes, at), values[24] / 2
end

local origins = {}

---@param bytes string
---@param at integer
---@param kind integer
---@return string origin
---@return integer number
function format.gtid(bytes, at, kind)
  local body = at + HEADER
  if kind == format.TAGGED_GTID then return tagged_gtid(bytes, body) end
  if kind == format.MARIADB_GTID then
    return ("%d-%d"):format(u32(bytes, body + 8), u32(bytes, at + 5)), u64(bytes, body)
  end
  local raw = bytes:sub(body + 1, body + 16)
  origins[raw] = origins[raw] or uuid_of(raw)
  return origins[raw], u64(bytes, body + 17)
end

--- The flags of MariaDB's GTID event.
---@param bytes string
---@param at integer
---@return boolean is_open  false: one statement follows, without a COMMIT
---@return boolean has_ddl
function format.gtid_flags(bytes, at)
  local flags = byte(bytes, at + HEADER + 12)
  return band(flags, 1) == 0, band(flags, 32) ~= 0
end

--- The content of Previous_gtids or Gtid_list.
---@param bytes string
---@param at integer
---@param kind integer
---@return string
function format.earlier_gtids(bytes, at, kind)
  local set, body = {}, at + HEADER
  if kind == format.GTID_LIST then
    for entry = body + 4, body + 16 * (u32(bytes, body) % 0x10000000), 16 do
      sets.add(set, ("%d-%d"):format(u32(bytes, entry), u32(bytes, entry + 4)), 0, u64(bytes, entry + 8))
    end
    return sets.text(set)
  end
  local has_tags = byte(bytes, body + 7) == 1
  at = body + 8
  for _ = 1, u32(bytes, has_tags and body + 1 or body) do
    local uuid, tag = uuid_of(bytes:sub(at, at + 15)), ""
    at = at + 16
    if has_tags then tag, at = tag_at(bytes, at) end
    for i = 1, u64(bytes, at) do
      sets.add(set, uuid .. tag, u64(bytes, at + 16 * i - 8), u64(bytes, at + 16 * i) - 1)
    end
    at = at + 8 + 16 * u64(bytes, at)
  end
  return sets.text(set)
end

--- The text of a Query event.
---@param bytes string
---@param at integer
---@param size integer  without the checksum
---@return string
function format.statement(bytes, at, size)
  local body = at + HEADER
  local low, high = byte(bytes, body + 11, body + 12)
  return bytes:sub(body + 14 + low + high * 256 + byte(bytes, body + 8), at + size - 1)
end

---@class mysql_ha.LogDescription
---@field event string  without the flag "in use", which its checksum does not cover
---@field version string
---@field server_id string
---@field created integer  seconds since 1970
---@field checksum integer  the size of each event's checksum
---@field is_of_relay_log boolean  the replica wrote it, so it does not describe the source's events

---@param event string  a Format_description event
---@return mysql_ha.LogDescription
function format.description(event)
  local flags = byte(event, 18)
  return { event = event:sub(1, 17) .. string.char(band(flags, 0xFE)) .. event:sub(19),
    version = event:sub(22, 71):match("^%Z*"), server_id = ("%d"):format(u32(event, 6)), created = u32(event, 1),
    checksum = byte(event, -5) == 1 and 4 or 0, is_of_relay_log = band(flags, 0x40) ~= 0 }
end

return format
