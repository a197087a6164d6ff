-- What goes into a bundle: only Lua, rewritten inventories, and files that the user names. So keys, password files and
-- unforeseen kinds of secrets are left out.
local native = ...

local machine = native.globals.require("local")
local text = native.internal("front/text")

---@alias bundle.File { text: string?, source: string?, mode: string }  `source` is copied

---@class bundle.Contents
---@field site string  the real path of the folder that becomes site/
---@field files table<string, bundle.File>  by their paths in the bundle
---@field variables string[]  those of --variables that an inventory has
---@field named table<string, boolean>  the files of --with -> whether they are in the bundle
---@field taken table<string, true>  these, and the sources of inventories
---@field files_left string[]
---@field variables_left string
---@field inventories integer  the number of those from outside the site
local Contents = {}
Contents.__index = Contents

--- The file under its own name, also if it is a link, in the real path of its folder.
---@param name string
---@return string
local function located(name)
  return native.real_path(name:match("^.*/") or "."):gsub("/$", "") .. "/" .. name:match("[^/]*$")
end

--- opshost refuses scripts and inventories that others may write to.
---@param path string
---@param mask string?
---@return string
local function mode_like(path, mask)
  return ("%04o"):format(bit.band(tonumber(machine.stat(path).mode, 8), tonumber(mask or "755", 8)))
end

--- The compiler's message is not shown, because it quotes the text.
---@param source string
---@return string?
local function objection_to(source)
  if not native.globals.loadstring(source) then return "is not valid Lua" end
  local at = math.min(source:find("PRIVATE KEY-----", 1, true) or math.huge, native.secret_in_lua(source) or math.huge)
  return at <= #source and "seems to have a secret in line " .. #text.lines(source:sub(1, at)) or nil
end

--- Follows links.
---@param path string
---@return string?
function Contents.type_of(path) return native.real_path(path) and machine.stat(path).type end

--- Folders that this user cannot read have no scripts that a run could load.
---@param folder string
---@return boolean
local function has_scripts(folder)
  local entries = native.internal("waiting").try(function() return machine.list(folder .. "/") end,
    { "local.permission" })
  for _, entry in ipairs(entries or {}) do
    if entry.name:find("%.lua$") or entry.type == "directory" and has_scripts(folder .. "/" .. entry.name) then
      return true
    end
  end
  return false
end

---@param site string
---@return bundle.Contents
function Contents.new(site)
  return setmetatable({ site = site, files = {}, variables = {}, named = {}, taken = {}, files_left = {},
    variables_left = "", inventories = 0 }, Contents)
end

---@param path string
---@return string?  its path in the bundle; nil: it is outside of the site
function Contents:in_site(path)
  return text.starts(path .. "/", self.site .. "/") and "site" .. path:sub(#self.site + 1) or nil
end

---@param path string
---@return string
function Contents:shown(path) return native.printable(self:in_site(path) and path:sub(#self.site + 2) or path) end

---@param to string
---@param file bundle.File
function Contents:add(to, file)
  local known = self.files[to] or file
  if known.text ~= file.text or known.source ~= file.source then
    text.fail("bundle.failed", "two different files would be %s in the bundle; name only one of them"
      .. " with --inventory or --with", to)
  end
  self.files[to] = known
  if self.named[file.source] == false then self.named[file.source] = true end
end

--- Takes a file as it is. Files of script libraries are added later, with their folder.
---@param name string
function Contents:add_named(name)
  if Contents.type_of(name) ~= "file" then
    text.fail("usage.option", "--with takes a file, and %s is none; name each file by itself", name)
  end
  local file = located(name)
  local to = self:in_site(file)
  self.taken[file], self.named[file] = true, false
  if to then self:add(to, { source = file, mode = mode_like(file) }) end
end

function Contents:check_named()
  for _, file in ipairs(text.keys(self.named)) do
    if not self.named[file] then
      text.fail("usage.option", "--with takes a file of the site, and %s is outside of %s; copy it there first", file,
        self.site)
    end
  end
end

---@param name string
---@param variables string[]
---@return string  its path for --inventory in the bundle
function Contents:add_inventory(name, variables)
  local bundled, file = native.internal("bundled_inventory")(name, variables), located((name:gsub("(.)/+$", "%1")))
  local to, mode = self:in_site(file), mode_like(file, "644")
  if not to then
    -- Variable files apply to all inventories in a folder, so each gets its own.
    self.inventories = self.inventories + 1
    to = "inventories/" .. self.inventories .. file:match("/[^/]*$")
  end
  if machine.stat(name).type == "directory" then to = to .. "/hosts.yml" end
  if to:find("%.ini$") or to:find("%.cfg$") then to = to .. ".yml" end
  self:add(to, { text = bundled.text, mode = mode })
  for path, content in pairs(bundled.beside) do self:add(to:match("^.*/") .. path, { text = content, mode = mode }) end
  for _, source in ipairs { file, unpack(bundled.sources) } do self.taken[located(source)] = true end
  text.append(self.variables, bundled.named)
  for _, left in ipairs { { bundled.secrets, "as secrets" }, { bundled.unknown, "unless --variables names them" } } do
    if #left[1] > 0 then
      self.variables_left = ("%sLeft out of %s, %s:\n  %s\n"):format(self.variables_left, self:shown(file), left[2],
        native.printable(table.concat(left[1], ",")))
    end
  end
  return to:match("^site/(.*)") or ("../" .. to)
end

--- A script is never left out: a built-in one of the same name would run instead.
---@param file string
---@param to string
---@return nil
function Contents:add_script(file, to)
  if self.named[file] ~= nil then return self:add(to, { source = file, mode = mode_like(file) }) end
  local source = native.script_file_text(file)
  local objection = objection_to(source)
  if objection then
    text.fail("bundle.failed", "%s %s, so no bundle was made; correct the file, or take it as it is: --with %s",
      self:shown(file), objection, file)
  end
  self:add(to, { text = source, mode = mode_like(file) })
end

---@param path string
---@param entry table  FileInfo
---@param to string
---@return boolean  false: nothing of it is taken
function Contents:add_entry(path, entry, to)
  local type, before = not text.starts(entry.name, ".") and Contents.type_of(path), #self.files_left
  if type == "file" and path:find("%.lua$") then
    self:add_script(path, to)
    return true
  end
  if type == "directory" and entry.type == "link" and has_scripts(path) then
    text.fail("bundle.failed", "%s is a link to a folder with scripts, so no bundle was made; put a copy of that folder"
      .. " in its place", self:shown(path))
  end
  if self.taken[path] or type and entry.type == "directory" and self:add_folder(path, to) then return true end
  -- A folder that is left out as a whole gets one line.
  for i = #self.files_left, before + 1, -1 do self.files_left[i] = nil end
  table.insert(self.files_left, self:shown(path) .. (({ directory = "/", link = " (a link)" })[entry.type] or ""))
  return false
end

--- Adds the Lua files in and below a folder. Call it after add_named and add_inventory.
---@param folder string
---@param to string
---@return boolean  false: nothing of it is taken
function Contents:add_folder(folder, to)
  return #text.map(machine.list(folder), function(entry)
    return self:add_entry(folder .. "/" .. entry.name, entry, to .. "/" .. entry.name)
  end) > 0
end

---@return string
function Contents:left_out()
  local files = table.concat(self.files_left, "\n  ")
  return (files == "" and "" or "Left out, unless --with names the file:\n  " .. files .. "\n") .. self.variables_left
end

return Contents
