-- Reads a subtree from a backup as a server does at its start: it loads the snapshot, and applies the later logs.
local machine, tables = require "local", require "ops.table"
local format, nodes = require "zookeeper.lib.format", require "zookeeper.lib.tree.nodes"
local stop_point = require "zookeeper.lib.tree.stop_point"

local stored = {}

local CREATE, DELETE, SET_DATA, SET_ACL, MULTI, CREATE_2, ERROR = 1, 2, 5, 7, 14, 15, -1
local CREATE_CONTAINER, DELETE_CONTAINER, CREATE_WITH_TTL = 19, 20, 21
local PERMISSIONS = { { "c", 4 }, { "d", 8 }, { "r", 1 }, { "w", 2 }, { "a", 16 } }
local NO_SESSION, CONTAINER, OPEN_ACL_ID = ("\0"):rep(8), "\128" .. ("\0"):rep(7), ("\255"):rep(8)

--- Reads the values of Jute, ZooKeeper's serialisation.
---@class zookeeper.Decoder
---@field take fun(count: integer): string
local Decoder = {}
Decoder.__index = Decoder

---@param bytes string
---@return zookeeper.Decoder
local function decoder_of(bytes)
  local position = 1
  return setmetatable({ take = function(count)
    position = position + count
    return bytes:sub(position - count, position - 1)
  end }, Decoder)
end

---@return integer
function Decoder:integer()
  local b1, b2, b3, b4 = self.take(4):byte(1, 4)
  if not b4 then error("a record of the backup ends too early; it has an unknown format", 0) end
  return (((b1 < 128 and b1 or b1 - 256) * 256 + b2) * 256 + b3) * 256 + b4
end

---@return string|false  false: null
function Decoder:buffer()
  local length = self:integer()
  return length >= 0 and self.take(length)
end

---@return string
function Decoder:text() return self:buffer() or "" end

---@return string
function Decoder:acl()
  local entries = {}
  for i = 1, self:integer() do
    local bits, letters = self:integer(), ""
    for _, permission in ipairs(PERMISSIONS) do
      if math.floor(bits / permission[2]) % 2 == 1 then letters = letters .. permission[1] end
    end
    local scheme = self:text()
    entries[i] = { permissions = letters, scheme = scheme, id = self:text() }
  end
  return nodes.acl_text(entries)
end

--- The field of the owner also marks containers and nodes with a time to live, which no session owns.
---@param owner string
---@return boolean
local function is_session(owner) return owner ~= NO_SESSION and owner ~= CONTAINER and owner:sub(1, 3) ~= "\255\0\0" end

---@param bytes string  eight of them
---@return string
local function zxid_of(bytes) return ("%08x%08x"):format(format.uint32(bytes, 1), format.uint32(bytes, 5)) end

--- A node of a snapshot, or what a transaction does to one node.
---@class zookeeper.Write
---@field kind "create"|"delete"|"data"|"acl"
---@field path string
---@field data string|false|nil
---@field acl string?
---@field acl_version integer?
---@field is_ephemeral boolean?
---@field zxid string?  in a snapshot: of the last write of the data

---@param path string
---@param each fun(write: zookeeper.Write)
local function load_snapshot(path, each)
  if path:find("%.gz$") then
    local unpacked = machine.temp { type = "file" }
    machine.read({ "sh", "-c", 'gzip -dc -- "$0" >"$1"', path, unpacked }, { timeout = "1h" })
    path = unpacked
  end
  local input = setmetatable({ take = format.reader(path) }, Decoder)
  -- The header has 16 bytes, and each session 12.
  input.take(16)
  input.take(12 * input:integer())
  local acls = { [OPEN_ACL_ID] = nodes.OPEN }
  for _ = 1, input:integer() do
    local id = input.take(8)
    acls[id] = input:acl()
  end
  -- The root has an empty path here, and "/" ends the nodes.
  for name in input.text, input do
    if name == "/" then return end
    local data, acl, stat = input:buffer(), acls[input.take(8)], input.take(60)
    each { kind = "create", path = name == "" and "/" or name, data = data, acl = acl, zxid = zxid_of(stat:sub(9, 16)),
      acl_version = format.uint32(stat, 41), is_ephemeral = is_session(stat:sub(45, 52)) }
  end
end

---@param kind integer
---@param input zookeeper.Decoder
---@param each fun(write: zookeeper.Write)
local function decode(kind, input, each)
  if kind == CREATE or kind == CREATE_2 or kind == CREATE_CONTAINER or kind == CREATE_WITH_TTL then
    local path, data, acl = input:text(), input:buffer(), input:acl()
    local is_ephemeral = (kind == CREATE or kind == CREATE_2) and input.take(1) == "\1"
    each { kind = "create", path = path, data = data, acl = acl, acl_version = 0, is_ephemeral = is_ephemeral }
  elseif kind == DELETE or kind == DELETE_CONTAINER then
    each { kind = "delete", path = input:text() }
  elseif kind == SET_DATA then
    local path = input:text()
    each { kind = "data", path = path, data = input:buffer() }
  elseif kind == SET_ACL then
    local path, acl = input:text(), input:acl()
    each { kind = "acl", path = path, acl = acl, acl_version = input:integer() }
  elseif kind == MULTI then
    local parts = {}
    for i = 1, input:integer() do
      local part_kind = input:integer()
      -- A failed transaction is in the log too, and has changed nothing.
      if part_kind == ERROR then return end
      parts[i] = { part_kind, decoder_of(input:text()) }
    end
    for _, part in ipairs(parts) do decode(part[1], part[2], each) end
  end
end

--- A snapshot also has some effects of later transactions. Applying all of them in order still ends in the right
--- state, because each one sets a whole value.
---@param tree table<string, zookeeper.Write>
---@param write zookeeper.Write
local function apply(tree, write)
  local node = tree[write.path]
  if write.kind == "create" or write.kind == "delete" then
    tree[write.path] = write.kind == "create" and write or nil
  elseif node and write.kind == "data" then
    node.data = write.data
  elseif node then
    node.acl, node.acl_version = write.acl, write.acl_version
  end
end

--- Whether the snapshot has the effect of a deletion or an ACL that is left out. Neither leaves a zxid in it.
---@param tree table<string, zookeeper.Write>
---@param write zookeeper.Write
---@return boolean
local function is_in_snapshot(tree, write)
  local node = tree[write.path]
  if not node then return write.kind ~= "create" end
  return write.kind == "acl" and node.acl_version >= write.acl_version
end

--- What the logs show beside the nodes.
---@class zookeeper.Reading
---@field stop string?  the zxid of the first transaction that was left out
---@field is_too_late boolean?  the backup's snapshot may have effects of transactions that were left out
---@field deletion { zxid: string, time: number }?  where the last deletion of the whole subtree began

--- The node `top` and all below it, parents first, without ephemeral nodes.
---@param directory string
---@param backup zookeeper.Backup  verified
---@param top string
---@param before zookeeper.StopPoint?
---@return zookeeper.Node[]
---@return zookeeper.Reading
function stored.read(directory, backup, top, before)
  local tree, reading, created_later, deleting = {}, {}, {}, {}
  -- `passed` is the last logged transaction before the stop.
  local newest_in_snapshot, passed = "", ("0"):rep(16)
  ---@param path string
  ---@return boolean
  local function is_wanted(path) return nodes.is_within(path, top) and not nodes.is_internal(path) end

  ---@param write zookeeper.Write
  local function take_from_snapshot(write)
    if not is_wanted(write.path) then return end
    tree[write.path] = write
    if write.zxid > newest_in_snapshot then newest_in_snapshot = write.zxid end
  end

  ---@param write zookeeper.Write
  local function leave_out(write)
    if not created_later[write.path] and is_in_snapshot(tree, write) then reading.is_too_late = true end
    if write.kind == "create" then created_later[write.path] = true end
  end

  ---@param zxid string
  ---@param time number
  ---@param transaction string
  local function take_from_log(zxid, time, transaction)
    if before and not reading.stop and stop_point.is_reached(before, zxid, time) then reading.stop = zxid end
    if not reading.stop then passed = zxid end
    if zxid <= backup.start then return end
    local input = decoder_of(transaction)
    -- The session, its counter, the zxid and the time.
    local session = input.take(28):sub(1, 8)
    decode(input:integer(), input, function(write)
      if not is_wanted(write.path) then return end
      if reading.stop then return leave_out(write) end
      -- A subtree is deleted from its leaves, in many transactions of one session.
      deleting[session] = write.kind == "delete" and (deleting[session] or { zxid = zxid, time = time }) or nil
      if write.kind == "delete" and write.path == top then reading.deletion = deleting[session] end
      apply(tree, write)
    end)
  end

  take_from_snapshot { kind = "create", path = "/", data = "", acl = nodes.OPEN, acl_version = 0, zxid = "" }
  for _, file in ipairs(backup.files) do
    local path = directory .. "/" .. file.name
    if file.name:find("^snapshot") then
      load_snapshot(path, take_from_snapshot)
    else
      format.scan_log({ path = path, size = file.size }, nil, take_from_log)
    end
  end
  local stop = before and (before.zxid or reading.stop)
  if stop and (stop <= backup.start or stop <= newest_in_snapshot) then reading.is_too_late = true end
  -- Only the logs show when the last transaction of the snapshot was.
  if before and before.time and passed < backup.start then reading.is_too_late = true end
  local list = {}
  for _, path in ipairs(tables.keys(tree)) do
    local node = tree[path]
    if not node.is_ephemeral then
      if not node.acl then error("the backup lacks the ACL of " .. path .. "; use another one", 0) end
      list[#list + 1] = { path = path, data = node.data, acl = node.acl }
    end
  end
  return list, reading
end

return stored
