-- Turns a zip archive into a .tar.gz. So it gets the checks, the extraction and the undo of a tar archive, and no
-- machine needs unzip, whose versions differ in names and links.
--
-- Nothing is decompressed here. A gzip file may consist of several gzip members, and each has what a zip member has: a
-- Deflate stream, a CRC-32 and a size. gzip verifies them when tar lists the result.
local native = ...

local open_zip = native.internal("ensure/archives/zip_directory")
local Spool = native.internal("ensure/content/spool")
local with_local_reads = native.internal("with_local_reads")

local zip_to_tar = {}

local NAME = "zip.tar.gz"
local GZIP_HEADER = "\31\139\8\0\0\0\0\0\0\3"
--- The limit of a Deflate block without compression.
local BLOCK = 0xffff
local LONGEST_LINK = 4095
local TYPE_FLAGS = { file = "0", link = "2", directory = "5" }

---@param value integer
---@param size integer
---@return string
local function little_endian(value, size)
  local bytes = {}
  for i = 1, size do bytes[i], value = value % 256, math.floor(value / 256) end
  return string.char(unpack(bytes))
end

---@param size integer
---@return string
local function padding(size) return ("\0"):rep(-size % 512) end

---@param member ensure.ZipMember
---@return string
local function headers_of(member)
  local size = member.type == "file" and member.size or 0
  return native.tar_header(member.name, TYPE_FLAGS[member.type], size, member.mode, member.modified)
end

--- Adds a gzip member. `read(offset, size)` returns a part of its `packed_size` bytes.
---@param spool ensure.Spool
---@param data { is_deflated: boolean?, packed_size: integer, size: integer, crc: string }
---@param read fun(offset: integer, size: integer): string
local function add_gzip(spool, data, read)
  spool:add(GZIP_HEADER)
  for at = 0, math.max(data.packed_size - 1, 0), BLOCK do
    local size = math.min(BLOCK, data.packed_size - at)
    -- Some programs write no stream at all for an empty file.
    if not data.is_deflated or size == 0 then
      spool:add((at + size == data.packed_size and "\1" or "\0") .. little_endian(size + (BLOCK - size) * 0x10000, 4))
    end
    spool:add(read(at, size))
  end
  spool:add(data.crc .. little_endian(data.size, 4))
end

---@param spool ensure.Spool
---@param bytes string
local function add_text(spool, bytes)
  add_gzip(spool, { packed_size = #bytes, size = #bytes, crc = native.digest("crc32", bytes):reverse() },
    function(at, size) return bytes:sub(at + 1, at + size) end)
end

---@param file ensure.Source
---@param size integer  of that file
---@param timeout number
---@param refuse fun(reason: string)  raises
---@return ensure.Source  a temporary file of this machine
function zip_to_tar.convert(file, size, timeout, refuse)
  local zip = open_zip(file, size, timeout, refuse)
  local spool = Spool.new(NAME, "convert " .. (file.url or file.path), timeout)
  local pending, read_up_to = "", 0
  for _, member in ipairs(zip:members()) do
    -- Shared data lets a small archive fill a disk.
    if member.offset < read_up_to then
      refuse(("the member %s overlaps another one"):format(native.describe(member.name)))
    end
    local start = zip:data_of(member)
    local function add_data(before)
      add_text(spool, pending .. before)
      add_gzip(spool, member, function(at, count) return zip:read(start + at, count) end)
    end
    if member.type == "file" then
      add_data(headers_of(member))
      pending = padding(member.size)
    elseif member.type == "link" then
      if member.size == 0 or member.size > LONGEST_LINK then
        refuse(("the link %s has a target of %d bytes"):format(native.describe(member.name), member.size))
      end
      -- The target may be compressed, so it becomes the data of a record for long targets.
      add_data(native.tar_header("././@LongLink", "K", member.size + 1, member.mode, member.modified))
      pending = "\0" .. padding(member.size + 1) .. headers_of(member)
    else
      add_text(spool, pending .. headers_of(member))
      pending = ""
    end
    read_up_to = start + member.packed_size
  end
  add_text(spool, pending .. ("\0"):rep(1024))
  spool:flush()
  return { path = spool.path, size = spool.size, is_temporary = true,
    sha256 = with_local_reads(native.globals.require("local").checksum, spool.path, { timeout = timeout }) }
end

--- For a plan that cannot read the archive yet: a file that does not exist, so that a saved plan lists its upload and
--- accepts any content.
---@return ensure.Source
function zip_to_tar.placeholder()
  local path = Spool.new(NAME, "convert", 0).path
  native.internal("plan/certain").expect_file(path)
  return { path = path, size = 0, sha256 = "" }
end

return zip_to_tar
