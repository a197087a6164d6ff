-- Finds the complete transactions in binary logs and relay logs. mysqlbinlog cannot do that: it prints half a
-- transaction like a whole one, and its text does not show reliably where a statement ends.
local format, skim = require "mysql_ha.lib.salvage.format", require "mysql_ha.lib.salvage.skim"
local ops = require "ops"

local byte, u32, HEADER = string.byte, format.u32, format.HEADER

-- More unwanted bytes than SMALL are skimmed.
local CHUNK, SMALL = 4 * 2 ^ 20, 2 ^ 15
local GTIDS = { [format.GTID] = true, [format.TAGGED_GTID] = true, [format.MARIADB_GTID] = true }
local ENDS = { [format.XID] = true, [format.XA_PREPARE] = true, [format.PAYLOAD] = true }
-- Events about the log. In a relay log they may stand inside a transaction, and have the replica's kind of checksum.
local CONTROL = { [format.STOP] = true, [format.ROTATE] = true, [format.DESCRIPTION] = true,
  [format.PREVIOUS_GTIDS] = true, [format.CHECKPOINT] = true, [format.GTID_LIST] = true,
  [format.START_ENCRYPTION] = true }
local ENCRYPTED = "is encrypted, and only a running server can read it"

---@class mysql_ha.LogFile
---@field machine any  an ssh connection, or the module `local`
---@field path string
---@field size integer

---@class mysql_ha.Transaction
---@field origin string
---@field number integer
---@field last integer?  it stands for the unwanted transactions from `number` to this one
---@field events string[]?  only if `keeps` asked for them
---@field size integer?  of its events so far
---@field description mysql_ha.LogDescription
---@field is_open boolean?  it needs an event that ends it; nil: its first statement will tell
---@field has_ddl boolean?  only known for MariaDB; temporary tables do not count
---@field has_rows boolean?
---@field loads_file boolean?  it has LOAD DATA as a statement
---@field has_comment boolean?  a line of a statement may begin with #, like the comments of mysqlbinlog

---@class mysql_ha.LogScan
---@field description mysql_ha.LogDescription?  the first one
---@field before string?  the GTIDs of the earlier files
---@field ending "stop"|"rotate"|"zeros"|nil  nil: the file was not closed
---@field is_torn boolean?  it ends inside a transaction or an event
---@field problem string?  a clause without its subject; the rest of the file was not read
---@field is_unreadable boolean?  the problem is no damage
---@field is_too_large boolean?  the problem is a transaction beyond `most_bytes`
---@field has_incident boolean?  the server has noted that changes are missing in the log

---@class mysql_ha.LogReader
---@field kind "binary"|"relay"|"copy"  only in "binary" do the events have their own positions
---@field keeps fun(origin: string, number: integer): boolean
---@field each fun(transaction: mysql_ha.Transaction)  gets every complete one
---@field wanted mysql_ha.Ranges?  given: the others may be skimmed
---@field is_thorough boolean?  true: verify the checksums that mysqlbinlog verifies otherwise
---@field most_bytes integer?  of a transaction that it keeps
---@field description mysql_ha.LogDescription?
---@field open mysql_ha.Transaction?

local reader = {}

---@param file mysql_ha.LogFile
---@param offset integer
---@param size integer
---@return string  fewer bytes at the end of the file
function reader.bytes(file, offset, size)
  size = math.min(size, file.size - offset)
  if size <= 0 then return "" end
  return file.machine:read({ "dd", "if=" .. file.path, "bs=1M", "iflag=skip_bytes,count_bytes",
    ("skip=%d"):format(offset), ("count=%d"):format(size) }, { max_output = size + 4096, timeout = "1h" }).stdout
end

---@param file mysql_ha.LogFile
---@param offset integer
---@param has fun(bytes: string, offset: integer): any
---@return boolean
local function rest_has(file, offset, has)
  for from = offset, file.size - 1, CHUNK do
    if has(reader.bytes(file, from, CHUNK + HEADER), from) then return true end
  end
  return false
end

---@param bytes string
---@return integer?
local function has_data(bytes) return (bytes:find("%Z")) end

--- Finds a GTID event of MariaDB that knows its own position.
---@param bytes string
---@param offset integer
---@return boolean
local function has_gtid_event(bytes, offset)
  for at in bytes:gmatch("()\162.....%z%z%z....") do
    if u32(bytes, at + 9) == (offset + at - 5 + u32(bytes, at + 5)) % 2 ^ 32 then return true end
  end
  return false
end

--- Notes a bad event. After a power failure a file may end in zeros, which is no damage.
---@param scan mysql_ha.LogScan
---@param file mysql_ha.LogFile
---@param offset integer
---@param size integer  of the bad part
local function note_bad(scan, file, offset, size)
  if rest_has(file, offset + size - 1, has_data) then
    scan.problem = ("is damaged at byte %d"):format(offset)
  else
    scan.ending = "zeros"
  end
end

---@param open mysql_ha.Transaction
---@param statement string
---@return boolean  it ends the transaction
local function ends_with(open, statement)
  if open.events and ("\n" .. statement):find("\n#", 1, true) then open.has_comment = true end
  if open.has_ddl and statement:upper():find("^%u[%u%s]*TEMPORARY%s") then open.has_ddl = false end
  if open.is_open then return statement == "COMMIT" or statement == "ROLLBACK" end
  -- MySQL logs CREATE TABLE ... SELECT as the last form, followed by the rows.
  open.is_open = open.is_open == nil and (statement == "BEGIN" or statement:sub(1, 9) == "XA START "
    or statement:sub(1, 13) == "CREATE TABLE " and statement:sub(-18) == " START TRANSACTION")
  return not open.is_open
end

---@param state mysql_ha.LogReader
---@param scan mysql_ha.LogScan
---@param event string
---@param kind integer
local function take_control(state, scan, event, kind)
  if kind == format.DESCRIPTION then
    local description = format.description(event)
    scan.description = scan.description or description
    if not (state.description and description.is_of_relay_log) then state.description = description end
  elseif kind == format.START_ENCRYPTION and byte(event, 18) < 0x80 then  -- a server that decrypts sets that flag
    scan.problem, scan.is_unreadable = ENCRYPTED, true
  elseif (kind == format.PREVIOUS_GTIDS or kind == format.GTID_LIST) and state.kind ~= "relay" then
    scan.before = scan.before or format.earlier_gtids(event, 1, kind)
  end
  scan.ending = kind == format.STOP and "stop" or kind == format.ROTATE and "rotate" or nil
end

---@param state mysql_ha.LogReader
---@param scan mysql_ha.LogScan
---@param bytes string
---@param at integer
---@param size integer
local function take(state, scan, bytes, at, size)
  local kind, open, description = byte(bytes, at + 4), state.open, state.description
  ---@cast description -nil
  if GTIDS[kind] then
    -- A replica that reconnects fetches a partial transaction again.
    if open and state.kind ~= "relay" then
      scan.problem = ("has only a part of transaction %d of %s"):format(open.number, open.origin)
    end
    local origin, number = format.gtid(bytes, at, kind)
    open = { origin = origin, number = number, description = description,
      events = state.keeps(origin, number) and {} or nil }
    if kind == format.MARIADB_GTID then open.is_open, open.has_ddl = format.gtid_flags(bytes, at) end
    state.open = open
  elseif kind == format.INCIDENT then
    scan.has_incident, state.open = true, nil
    return
  elseif kind == format.ANONYMOUS_GTID or not open and state.kind ~= "relay" then
    scan.problem, scan.is_unreadable = "has changes without a GTID", true
    return
  end
  if not open then return end
  if open.events then
    open.events[#open.events + 1], open.size = bytes:sub(at, at + size - 1), (open.size or 0) + size
  end
  local is_last = ENDS[kind]
  if kind == format.QUERY then
    is_last = ends_with(open, format.statement(bytes, at, size - description.checksum))
  elseif kind == format.COMPRESSED_QUERY then
    is_last, open.has_comment = not open.is_open, true
  elseif kind == format.LOAD_DATA then
    open.loads_file = true
  elseif kind == format.TABLE_MAP then
    open.has_rows = true
  end
  if is_last then
    state.open = nil
    state.each(open)
  end
end

--- Checksums are slow in Lua. They are verified where the reader relies on the content, and where zeros may begin.
---@param state mysql_ha.LogReader
---@param bytes string
---@param at integer
---@param size integer
---@return boolean
local function is_intact(state, bytes, at, size)
  local kind = byte(bytes, at + 4)
  if kind == format.DESCRIPTION or state.kind == "relay" and CONTROL[kind] then return true end
  if not state.description then return false end
  local matters = GTIDS[kind] or CONTROL[kind] or state.is_thorough and size < 1024
    or byte(bytes, at + size - 1) == 0 and (byte(bytes, at + size + 4) or 0) == 0
  return not matters or state.description.checksum == 0 or format.has_right_checksum(bytes, at, size)
end

--- Reads the next file of a log. A torn end is no problem.
---@param state mysql_ha.LogReader
---@param file mysql_ha.LogFile
---@param only_head boolean?  true: stop when the earlier GTIDs are known
---@return mysql_ha.LogScan
function reader.scan(state, file, only_head)
  local scan, bytes, base, offset = {}, reader.bytes(file, 0, 2 * SMALL), 0, #format.MAGIC
  if bytes:sub(1, 4) == format.ENCRYPTED_MAGIC then return { problem = ENCRYPTED, is_unreadable = true } end
  if #bytes >= 4 and bytes:sub(1, 4) ~= format.MAGIC then
    note_bad(scan, file, 0, 1)
    return scan
  end
  local is_relay, has_positions, skim_from, count = state.kind == "relay", state.kind == "binary", SMALL, 0
  while offset + HEADER <= file.size and not scan.problem and not (only_head and scan.before) do
    local at = offset - base + 1
    local size = at + HEADER - 1 <= #bytes and u32(bytes, at + 9) or nil
    local position = size and u32(bytes, at + 13)  -- MariaDB 11.4 leaves it 0 inside a transaction
    if size and (size < HEADER or has_positions and position ~= 0 and position ~= (offset + size) % 2 ^ 32) then
      note_bad(scan, file, offset, HEADER)
      break
    elseif size and offset + size > file.size then
      if has_positions and position == 0 and rest_has(file, offset, has_gtid_event) then
        note_bad(scan, file, offset, HEADER)
      end
      break
    elseif size and state.open and state.open.size and state.open.size + size > (state.most_bytes or math.huge) then
      scan.problem, scan.is_too_large = "has a transaction of more than " .. ops.size_text(state.most_bytes), true
    elseif not size or at + size - 1 > #bytes then
      bytes, base = reader.bytes(file, offset, math.max(CHUNK, size or 0)), offset
      if #bytes < (size or HEADER) then scan.problem = "became shorter while it was read" end
    elseif not is_intact(state, bytes, at, size) then
      note_bad(scan, file, offset, size)
      break
    elseif state.wanted and offset >= skim_from and not state.open and GTIDS[byte(bytes, at + 4)] then
      local after = offset  ---@type integer?
      if not state.keeps(format.gtid(bytes, at, byte(bytes, at + 4))) then after = skim(state, file, offset) end
      offset, skim_from = after or offset, after and after + SMALL or math.huge
    else
      if CONTROL[byte(bytes, at + 4)] then
        take_control(state, scan, bytes:sub(at, at + size - 1), byte(bytes, at + 4))
      else
        take(state, scan, bytes, at, size)
      end
      offset, count = offset + size, count + 1
      if count % 100 == 0 then ops.sleep(0) end  -- for the other fibers
    end
  end
  scan.is_torn = state.open ~= nil or offset ~= file.size
  if not is_relay or offset ~= file.size then state.open = nil end
  return scan
end

--- Reads only the beginning of a binary log.
---@param file mysql_ha.LogFile
---@return mysql_ha.LogScan
function reader.head(file)
  return reader.scan({ kind = "binary", keeps = function() return false end, each = function() end }, file, true)
end

return reader
