-- What the ready steps do with versions of packages and with files on the target, on the model. The functions are like
-- those of path_scripts.lua.
local native = ...

local archive_scripts = native.internal("ensure/archives/archive_scripts")
local disk = native.internal("test/disk")
local package_files = native.internal("ensure/packages/package_files")
local values = native.internal("test/values")

---@type table<string, table<string, fun(script: test.Script, ...: string): string?>>
local scripts = { read = {}, run = {} }

local PROLOGUE = [[
set -eu; export LC_ALL=C
fail() { printf '%s\n' "$2" >&2; exit "$1"; }
has() { command -v "$1" >/dev/null; }
]]

-- These scripts only read one file, so the real ones run on a copy of it.
for action, text in pairs { ["tar members"] = archive_scripts.LIST, ["tar member"] = archive_scripts.EXTRACT,
  ["zip part"] = archive_scripts.PART, ["package header"] = package_files.HEADER } do
  scripts.read[action] = function(script, path, ...)
    local copy = disk.scratch() .. "/file"
    native.create_file(copy, script.host.tree:node(path).content)
    local result = disk.real["local.read"]({ "sh", "-c", PROLOGUE .. text, "sh", copy, ... }, { accept = "any" })
    if result.exit_code ~= 0 then error({ exit_code = result.exit_code, stderr = result.stderr }, 0) end
    return result.stdout
  end
end

--- The version of a package that a test has given as `true`.
local UNKNOWN = "0"

---@param name string
---@return string
local function without_architecture(name) return name:match("^[^:]*") end

scripts.read["package versions"] = function(script, _, ...)
  local text = "0 deb\n"
  for _, name in ipairs { ... } do
    local version = script.host.state.packages[without_architecture(name)]
    if version then
      text = text .. ("%s %s installed\n"):format(name:find(":") and name or name .. ":all",
        version == true and UNKNOWN or version)
    end
  end
  return text
end

-- The model has every version, and every URL that a stub answers.
for _, probe in ipairs { "version transaction", "url" } do scripts.read[probe] = function() return "" end end
scripts.run["refresh packages"] = function() end

scripts.run.receive = function(script)
  local backup, name, content = script.options.stdin:match("^([^\n]*)\n([^\n]*)\n(.*)$")
  script.host.backups[backup] = script.host.backups[backup] or {}
  script.host.uploads[backup .. "/" .. name] = content
end

---@param host test.Host
---@param name string
---@param version string|true|nil  nil: remove it
local function install(host, name, version)
  if host.state.packages[name] == version then return end
  host.state.packages[name] = version
  if host.state.on_package then host.state.on_package(name, version ~= nil, version ~= true and version or nil) end
end

--- For "1.2.*", a matching version stays, and the model chooses "1.2.0" otherwise.
---@param installed string|true|nil
---@param wanted string
---@return string
local function choose(installed, wanted)
  local prefix = wanted:match("^(.*)%*$")
  if not prefix then return wanted end
  if type(installed) == "string" and installed:sub(1, #prefix) == prefix then return installed end
  return prefix:find("%w$") and prefix or prefix .. "0"
end

scripts.run["install versions"] = function(script, ...)
  local host = script.host
  local backup, lines = script.options.stdin:match("^([^\n]*)\n[^\n]*(\n.*)$")
  local before = host.backups[backup] or {}
  host.backups[backup], host.new_versions[backup] = before, host.new_versions[backup] or {}
  local function change(name, version)
    if before[name] == nil then before[name] = host.state.packages[name] or false end
    host.new_versions[backup][name] = version or false
    install(host, name, version)
  end
  for _, argument in ipairs { ... } do
    local name = argument:match("^replaces ([^:]*)")
    if host.state.packages[name] then change(name, nil) end
  end
  for id, given in lines:gmatch("\n(%S+) (%S+)") do
    local name = without_architecture(id)
    change(name, choose(host.state.packages[name], (given:gsub("^0:", ""))))
  end
end

scripts.read["old versions"] = function(script, backup)
  local host, text = script.host, ""
  for _, name in ipairs(values.sorted_keys(host.new_versions[backup] or {})) do
    local old, now = host.backups[backup][name], host.state.packages[name]
    if old then text = text .. "replaced " .. name .. "\n" end
    if old and old ~= now then
      local status = (now or false) == host.new_versions[backup][name] and "own" or "foreign"
      text = text .. ("%s %s %s=%s %s\nsaved %s\n"):format(status, name, name,
        old == true and UNKNOWN or old, now and name .. "=" .. tostring(now) or "none", name)
    end
  end
  return text
end

scripts.run["restore versions"] = function(script)
  local backup = script.options.stdin:match("[^\n]*")
  for _, name in ipairs(values.sorted_keys(script.host.new_versions[backup])) do
    local old = script.host.backups[backup][name]
    if old then install(script.host, name, old) end
  end
end

return scripts
