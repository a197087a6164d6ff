-- Releases from archives, behind the link through which the servers start.
local configuration, files = require "zookeeper.lib.configuration", require "zookeeper.lib.files"
local list, process = require "ops.list", require "zookeeper.lib.process"
local settings = require("zookeeper.library").settings

local releases = {}

-- Arguments: a directory, file or link of the old release, and its path in the new one. The archive's own files stay,
-- unless the site has one with the same name.
local COPY = [[
set -eu
if [ -L "$1" ] && [ -d "$2" ] && [ ! -L "$2" ]; then mv -T -- "$2" "$2.of-the-archive"; fi
cp -aT --remove-destination -- "$1" "$2"
sync]]

---@param path string
---@return string?  its first component below the link
local function below_link(path)
  return path:sub(1, #settings.link + 1) == settings.link .. "/" and path:sub(#settings.link + 2):match("^[^/]+") or nil
end

---@param member zookeeper.Member
---@param path string
---@return string
local function resolved(member, path)
  return (member.host:read({ "readlink", "-f", "--", path }, { accept = { 0, 1 } }).stdout:gsub("\n$", ""))
end

--- Why a copy of zoo.cfg in the new release would not be the file that the server uses; nil: it would.
---@param member zookeeper.Member
---@param is_inside fun(path: string): boolean
---@return string?
local function obstacle_to_copy(member, is_inside)
  local part = below_link(member.config)
  if not part then
    return ("%s is inside the old release; name it through %s in settings.zookeeper.config"):format(member.config,
      settings.link)
  end
  -- The copy of that directory would put the old release's programs into the new one.
  if part == "bin" or part == "lib" then
    return ("%s is among the programs of the old release; move it to %s/conf first"):format(member.config,
      settings.link)
  end
  -- The server rewrites both files at any time, with the real path of the second one.
  local dynamic = configuration.read(member, member.config).dynamicConfigFile
  if dynamic and is_inside(dynamic) then
    return ("%s is inside the old release; move it and zoo.cfg out of %s first"):format(dynamic, settings.link)
  end
  local server = list.filter(process.list(member, member.layout.log_dir),
    function(one) return one.has_config and not below_link(one.config) and is_inside(one.config) end)[1]
  return server and ("the server runs with %s, and would keep that file; start it with %s"):format(server.config,
    member.config)
end

--- The switch of the link must not take away the data or the configuration.
---@param member zookeeper.Member
---@return boolean
---@return string seen
function releases.can_switch(member)
  if member.host:read({ "test", "-L", settings.link }, { accept = { 0, 1 } }).exit_code ~= 0 then
    return false, settings.link .. " is not a symbolic link; name the link in settings.zookeeper.link"
  end
  local release = resolved(member, settings.link) .. "/"
  local function is_inside(path)
    return below_link(path) ~= nil or resolved(member, path):sub(1, #release) == release
  end
  local obstacle = is_inside(member.config) and obstacle_to_copy(member, is_inside)
  if obstacle then return false, obstacle end
  for _, path in ipairs(files.directories(member)) do
    if is_inside(path) then
      return false, ("%s is inside the old release; move it out of %s first"):format(path, settings.link)
    end
  end
  return true, release
end

--- Whether zoo.cfg is inside the release.
---@param member zookeeper.Member
---@return boolean
function releases.has_configuration(member) return below_link(member.config) ~= nil end

--- A step that copies the directory of zoo.cfg to the new release: it also has java.env, the logging and the logins.
--- Call it before the switch of the link. The old release keeps its files for a rollback.
---@param ctx ops.procedure.Context
---@param member zookeeper.Member
---@param release string  the new one
function releases.copy_configuration(ctx, member, release)
  local part = assert(below_link(member.config))
  local old = ctx:fact("old release", function()
    local current = resolved(member, settings.link)
    return current ~= resolved(member, release) and current
  end)
  if not old then return end
  local from, to = old .. "/" .. part, release .. "/" .. part
  ctx:step("copy the configuration", { title = ("copy %s to %s"):format(from, to), repeatable = true, impact = "none",
    run = function() member.host:run { "sh", "-c", COPY, "sh", from, to } end,
    undo = function() end })
end

return releases
