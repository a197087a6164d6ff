-- Reads an ansible.cfg as Python's configparser does for Ansible, and looks settings up in it and in the environment.
local native = ...

local files = native.internal("inventory/files")
local text = native.internal("front/text")
local unicode = native.internal("template/unicode")

--- As Python strips, no-break spaces included.
---@param value string
---@return string
local function trim(value) return unicode.lstrip(unicode.rstrip(value)) end

---@class inventory.Setting
---@field name string  as the user has written it: "remote_user", "ANSIBLE_REMOTE_USER"
---@field value string
---@field file string  "$NAME" for an environment variable
---@field line integer?

---@class inventory.Config
---@field file string
---@field prefix string  its directory with a slash; empty for the working directory
---@field sections table<string, table<string, inventory.Setting?>?>
local Config = {}
Config.__index = Config

local IS_SECTION = { defaults = true, ssh_connection = true, privilege_escalation = true, inventory = true,
  connection = true, paramiko_connection = true, persistent_connection = true, galaxy = true, diff = true,
  colors = true, selinux = true, sudo_become_plugin = true, su_become_plugin = true }

--- An inventory in the INI format may end in .cfg too, so the content decides.
---@param path string
---@param content string
---@return boolean
function Config.is_config(path, content)
  local has_the_name, section, has_host = ("/" .. path):find("/%.?ansible%.cfg$") ~= nil, nil, false
  for line in (native.decode_text(content, true).text or content):gmatch("[^\r\n]+") do
    section = line:match("^%s*%[(.*)%]") or section
    if IS_SECTION[section] and (has_the_name or line:find("^%s*[%w_]+%s*=")) then return true end
    has_host = has_host or line:find("^%w") ~= nil and not line:find("^[%w_]+%s*[=:]")
  end
  return has_the_name and not has_host
end

--- Only ";" after a blank starts a comment inside a line.
---@param line string
---@return string
local function without_comment(line)
  return line:find("^%s*[#;]") and "" or trim(line:sub(1, line:find("%s;") or -1))
end

--- Errors do not quote a line, which may have a password.
---@param file string
---@param content string
---@return inventory.Config
function Config.parse(file, content)
  local sections, number = {}, 0
  local section, last, last_indent
  local function fail(problem, ...) text.fail("inventory.syntax", "%s: " .. problem, file .. ":" .. number, ...) end
  local decoded = native.decode_text(content, true)
  if decoded.problem then text.fail("inventory.syntax", "%s, %s", file, decoded.problem) end
  for line in (decoded.text .. "\n"):gmatch("([^\n]*)\n") do
    number = number + 1
    local written, indent = without_comment(line), #line:match("^%s*")
    local header = written:match("^%[(.+)%]")
    if written ~= "" and last and indent > last_indent then
      last.value = trim(last.value .. "\n" .. written)
    elseif header then
      if sections[header] and header ~= "DEFAULT" then fail("the section [%s] appears twice; join the two", header) end
      section, last = sections[header] or {}, nil
      sections[header] = section
    elseif written ~= "" then
      local name, value = written:match("^([^=:]+)[=:](.*)$")
      if not section then fail("this line comes before the first section; put [defaults] above it") end
      if not name then fail("expected NAME = VALUE, a [section] or a comment") end
      name = trim(name):lower()
      if section[name] then
        fail("%s is already set in line %s; remove one of the two", name, tostring(section[name].line))
      end
      last, last_indent = { name = name, value = trim(value), file = file, line = number }, indent
      section[name] = last
    end
  end
  local prefix = file:match("^.*/") or ""
  return setmetatable({ file = file, sections = sections,
    prefix = files.real(prefix .. ".") == files.real(".") and "" or prefix }, Config)
end

---@param value string
---@return string
local function unquoted(value) return value:match('^"(.*)"$') or value:match("^'(.*)'$") or value end

--- As in Ansible, the last name that is set wins. An empty value hides the earlier ones.
---@param names string  "SECTION.KEY" and environment variables, with spaces between them
---@return inventory.Setting?
function Config:get(names)
  local found
  for name in names:gmatch("%S+") do
    local section, key = name:match("^(.*)%.(.*)$")
    local value = not section and native.globals.os.getenv(name)
    local entries = section and self.sections[section]
    found = value and { name = name, value = value, file = "$" .. name }
      or entries and (entries[key] or (self.sections.DEFAULT or {})[key]) or found
  end
  local value = found and unquoted(found.value) or ""
  return value ~= "" and { name = found.name, value = value, file = found.file, line = found.line } or nil
end

--- Ansible takes every unknown word as false.
---@param value any
---@return boolean
function Config.is_true(value)
  return text.find({ "y", "yes", "on", "1", "true", "t" }, trim(tostring(value)):lower()) ~= nil
end

---@param setting inventory.Setting?
---@param separator string?  default is a comma
---@return string[]
function Config.list(setting, separator)
  return text.map(text.words(setting and setting.value or "", "[^" .. (separator or ",") .. "]+"), function(word)
    word = unquoted(trim(word))
    return word ~= "" and word
  end)
end

--- "remote_user (ansible.cfg:3)", for messages.
---@param setting inventory.Setting
---@return string
function Config.shown(setting)
  return setting.line and ("%s (%s:%d)"):format(setting.name, setting.file, setting.line) or setting.file
end

--- Expands "~" and "$NAME". A relative path of the file starts at its directory.
---@param setting inventory.Setting
---@param path string?  one element of its value; default is the whole value
---@return string
function Config:path(setting, path)
  local getenv = native.globals.os.getenv
  path = (path or setting.value):gsub("{{CWD}}", "."):gsub("%${([%w_]+)}", getenv):gsub("%$([%w_]+)", getenv)
    :gsub("^~%f[/%z]", { ["~"] = getenv("HOME") }):gsub("^%./+(.)", "%1")
  return (setting.line and not path:find("^[/~]") and self.prefix or "") .. path
end

return Config
