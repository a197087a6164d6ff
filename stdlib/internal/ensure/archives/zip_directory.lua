-- Reads the members of a zip archive from its central directory (PKWARE's APPNOTE.TXT, sections 4.3 to 4.6).
-- Not libarchive: it slows every start (host/runtime/base/tar.hpp), and cannot wait for the parts of a file on a host.
local native = ...

local source = native.internal("ensure/content/source")

---@class ensure.ZipMember
---@field name string  with "/" as the separator
---@field type "file"|"directory"|"link"
---@field mode integer  without setuid and setgid, as unzip makes it: the format has no owners
---@field modified integer  seconds since 1970
---@field is_deflated boolean  false: it is stored
---@field crc string  four bytes, as the archive has them
---@field size integer
---@field packed_size integer
---@field offset integer  of its local header

---@class ensure.Zip
---@field file ensure.Source
---@field size integer
---@field timeout number
---@field refuse fun(reason: string)
---@field window string  the part of the file that was read last
---@field window_at integer
local Zip = {}
Zip.__index = Zip

local WINDOW = 2 * 1024 * 1024
local IN_ZIP64 = 0xffffffff
local UNIX_SYSTEMS = { [3] = true, [19] = true }
local TYPES = { [0] = "file", [4] = "directory", [8] = "file", [10] = "link" }
local METHODS = { [9] = "Deflate64", [12] = "bzip2", [14] = "LZMA", [93] = "zstd", [95] = "xz", [98] = "PPMd" }

--- A little-endian number.
---@param bytes string
---@param offset integer  from 0, as in the specification
---@param size integer
---@return integer
local function number_at(bytes, offset, size)
  local value = 0
  for i = offset + size, offset + 1, -1 do value = value * 256 + (bytes:byte(i) or 0) end
  return value
end

---@param offset integer
---@param size integer  at most 2MiB
---@return string
function Zip:read(offset, size)
  if offset < 0 or offset + size > self.size then self.refuse("the zip archive is truncated or damaged") end
  if offset < self.window_at or offset + size > self.window_at + #self.window then
    self.window_at, self.window = offset, source.examine(self.file, { what = "read " .. self.file.path,
      script = native.internal("ensure/archives/archive_scripts").PART, timeout = self.timeout,
      args = { "zip part", ("%d"):format(offset + 1), ("%d"):format(WINDOW) } })
    if #self.window < size then self.refuse("the file was changed while it was read") end
  end
  return self.window:sub(offset - self.window_at + 1, offset - self.window_at + size)
end

--- The offset and the size of the central directory.
---@return integer
---@return integer
function Zip:find_directory()
  -- The end record has 22 bytes, and a comment of up to 64KiB.
  local tail_at = math.max(self.size - 22 - 0xffff, 0)
  local tail, found = self:read(tail_at, self.size - tail_at), nil
  for position in tail:gmatch("()PK\5\6") do
    local stop = position + 21 + number_at(tail, position + 19, 2)
    if stop <= #tail then found = position - 1 end
    if stop == #tail then break end
  end
  if not found then self.refuse("the zip archive is truncated") end
  local record, locator_at = tail:sub(found + 1), tail_at + found - 20
  local locator = locator_at >= 0 and self:read(locator_at, 20) or ""
  local is_zip64 = locator:sub(1, 4) == "PK\6\7"
  if is_zip64 and number_at(locator, 16, 4) > 1 or not is_zip64 and number_at(record, 4, 2) > 0 then
    self.refuse("it is one part of a split zip archive; join the parts with `zip -s 0`")
  end
  if not is_zip64 then return number_at(record, 16, 4), number_at(record, 12, 4) end
  record = self:read(number_at(locator, 8, 8), 56)
  if record:sub(1, 4) ~= "PK\6\6" then self.refuse("the end record of the zip archive is damaged") end
  return number_at(record, 48, 8), number_at(record, 40, 8)
end

---@param extra string
---@return table<integer, string>  the data of each field, by its id
local function extra_fields(extra)
  local fields, at = {}, 0
  while at + 4 <= #extra do
    local size = number_at(extra, at + 2, 2)
    fields[number_at(extra, at, 2)], at = extra:sub(at + 5, at + 4 + size), at + 4 + size
  end
  return fields
end

--- An MS-DOS time has no zone. It counts as UTC, so that all targets get the same one.
---@param time integer
---@param date integer
---@return integer
local function seconds_of(time, date)
  local year, month = 1980 + bit.rshift(date, 9), bit.band(bit.rshift(date, 5), 15)
  local midnight = native.internal("calendar").midnight(year, month >= 1 and month <= 12 and month or 1,
    math.max(bit.band(date, 31), 1))
  return midnight + bit.rshift(time, 11) * 3600 + bit.band(bit.rshift(time, 5), 63) * 60 + bit.band(time, 31) * 2
end

---@param stored string
---@param unicode string?  Info-ZIP's field with the name in UTF-8; outdated unless it has the CRC of `stored`
---@param is_unix boolean
---@return string
function Zip:name_of(stored, unicode, is_unix)
  local is_current = unicode and unicode:sub(2, 5) == native.digest("crc32", stored):reverse()
  local name = unicode and is_current and #unicode > 5 and unicode:sub(6) or stored
  if name == "" or name:find("\0", 1, true) then self.refuse("the name of a member is empty, or has a NUL byte") end
  if is_unix then return name end
  if not native.is_utf8(name) then
    self.refuse(("the name of the member %s is in an unknown code page; create the archive with UTF-8 names"):format(
      native.describe(name)))
  end
  -- Windows PowerShell separates with backslashes.
  return (name:gsub("\\", "/"))
end

--- Returns the member whose central header is at this offset, and the offset of the next one.
---@param at integer
---@return ensure.ZipMember
---@return integer
function Zip:member_at(at)
  local head = self:read(at, 46)
  if head:sub(1, 4) ~= "PK\1\2" then self.refuse("the directory of the zip archive is damaged") end
  local name_size, extra_size, method = number_at(head, 28, 2), number_at(head, 30, 2), number_at(head, 10, 2)
  local is_unix, extra = UNIX_SYSTEMS[head:byte(6)] or false, extra_fields(self:read(at + 46 + name_size, extra_size))
  local name = self:name_of(self:read(at + 46, name_size), extra[0x7075], is_unix)
  local function refuse(problem) self.refuse(("the member %s %s"):format(native.describe(name), problem)) end
  if number_at(head, 8, 2) % 2 == 1 then refuse("is encrypted") end
  if method ~= 0 and method ~= 8 then
    refuse(("is compressed with %s; create the archive with Deflate"):format(METHODS[method] or ("method " .. method)))
  end
  local unix, stamp = is_unix and number_at(head, 40, 2) or 0, extra[0x5455] or ""
  local type = name:sub(-1) == "/" and "directory" or TYPES[bit.rshift(unix, 12)]
  if not type then refuse("is not a file, directory or link") end
  local member = { name = name, type = type, is_deflated = method == 8, crc = head:sub(17, 20),
    mode = unix % 512 > 0 and unix % 512 or tonumber(type == "directory" and "755" or "644", 8),
    modified = #stamp >= 5 and stamp:byte() % 2 == 1 and number_at(stamp, 1, 4)
      or seconds_of(number_at(head, 12, 2), number_at(head, 14, 2)),
    size = number_at(head, 24, 4), packed_size = number_at(head, 20, 4), offset = number_at(head, 42, 4) }
  local large = extra[1] or ""
  for _, field in ipairs { "size", "packed_size", "offset" } do
    if member[field] == IN_ZIP64 and #large >= 8 then member[field], large = number_at(large, 0, 8), large:sub(9) end
  end
  return member, at + 46 + name_size + extra_size + number_at(head, 32, 2)
end

--- In the order of their data.
---@return ensure.ZipMember[]
function Zip:members()
  local at, size = self:find_directory()
  local members, stop = {}, at + size
  while at < stop do members[#members + 1], at = self:member_at(at) end
  table.sort(members, function(one, other) return one.offset < other.offset end)
  return members
end

--- The offset of a member's data, which follows its local header.
---@param member ensure.ZipMember
---@return integer
function Zip:data_of(member)
  local head = self:read(member.offset, 30)
  if head:sub(1, 4) ~= "PK\3\4" then
    self.refuse(("the header of the member %s is damaged"):format(native.describe(member.name)))
  end
  return member.offset + 30 + number_at(head, 26, 2) + number_at(head, 28, 2)
end

---@param file ensure.Source
---@param size integer
---@param timeout number
---@param refuse fun(reason: string)  raises
---@return ensure.Zip
return function(file, size, timeout, refuse)
  return setmetatable({ file = file, size = size, timeout = timeout, refuse = refuse, window = "", window_at = 0 }, Zip)
end
