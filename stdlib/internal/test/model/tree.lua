-- The file system of a modelled host. Its state is in tables that the test reads and writes: `files`, `links`,
-- `directories` and `attributes`. The directories above their entries exist without being listed.
local native = ...

local values = native.internal("test/values")

---@class test.Node
---@field type "file"|"link"|"directory"
---@field content string?
---@field target string?
---@field mode string "0644"
---@field owner string
---@field group string
---@field modified number?

---@class test.Tree
---@field state table
---@field cwd string where relative paths start
---@field implied table<string, true> directories that exist without an entry
local Tree = {}
Tree.__index = Tree

local STANDARD = [[
/etc/default /etc/sysctl.d /etc/systemd/system /home /opt /root /run /srv /tmp /usr/local/bin /var/lib /var/log /var/tmp
]]
local MODES = { file = "0644", directory = "0755", link = "0777" }
local TABLES = { "files", "links", "directories" }

---@param path string
---@return string parent "" is the root
function Tree.parent(path) return path:match("^(.*)/") or "" end

---@param state table
---@param cwd string
---@return test.Tree
function Tree.new(state, cwd)
  local self = setmetatable({ state = state, cwd = cwd, implied = { [""] = true } }, Tree)
  for path in STANDARD:gmatch("%S+") do self:imply(path) end
  self:imply(cwd)
  return self
end

---@param path string
function Tree:imply(path)
  while not self.implied[path] do self.implied[path], path = true, Tree.parent(path) end
end

---@param path string
---@return string
function Tree:absolute(path) return path:find("^/") and path or self.cwd .. "/" .. path end

--- Takes in the entries that the test has added.
function Tree:refresh()
  for _, name in ipairs(TABLES) do
    for key in pairs(self.state[name]) do self:imply(Tree.parent(self:absolute(key))) end
  end
end

--- The key of a path in the tables: relative below `cwd`, unless the test has used the absolute one.
---@param path string
---@return string
function Tree:key(path)
  local state, prefix = self.state, self.cwd .. "/"
  if state.files[path] or state.links[path] or state.directories[path] or path:sub(1, #prefix) ~= prefix then
    return path
  end
  return path:sub(#prefix + 1)
end

---@param path string absolute, without links above it
---@return test.Node?
function Tree:node(path)
  local state, key = self.state, self:key(path)
  local kind = state.files[key] and "file" or state.links[key] and "link"
    or (state.directories[key] or self.implied[path]) and "directory"
  if not kind then return nil end
  local given = state.attributes[key] or {}
  return { type = kind, content = state.files[key], target = state.links[key], owner = given.owner or "root",
    group = given.group or "root", mode = ("%04d"):format(tonumber(given.mode or MODES[kind])),
    modified = given.modified }
end

--- The absolute path without links. The last part is resolved only with `follow`.
---@param path string
---@param follow boolean?
---@return string
function Tree:resolve(path, follow)
  local done, rest, links = "", self:absolute(path), 0
  while rest:find("[^/]") do
    local name
    name, rest = rest:match("^/*([^/]+)(.*)$")
    local target = (follow or rest ~= "") and self.state.links[self:key(done .. "/" .. name)]
    if target then
      links = links + 1
      if links > 40 then error("the links of the model form a loop at " .. path, 0) end
      done, rest = target:find("^/") and "" or done, target .. rest
    elseif name ~= "." then
      done = name == ".." and Tree.parent(done) or done .. "/" .. name
    end
  end
  return done
end

--- All paths below a directory, sorted.
---@param directory string
---@return string[]
function Tree:below(directory)
  local found, prefix = {}, directory .. "/"
  for _, entries in ipairs { self.state.files, self.state.links, self.state.directories, self.implied } do
    for key in pairs(entries) do
      local path = key == "" and key or self:absolute(key)
      found[path] = path:sub(1, #prefix) == prefix or nil
    end
  end
  return values.sorted_keys(found)
end

--- Sets one path; nil removes it. `attributes` gets an entry only for a path that has other than the default ones.
---@param path string
---@param node table?
function Tree:set(path, node)
  local state, key = self.state, self:key(path)
  node = node or {}
  state.files[key], state.links[key] = node.content, node.target
  state.directories[key], self.implied[path], state.attributes[key] = node.type == "directory" or nil, nil, nil
  if not node.type then return end
  self:imply(Tree.parent(path))
  local attributes = { mode = ("%04d"):format(tonumber(node.mode or MODES[node.type])), owner = node.owner or "root",
    group = node.group or "root", modified = node.modified }
  if node.modified or attributes.mode ~= MODES[node.type] or attributes.owner ~= "root"
    or attributes.group ~= "root" then
    state.attributes[key] = attributes
  end
end

--- Removes a path with all below it, and returns what was there.
---@param path string
---@return table<string, test.Node>
function Tree:remove(path)
  local removed = { [path] = self:node(path) }
  for _, inner in ipairs(self:below(path)) do removed[inner] = self:node(inner) end
  for inner in pairs(removed) do self:set(inner, nil) end
  return removed
end

return Tree
