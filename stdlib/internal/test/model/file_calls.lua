-- The file functions of `local`, a host and a container, on the model. Each gets the host and the call's arguments.
local native = ...

local accounts = native.internal("test/model/accounts")
local disk = native.internal("test/disk")
local Tree = native.internal("test/model/tree")
local values = native.internal("test/values")

local calls = {}

---@param code string without the module, or "usage.argument"
---@param message string
local function refuse(code, message) error({ refusal = code, message = message }, 0) end

---@param mode string?
---@return string?
local function checked_mode(mode)
  if mode and not mode:find("^0?[0-7]?[0-7][0-7][0-7]$") then
    refuse("usage.argument", 'the mode must be octal, such as "0644"')
  end
  return mode
end

---@param host test.Host
---@param path string
---@param kind string? the type that it must have
---@param follow boolean? default: true
---@return test.Node
---@return string resolved
local function existing(host, path, kind, follow)
  local above = path:match("^(.+)/%.%./")
  if above then existing(host, above, "directory") end
  local resolved = host.tree:resolve(path, follow ~= false)
  local node = host.tree:node(resolved) or refuse("not_found", path .. " does not exist")
  ---@cast node test.Node
  if kind and node.type ~= kind then refuse("wrong_type", ("%s is a %s, not a %s"):format(path, node.type, kind)) end
  return node, resolved
end

---@param host test.Host
---@param node test.Node
---@param path string
---@return table
local function info_of(host, node, path)
  local uid, gid = accounts.of(host, node)
  return { name = path:match("([^/]*)/*$"), path = path, type = node.type, mode = node.mode, target = node.target,
    size = node.type ~= "directory" and #(node.content or node.target) or nil, owner = node.owner, group = node.group,
    uid = tonumber(uid), gid = tonumber(gid), modified = node.modified }
end

---@param host test.Host
---@param path string
---@param new table
---@param options table
local function create(host, path, new, options)
  local resolved = host.tree:resolve(path, true)
  local old = host.tree:node(resolved) and existing(host, path, new.type) or accounts.of_call(host, options)
  if new.type == "file" and path:find("/$") then refuse("usage.argument", path .. " does not name a file") end
  local parent = Tree.parent(resolved)
  while options.parents and not host.tree:node(parent) do parent = Tree.parent(parent) end
  existing(host, parent .. "/", "directory")
  for field, kind in pairs { owner = "users", group = "groups" } do
    local name = options[field]
    local id = name and (accounts.id(host, kind, name)
      or refuse("user_unknown", ("there is no %s %s"):format(field, name)))
    new[field] = id and accounts.name(host, kind, id) or old[field]
  end
  new.mode = checked_mode(options.mode) or old.mode
  host.tree:set(resolved, new)
end

calls.read_file = function(host, path, options)
  local content, limit = existing(host, path, "file").content, (options or {}).max_size
  if limit and #content > native.normalize("size", limit, "max_size") then
    refuse("too_large", path .. " is too large")
  end
  return content
end
calls.write_file = function(host, path, content, options)
  create(host, path, { type = "file", content = content }, options or {})
end
calls.append_file = function(host, path, content, options)
  local is_new = not host.tree:node(host.tree:resolve(path, true))
  local before = is_new and "" or existing(host, path, "file").content
  calls.write_file(host, path, before .. content, is_new and options or nil)
end
calls.rename = function(host, path, new_path, options)
  local _, from = existing(host, path, nil, false)
  local to = host.tree:resolve(new_path)
  local old = host.tree:node(to)
  if old and (old.type == "directory" or not (options or {}).replace) then refuse("exists", new_path .. " exists") end
  existing(host, Tree.parent(to) .. "/", "directory")
  if to:sub(1, #from + 1) == from .. "/" then refuse("usage.argument", new_path .. " is inside " .. path) end
  local moved = host.tree:remove(from)
  for _, inner in ipairs(values.sorted_keys(moved)) do host.tree:set(to .. inner:sub(#from + 1), moved[inner]) end
end
calls.mkdir = function(host, path, options) create(host, path, { type = "directory" }, options or {}) end
calls.stat = function(host, path, options)
  return info_of(host, existing(host, path, nil, (options or {}).follow), path)
end
calls.exists = function(host, path)
  local node = host.tree:node(host.tree:resolve(path, true))
  return node and info_of(host, node, path)
end

calls.chmod = function(host, path, mode)
  local node, resolved = existing(host, path)
  checked_mode(mode)
  node.mode = mode
  host.tree:set(resolved, node)
end

calls.checksum = function(host, path, options)
  local file = disk.scratch() .. "/content"
  native.create_file(file, calls.read_file(host, path))
  return disk.real["local.checksum"](file, { algorithm = (options or {}).algorithm })
end

calls.list = function(host, path, options)
  options = options or {}
  local _, directory = existing(host, path, "directory")
  local glob = values.as_pattern(options.match or "*"):gsub("%%[*?]", { ["%*"] = ".*", ["%?"] = "." })
    :gsub("%%%[(.-)%%%]", function(set) return "[" .. set:gsub("^%%!", "^"):gsub("%%%-", "-") .. "]" end)
  local entries = {}
  for _, inner in ipairs(host.tree:below(directory)) do
    local name = inner:sub(#directory + 2)
    if (options.recursive or not name:find("/")) and name:match("[^/]*$"):find("^" .. glob .. "$") then
      entries[#entries + 1] = info_of(host, host.tree:node(inner), path:gsub("/+$", "") .. "/" .. name)
      entries[#entries].name = name
    end
  end
  return entries
end

calls.delete = function(host, path, options)
  local resolved = host.tree:resolve(path)
  if host.tree:below(resolved)[1] and not (options or {}).recursive then
    refuse("not_empty", path .. " is not empty")
  end
  host.tree:remove(resolved)
end
calls.delete_path = calls.delete

calls.temp = function(host, options)
  options, host.temps = options or {}, host.temps + 1
  local path = ("%s/%s%06d"):format(options.parent or "/tmp", options.prefix or "opshost-", host.temps)
  local is_file = options.type == "file"
  create(host, path, is_file and { type = "file", content = "" } or { type = "directory" },
    { mode = is_file and "0600" or "0700", as_user = options.as_user })
  return path
end

calls.lines = function(host, path)
  return native.globals.require("ops.text").lines(existing(host, path, "file").content)
end

calls.put = function(host, from, path, options)
  local source, backup = host.local_file(from), host.backups[Tree.parent(path)]
  if backup then
    host.uploads[path] = source.content
  else
    calls.write_file(host, path, source.content, setmetatable(options or {}, { __index = { mode = source.mode } }))
  end
  return { size = #source.content, sha256 = native.sha256(source.content), duration = 0 }
end

-- The model does not see how the `get` of a group creates its directories.
calls.get = function(host, path, to, options, is_of_group)
  local node = existing(host, path, "file")
  local here = host.site.hosts["local"] or error('Host:get needs a model of this machine; add site:host("local")', 0)
  calls.write_file(here, to, node.content, { mode = (options or {}).mode or node.mode, parents = is_of_group })
  return { size = #node.content, sha256 = native.sha256(node.content), duration = 0 }
end

return calls
