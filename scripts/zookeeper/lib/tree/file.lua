-- The file of an export, format 1. It is ASCII text, with %XX for all other bytes:
--
--   opshost zookeeper export 1
--   PATH <tab> ACL <tab> =DATA      for each node, parents first; "null" in place of =DATA
--   sha256 HEX                      of the lines before it
local machine, nodes = require "local", require "zookeeper.lib.tree.nodes"
local ops = require "ops"
local checksum, decode = require("ops.text").checksum, require("ops.text").decode

local file = {}

local HEADING, FORMAT = "opshost zookeeper export ", "1"

--- An export is read and written in one piece.
file.MAX_SIZE = 128 * 2 ^ 20

---@param list zookeeper.Node[]
---@return string
function file.text(list)
  local lines, escape = { HEADING .. FORMAT }, nodes.escape
  for i, node in ipairs(list) do
    lines[i + 1] = escape(node.path) .. "\t" .. node.acl .. (node.data and "\t=" .. escape(node.data) or "\tnull")
  end
  local body = table.concat(lines, "\n") .. "\n"
  return body .. "sha256 " .. checksum(body) .. "\n"
end

--- The lines that the checksum covers, and the checksum. A byte order mark and the line ends of Windows do no harm.
---@param path string
---@return string? body
---@return string checksum_or_problem
local function verified(path)
  local found = machine.exists(path)
  if not found or found.type == "directory" then return nil, found and "is a directory" or "does not exist" end
  if found.size > file.MAX_SIZE then return nil, "is larger than 128 MiB, the limit of an export" end
  local bytes = machine.read_file(path, { max_size = file.MAX_SIZE })
  local text, failure = ops.try(function() return (decode(bytes):gsub("\r\n?", "\n")) end, { "text.encoding" })
  if not text then return nil, "is damaged, or is no export: " .. failure.message end
  local format = text:match("^" .. HEADING .. "(%d+)")
  if not format then return nil, "does not begin with the line that zookeeper.export writes" end
  if format ~= FORMAT then return nil, "has format " .. format .. ", which needs a later opshost" end
  local at, wanted = text:match("\n()sha256 (%x+)%s*$", math.max(#text - 200, 1))
  if not at then return nil, "is incomplete: its last line, with the checksum, is missing" end
  local body = text:sub(1, at - 1)
  if checksum(body) ~= wanted then return nil, "was damaged or edited: its checksum is wrong" end
  return body, wanted
end

---@param path string
---@return zookeeper.Node[]? list
---@return string checksum_or_problem
function file.read(path)
  local body, result = verified(path)
  if not body then return nil, result end
  local list, unescape = {}, nodes.unescape
  for line in body:gmatch("\n([^\n]+)") do
    local name, acl, data = line:match("^(/%S*)\t([^\t]+)\t(%S+)$")
    if not name or data ~= "null" and data:sub(1, 1) ~= "=" then
      return nil, ("has no node in line %d"):format(#list + 2)
    end
    list[#list + 1] = { path = unescape(name), acl = acl, data = data ~= "null" and unescape(data:sub(2)) }
  end
  return list, result
end

return file
