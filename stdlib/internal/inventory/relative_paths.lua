-- Ansible runs in the directory of its project, so relative paths in ssh's settings start there. From another
-- directory they would select other files: the jump host, proxy program or known hosts of another project.
local native = ...

local files = native.internal("inventory/files")
local text = native.internal("front/text")
local with_local_reads = native.internal("with_local_reads")

local relative_paths = {}

local IS_FILE = { identityfile = true, certificatefile = true, identityagent = true, userknownhostsfile = true,
  globalknownhostsfile = true, revokedhostkeys = true }
local IS_COMMAND = { proxycommand = true, knownhostscommand = true, match = true }

--- The projects that were read from another directory: the prefix of each, by the path of its ansible.cfg.
---@type table<string, string?>
local prefixes = {}
---@type table<string, true?>
local has_passed = {}

---@param config inventory.Config
function relative_paths.note(config)
  prefixes[native.absolute_path(config.file)] = config.prefix ~= "" and config.prefix or nil
end

---@param word string
---@return boolean
local function is_relative(word) return word:find("^[^/~%%$]") ~= nil and word ~= "none" and word ~= "SSH_AUTH_SOCK" end

--- A word of a command counts if the project has such a file. A bare word may be a host or a program in PATH.
---@param line string  "KEYWORD VALUE" or "KEYWORD=VALUE"
---@param prefix string
---@param is_option boolean  the inventory has already put the prefix before the files of an option
---@return string? keyword
---@return string? path
local function relative_path_in(line, prefix, is_option)
  local keyword, value = line:match("^%s*(%a+)[%s=]+(.*)$")
  local name, previous = (keyword or ""):lower(), nil
  if not IS_FILE[name] and not IS_COMMAND[name] then return nil end
  for word in value:gsub("%s#.*", ""):gsub("[\"']", IS_FILE[name] and "" or " "):gmatch("[^%s=;]+") do
    if IS_FILE[name] then
      if is_relative(word) and not (is_option and text.starts(word, prefix)) then return keyword, word end
      -- The further words may be the rest of a quoted path with blanks.
      if value:find('"') then return nil end
    else
      local path = word:match("^%-[Fi](.+)") or word
      local is_path = path ~= word or path:find("[./]") or previous == "-F" or previous == "-i"
      local info = is_path and is_relative(path) and files.info(prefix .. path)
      if info and info.type ~= "directory" and files.real(prefix .. path) ~= files.real(path) then
        return keyword, path
      end
    end
    previous = word
  end
end

--- Errors do not quote a command, which may have a password.
---@param host table
---@param prefix string
---@param options any[]
---@param config string?
local function check(host, prefix, options, config)
  local function refuse(place, keyword, path)
    if not keyword then return end
    text.fail("inventory.value", "%s of %s has the relative path %s, which ssh looks up in the working directory; "
      .. "run opshost in %s, or write an absolute path", keyword, place, path, files.word(prefix))
  end
  for _, option in ipairs(options) do
    refuse("the host " .. native.describe(host.name), relative_path_in(tostring(option), prefix, true))
  end
  for line in (config and files.text(config) or ""):gmatch("[^\r\n]+") do
    refuse(config, relative_path_in(line, prefix, false))
  end
end

--- Raises if the ssh settings of the host have a path that only works in its project's directory.
---@param host table
---@param value_of fun(host: table, name: string): any  that of connect_options.lua
function relative_paths.check(host, value_of)
  local prefix = prefixes[rawget(host, "project")]
  if not prefix then return end
  local options, config = value_of(host, "ssh_options"), value_of(host, "ssh_config")
  options, config = type(options) == "table" and options or {}, type(config) == "string" and config or nil
  local key = table.concat({ prefix, config or "", unpack(text.map(options, function(one) return tostring(one) end)) },
    "\n")
  if has_passed[key] then return end
  with_local_reads(check, host, prefix, options, config)
  has_passed[key] = true
end

return relative_paths
