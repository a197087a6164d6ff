-- What the scripts of stdlib/internal/ensure/paths/tree_scripts.lua do, on the model. The functions are like those of
-- path_scripts.lua.
local native = ...

local accounts = native.internal("test/model/accounts")
local archives = native.internal("test/model/archives")
local path_scripts = native.internal("test/model/path_scripts")
local states = native.internal("ensure/paths/states")
local text = native.internal("front/text")

---@type table<string, table<string, fun(script: test.Script, ...: string): string?>>
local scripts = { read = {}, run = {} }

---@param host test.Host
---@param path string
---@return string
local function state_line(host, path)
  local node = host.tree:node(path)
  if not node then return "absent" end
  local uid, gid = accounts.of(host, node)
  return states.line { type = node.type, mode = tostring(tonumber(node.mode)), uid = uid, gid = gid,
    detail = node.content and native.sha256(node.content) or node.target }
end

---@param host test.Host
---@param top string
---@param names string[]  each begins with "."
---@return string
local function scan(host, top, names)
  return table.concat(text.map(text.unique(names), function(name)
    return host.tree:node(top .. name:sub(2)) and ("%s\t%s\n"):format(name, state_line(host, top .. name:sub(2)))
  end))
end

scripts.read.tree = function(script, given, follow, limit, owner, group, all)
  local host, head = script.host, path_scripts.read.probe(script, given, follow, limit, owner, group) or ""
  local root, contents = head:match("^[^\n]*"), {}
  local names = text.map(all ~= "" and host.tree:below(root) or {}, function(path)
    return "." .. path:sub(#root + 1)
  end)
  for sum, name in script.options.stdin:gmatch("([^\t\n]+)\t([^\n]+)") do
    local content = (host.tree:node(root .. name:sub(2)) or {}).content
    names[#names + 1] = name
    if content and native.sha256(content) ~= sum then
      contents[#contents + 1] = name .. "\n" .. content:gsub("%z", "") .. "\0"
    end
  end
  local _, gid = accounts.of(host, accounts.of_call(host, script.options))
  return table.concat({ head, gid, scan(host, root, names), "", table.concat(contents) }, "\0")
end

scripts.read["tree backup"] = function(script, name, top)
  local backup, ops = script.host.backups[name], ""
  for number, attempt in ipairs(backup or {}) do ops = ops .. attempt.ops:gsub("\n", "\t" .. number .. "\n") end
  local names = text.words(ops, "(%.[^\t]*)[^\n]*")
  return (backup and "readable\n" or "missing\n") .. ops .. "\0" .. scan(script.host, top, names)
end

--- Makes the changes of `ops`, and returns them with the replaced entries.
---@param script test.Script
---@param content_of fun(members: table, backup: table, name: string, attempt: string): string
---@return { ops: string, old: table<string, test.Node> }
---@return table backup
local function commit(script, content_of)
  local host, tree = script.host, script.host.tree
  local name, top, tar = script.options.stdin:match("^([^\n]*)\n[^\n]*\n[^\n]*\n([^\n]*)\n\n\n\n\n\n\n(.*)$")
  local members, old, removed = archives.unpack(tar, "0"), {}, {}
  host.backups[name] = host.backups[name] or {}
  local ops = text.map(text.lines(members.ops.content), function(line) return text.words(line, "[^\t]+") end)
  for _, op in ipairs(ops) do
    if state_line(host, top .. op[1]:sub(2)) ~= op[2] then
      error({ exit_code = 71, stderr = "it was changed by somebody else while the step ran" }, 0)
    end
    old[op[1]] = tree:node(top .. op[1]:sub(2))
  end
  for _, op in ipairs(ops) do
    local path, to = top .. op[1]:sub(2), states.parse(op[3])
    if to.type == "absent" then
      table.insert(removed, 1, path)
    else
      local is_kept = states.parse(op[2]).detail == to.detail
      tree:set(path, { type = to.type, mode = to.mode, target = to.type == "link" and to.detail or nil,
        owner = accounts.name(host, "users", to.uid), group = accounts.name(host, "groups", to.gid),
        content = to.type == "file"
          and (is_kept and old[op[1]].content or content_of(members, host.backups[name], op[1], op[4])) or nil })
    end
  end
  for _, path in ipairs(removed) do
    if tree:node(path).type ~= "directory" or not tree:below(path)[1] then tree:set(path, nil) end
  end
  return { ops = members.ops.content, old = old }, host.backups[name]
end

scripts.run.tree = function(script)
  local host = script.host
  local attempt, backup = commit(script, function(members, _, name)
    for file, large in members.uploads.content:gmatch("([^\t\n]+)\t?([^\n]*)") do
      if large == name then return host.uploads[file] or host.local_file(file).content end
      local member = large == "" and archives.unpack(host.uploads[file], "0")["new" .. name:sub(2)]
      if member then return member.content end
    end
    return members["new" .. name:sub(2)].content
  end)
  table.insert(backup, attempt)
end

scripts.run["restore tree"] = function(script)
  commit(script, function(_, backup, name, attempt) return backup[tonumber(attempt)].old[name].content end)
end

return scripts
