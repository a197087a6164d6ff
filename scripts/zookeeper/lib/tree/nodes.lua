-- The nodes of a subtree, as an export has them.
local nodes = {}

---@class zookeeper.Node
---@field path string
---@field data string|false  false: null, which Java clients distinguish from empty data
---@field acl string  "SCHEME:ID:PERMISSIONS" for each entry, separated by spaces, with escapes
---@field version integer?  of a node of the ensemble
---@field acl_version integer?  the same for its ACL
---@field next_number integer?  of its next sequential child: how many children it has ever had
---@field is_ephemeral boolean?
---@field is_denied boolean?  the login may not read it, so its other fields are unknown

nodes.OPEN = "world:anyone:cdrwa"

local ESCAPES, CHARACTERS = {}, {}
for byte = 0, 255 do
  local escape = ("%%%02X"):format(byte)
  ESCAPES[string.char(byte)], CHARACTERS[escape] = escape, string.char(byte)
end

--- Leaves only printable ASCII without spaces, so that no editor or terminal changes or interprets the text.
---@param bytes string
---@return string
function nodes.escape(bytes) return (bytes:gsub("[^!-$&-~]", ESCAPES)) end

---@param text string
---@return string
function nodes.unescape(text) return (text:gsub("%%%x%x", CHARACTERS)) end

---@param entries { scheme: string, id: string, permissions: string }[]
---@return string
function nodes.acl_text(entries)
  local words = {}
  for i, entry in ipairs(entries) do
    words[i] = nodes.escape(entry.scheme .. ":" .. entry.id .. ":" .. entry.permissions)
  end
  return table.concat(words, " ")
end

---@param text string
---@return { scheme: string, id: string, permissions: string }[]
function nodes.acl_entries(text)
  local entries = {}
  for word in text:gmatch("%S+") do
    local scheme, id, permissions = nodes.unescape(word):match("^([^:]*):(.*):(%l*)$")
    entries[#entries + 1] = { scheme = scheme, id = id, permissions = permissions }
  end
  return entries
end

--- An ACL as a login without the admin permission sees it: the server replaces each password hash with "x".
---@param text string
---@return string
function nodes.without_hashes(text) return (text:gsub("%f[%S](digest:[^: ]*):[^: ]*:", "%1:x:")) end

---@param text string
---@return boolean
function nodes.hides_hashes(text) return text:find("%f[%S]digest:[^: ]*:x:") ~= nil end

---@param path string
---@return string
function nodes.parent(path) return path:match("^(.+)/") or "/" end

---@param path string
---@param top string
---@return boolean
function nodes.is_within(path, top) return top == "/" or path == top or path:sub(1, #top + 1) == top .. "/" end

--- The servers keep their configuration and quotas there, and those belong to one ensemble.
---@param path string
---@return boolean
function nodes.is_internal(path) return nodes.is_within(path, "/zookeeper") end

--- Refuses the run unless a flag has the path of a node. Returns it without a final slash.
---@param ctx ops.procedure.Context
---@param flag string
---@param path string
---@return string
function nodes.require_path(ctx, flag, path)
  local own = path:gsub("(.)/$", "%1")
  if not own:find("^/") or (own .. "/"):find("./%.?%.?/") or own:find("^/%.?%.?/") or own:find("%c") then
    ctx:refuse(("%s %q is not the absolute path of a node, such as /kafka/config"):format(flag, nodes.escape(path)))
  end
  if nodes.is_internal(own) then ctx:refuse(flag .. ": /zookeeper belongs to the servers; name another node") end
  return own
end

--- "3 nodes (/a, /b, /c)", with the first few paths.
---@param paths string[]
---@return string
function nodes.describe(paths)
  local shown = {}
  for i = 1, math.min(#paths, 5) do shown[i] = paths[i] end
  return ("%d node%s (%s%s)"):format(#paths, #paths == 1 and "" or "s", table.concat(shown, ", "),
    #paths > #shown and ", ..." or "")
end

return nodes
