-- What the scripts of stdlib/internal/ensure/paths/path_scripts.lua and of `archive` do, on the model. Each function is
-- named after its script's first argument, gets the others, and returns the output.
local native = ...

local accounts = native.internal("test/model/accounts")
local Tree = native.internal("test/model/tree")
local values = native.internal("test/values")

---@class test.Script
---@field host test.Host
---@field options table of the command
---@field run fun(argv: string[], content: string): table runs a command of the user
---@field get fun(url: string): string?, string? the body from the stub of http.chunks; or nil and the error

---@type table<string, table<string, fun(script: test.Script, ...: string): string?>>
local scripts = { read = {}, run = {} }

local MARKER = "/.opshost-archive"

---@param exit_code integer
---@param text string
local function fail(exit_code, text) error({ exit_code = exit_code, stderr = text }, 0) end

---@param host test.Host
---@param node test.Node?
---@return string
local function state_line(host, node)
  if not node then return "absent" end
  local uid, gid = accounts.of(host, node)
  return ("%s %d %s %s %s"):format(node.type, tonumber(node.mode), uid, gid,
    node.content and native.sha256(node.content) or node.target or "")
end

---@param directory test.Node?
---@return boolean
local function is_setgid(directory) return directory ~= nil and tonumber(directory.mode, 8) % 2048 >= 1024 end

--- False also if a link or a file has replaced one of the member's directories, or `absent` has removed it.
---@param tree test.Tree
---@param directory string
---@param name string
---@return boolean
local function is_missing(tree, directory, name)
  local path = directory .. "/" .. name
  if tree:node(path) then return false end
  while not tree:node(Tree.parent(path)) do path = Tree.parent(path) end
  local marker = (tree:node(directory .. MARKER) or {}).content or ""
  return tree:node(Tree.parent(path)).type == "directory"
    and not marker:find("\n." .. path:sub(#directory + 1) .. "\n", 1, true)
end

--- Adds a path to the marker of the archive that it is in, or takes it out.
---@param tree test.Tree
---@param path string
---@param is_removed boolean
local function note_removal(tree, path, is_removed)
  local directory = Tree.parent(path)
  while directory ~= "" and not tree:node(directory .. MARKER) do directory = Tree.parent(directory) end
  local marker, line = tree:node(directory .. MARKER), "." .. path:sub(#directory + 1) .. "\n"
  if not marker or path == directory .. MARKER then return end
  marker.content = marker.content:gsub("[^\n]*\n", { [line] = "" }) .. (is_removed and line or "")
  tree:set(directory .. MARKER, marker)
end

scripts.read.members = function(script, directory)
  return (script.options.stdin:gsub("%./([^\n]+)\n", function(name)
    return not is_missing(script.host.tree, directory, name) and "" or nil
  end))
end

scripts.read.probe = function(script, given, follow, limit, owner, group)
  local host, tree = script.host, script.host.tree
  local path, backup = tree:resolve(given, follow ~= ""), host.backups[Tree.parent(given)]
  local node, top = backup and backup.old[backup.path] or tree:node(path), Tree.parent(path)
  while (tree:node(top) or {}).type ~= "directory" do top = Tree.parent(top) end
  local own_uid, own_gid = accounts.of(host, accounts.of_call(host, script.options))
  local head = ("%s\n%s\n%s\n%s\n%s\n"):format(path, top, accounts.id(host, "users", owner) or "",
    accounts.id(host, "groups", group) or "", own_uid)
  if not node and is_setgid(tree:node(top)) then
    return head .. "absent " .. select(2, accounts.of(host, tree:node(top))) .. "\nsetgid\n"
  end
  if not node then return head .. "absent " .. own_gid .. "\n" end
  local uid, gid = accounts.of(host, node)
  local info = (" %d %s %s %s:%s %d/0\n"):format(tonumber(node.mode), uid, gid, node.owner, node.group,
    host.stamps[path] or 0)
  if node.content and #node.content > tonumber(limit) then
    return head .. "large" .. info .. native.sha256(node.content)
  end
  return head .. node.type .. info .. (node.content or node.target and node.target .. "\n"
    or (tree:node(path .. MARKER) or {}).content or tree:below(path)[1] and "" or "empty\n")
end

scripts.read.list = function(script, path)
  local names = {}
  for _, below in ipairs(script.host.tree:below(path)) do
    if Tree.parent(below) == path then names[#names + 1] = below:sub(#path + 2) .. "\n" end
  end
  return table.concat(names)
end

scripts.read.backup = function(script, name)
  local backup = script.host.backups[name] or {}
  return ("%s\n\naccess %s\n%s"):format(backup.before or "", script.host.backups[name] and "readable" or "missing",
    backup.after or "")
end

scripts.read.compare = function(script, name, directory)
  local backup = script.host.backups[name]
  for _, path in ipairs(backup.is_restored and {} or values.sorted_keys(backup.old)) do
    local old, new = backup.old[path], script.host.tree:node(path)
    if not new or new.content ~= old.content or new.target ~= old.target then return path:sub(#directory + 2) end
  end
  return ""
end

--- Reads the lines at the start of stdin, and checks that the path is as it was probed.
---@param script test.Script
---@return table
local function open(script)
  local change, rest, host = {}, script.options.stdin, script.host
  for name in ("name path stage top expected uid gid mode sum input"):gmatch("%S+") do
    local stop = rest:find("\n", 1, true)
    change[name], rest = rest:sub(1, stop - 1), rest:sub(stop + 1)
  end
  host.backups[change.name] = host.backups[change.name] or {}
  change.backup, change.stdin = host.backups[change.name], rest
  if state_line(host, host.tree:node(change.path)) ~= change.expected then
    fail(71, "it was changed by somebody else while the step ran")
  end
  local own, top = accounts.of_call(host, script.options), host.tree:node(change.top)
  if top and is_setgid(top) then own.group = top.group end
  -- The model has no ACLs, so only a directory below a setgid one inherits its mode.
  if change.mode == "inherit" then change.mode = "2755" end
  change.owner = change.uid == "" and own.owner or accounts.name(host, "users", change.uid)
  change.group = change.gid == "" and own.group or accounts.name(host, "groups", change.gid)
  return change
end

---@param host test.Host
---@param change table
---@return string
local function content_of(host, change)
  if change.input == "" then return change.stdin end
  local own = host.tree:node(change.input)
  return host.uploads[change.input] or own and own.content or host.local_file(change.input).content
end

---@param host test.Host
---@param change table
---@param node table?
local function commit(host, change, node)
  local backup, old = change.backup, { [change.path] = host.tree:node(change.path) }
  if node then
    node.mode, node.owner, node.group = change.mode, change.owner, change.group
    host.tree:set(change.path, node)
  else
    old = host.tree:remove(change.path)
  end
  host.stamps[change.path] = (host.stamps[change.path] or 0) + 1
  backup.before, backup.old, backup.path = backup.before or change.expected, backup.old or old, change.path
  backup.after = (backup.after or "") .. state_line(host, node) .. "\n"
end

scripts.run.prepare = function(script)
  local name = script.options.stdin:match("[^\n]*")
  script.host.backups[name] = script.host.backups[name] or {}
end

scripts.run.file = function(script, _, ...)
  local change, words = open(script), { ... }
  local content, old = content_of(script.host, change), (script.host.tree:node(change.path) or {}).content or ""
  local url = native.sha256(content) ~= change.sum and content:match("^(%S+)\nurl = ")
  if change.expected:sub(-64) == change.sum then
    content = old
  elseif url then
    local body, failure = script.get(url)
    content = body or fail(1, failure or "") or ""
    if native.sha256(content) ~= change.sum then
      fail(76, ("its %d bytes have the SHA-256 %s, not %s"):format(#content, native.sha256(content), change.sum))
    end
  end
  repeat
    local word = table.remove(words, 1)
  until not word or word == "validate"
  local result = words[1] and script.run(words, content) or { exit_code = 0 }
  if result.exit_code ~= 0 then
    fail(72, ("%s rejects the new content with exit code %s: %s"):format(words[1], result.exit_code,
      result.stderr or ""))
  end
  commit(script.host, change, { type = "file", content = content })
end

scripts.run.link = function(script)
  local change = open(script)
  commit(script.host, change, { type = "link", target = change.input })
end

scripts.run.absent = function(script)
  local change = open(script)
  commit(script.host, change, nil)
  note_removal(script.host.tree, change.path, true)
end

scripts.run.directory = function(script, _, ...)
  local host, change = script.host, open(script)
  local origin, strip = table.concat({ ... }, " "):match(" source=(%x+) strip=(%d+)")
  commit(host, change, { type = "directory" })
  if not strip then return end
  local members = native.internal("test/model/archives").unpack(content_of(host, change), strip)
  members[MARKER:sub(2)] = { type = "file", content = origin .. " " .. strip .. "\n" }
  for name in pairs(members) do
    if not is_missing(host.tree, change.path, name) then members[name] = nil end
  end
  for name, node in pairs(members) do
    node.owner, node.group = change.owner, change.group
    host.tree:set(change.path .. "/" .. name, node)
  end
  change.backup.members = change.backup.members or {}
  for name, node in pairs(members) do change.backup.members[name] = node end
end

--- Files that were added since stay, with their directories.
---@param tree test.Tree
---@param directory string
---@param members table<string, table>
local function remove_members(tree, directory, members)
  local paths = tree:below(directory)
  for _, path in ipairs(paths) do
    local member = members[path:sub(#directory + 2)]
    if member and path ~= directory .. MARKER and member.content ~= tree:node(path).content then
      fail(71, "somebody else has changed these files since the step; move them away: " .. path)
    end
  end
  for i = #paths, 1, -1 do
    local member = members[paths[i]:sub(#directory + 2)]
    if member and (member.type ~= "directory" or not tree:below(paths[i])[1]) then tree:set(paths[i], nil) end
  end
end

scripts.run.restore = function(script)
  local tree, change = script.host.tree, open(script)
  local backup, path = change.backup, change.path
  if backup.members then remove_members(tree, path, backup.members) end
  for inner, node in pairs(backup.old or {}) do tree:set(inner, node) end
  backup.is_restored = true
  if change.expected == "absent" and backup.before ~= "absent" then note_removal(tree, path, false) end
  while backup.before == "absent" and #path > #change.top do
    if tree:below(path)[1] then return "the directory " .. path .. " remains, because it is not empty\n" end
    tree:set(path, nil)
    path = Tree.parent(path)
  end
  return nil
end

return scripts
