-- A directory of this machine that a step sends: its entries with their checksums, and tar archives of them.
local native = ...

local frames = native.internal("process/frame")
local states = native.internal("ensure/paths/states")
local text = native.internal("front/text")
local with_local_reads = native.internal("with_local_reads")
local machine = native.globals.require("local")

---@class ensure.TreeEntry: ensure.Source
---@field name string  below the directory
---@field type "file"|"directory"|"link"
---@field detail string?  a file's SHA-256, a link's target
---@field number integer  its position
---@field is_executable boolean?
---@field has_private_key boolean?

---@class ensure.TreeSource: ensure.Source
---@field entries ensure.TreeEntry[]  by name, so a directory comes before its content

local tree_source = {}

--- directory -> its latest listing, and the tree that was read for it
local known = {}

---@param directory string
---@param info table  FileInfo
---@param number integer
---@return ensure.TreeEntry
local function read_entry(directory, info, number)
  local entry = { name = info.name, type = info.type, path = directory .. "/" .. info.name, size = info.size or 0,
    detail = info.target, number = number, mode = info.mode }
  local problem = (info.name .. (info.target or "")):find("%c") and "has a control character in its name or target"
    or not text.find({ "file", "directory", "link" }, info.type) and "is not a file, directory or link"
  if problem then frames.fail("ensure.refused", ("%s %s"):format(native.printable(entry.path), problem)) end
  if info.type ~= "file" then return entry end
  local content = info.size <= states.SMALL and with_local_reads(machine.read_file, entry.path)
  entry.sha256 = content and native.sha256(content)
    or with_local_reads(machine.checksum, entry.path, { timeout = "10m" })
  entry.detail, entry.is_executable = entry.sha256, info.mode:find("[1357]%d%d$") ~= nil
  entry.has_private_key = content and native.internal("secrets/classifier").has_private_key(content)
  return entry
end

---@param entries ensure.TreeEntry[]
---@param digests table<ensure.TreeEntry, string?>  they replace the checksums of these entries
---@return string
function tree_source.checksum(entries, digests)
  return native.sha256(table.concat(text.map(entries, function(entry)
    return ("%s\t%s\t%s\t%s\n"):format(entry.name, entry.type, entry.is_executable, digests[entry] or entry.detail)
  end)))
end

---@param directory string  absolute
---@return ensure.TreeSource
function tree_source.open(directory)
  local list = with_local_reads(machine.list, directory, { recursive = true })
  table.sort(list, function(one, other) return one.name < other.name end)
  local listing = table.concat(text.map(list, function(info)
    return ("%s %s %s %.9f %s\n"):format(info.name, info.mode, info.size or 0, info.modified, info.target or "")
  end))
  if (known[directory] or {}).listing == listing then return known[directory].tree end
  local tree = { path = directory, size = 0, modified = 0, entries = {} }
  for i, info in ipairs(list) do
    local entry = read_entry(directory, info, i)
    tree.entries[i], tree.modified = entry, math.max(tree.modified, info.modified)
  end
  tree.sha256 = tree_source.checksum(tree.entries, {})
  known[directory] = { listing = listing, tree = tree }
  return tree
end

---@param entry ensure.TreeEntry
---@return string
function tree_source.content(entry) return with_local_reads(machine.read_file, entry.path) end

---@param bytes string
---@param size integer
---@return string
local function padded(bytes, size) return bytes .. ("\0"):rep(-#bytes % size) end

---@param name string
---@param kind string  the type flag
---@param content string
---@param target string
---@return string
local function record(name, kind, content, target)
  local head = padded(name:sub(1, 100), 100) .. ("0000600\0%07o\0%07o\0%011o\0%011o\0"):format(0, 0, #content, 0)
  local tail, sum = kind .. target:sub(1, 100) .. ("\0"):rep(100 - #target) .. "ustar  \0", 8 * 32
  for _, byte in ipairs { (head .. tail):byte(1, -1) } do sum = sum + byte end
  return padded(head .. ("%06o\0 "):format(sum) .. tail, 512) .. padded(content, 512)
end

--- A tar archive in GNU's format, which BusyBox reads too.
---@param members { name: string, content: string?, target: string? }[]
---@return string
function tree_source.tar(members)
  local parts = {}
  for _, member in ipairs(members) do
    local target = member.target or ""
    if #target > 99 then parts[#parts + 1] = record("././@LongLink", "K", target .. "\0", "") end
    if #member.name > 99 then parts[#parts + 1] = record("././@LongLink", "L", member.name .. "\0", "") end
    parts[#parts + 1] = record(member.name, member.target and "2" or "0", member.content or "", target)
  end
  return table.concat(parts) .. ("\0"):rep(1024)
end

return tree_source
