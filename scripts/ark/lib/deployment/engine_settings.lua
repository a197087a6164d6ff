-- Docker's own settings, in the forms that its versions and systems have.
local data = require "data"
local version = require "ops.version"

local M = {}

-- Where Docker keeps its data unless a setting names another folder, which has another name in old versions.
local USUAL_FOLDER = "/var/lib/docker"
local FOLDER, OLD_FOLDER, SINCE = "data-root", "graph", "17.5"

--- The settings that the platform needs. `about`: {version, folder, certificates, registries}; version: of Docker, as
--- "Docker version 1.11.1, build 5604cbe" has it.
function M.wanted(about)
  local number = about.version:match("(%d+%.%d+[%d.]*)")
  local is_old = number ~= nil and version.compare(number, SINCE) < 0
  local settings = {
    tlsverify = true, tlscacert = about.certificates .. "/ca.pem", tlscert = about.certificates .. "/server.pem",
    tlskey = about.certificates .. "/server-key.pem", ["insecure-registries"] = about.registries,
  }
  if about.folder ~= USUAL_FOLDER then settings[is_old and OLD_FOLDER or FOLDER] = about.folder end
  return settings
end

--- The folder of Docker's data by the text of daemon.json. `text`: nil, there is no such file.
function M.folder(text)
  local all = text and text:find("%S") and data.from_json(text) or {}
  return all[FOLDER] or all[OLD_FOLDER] or USUAL_FOLDER
end

-- The list with the items that it lacks.
local function completed(list, items)
  local all, known, is_changed = data.list {}, {}, false
  for _, item in ipairs(list or {}) do all[#all + 1], known[item] = item, true end
  for _, item in ipairs(items) do
    if not known[item] then all[#all + 1], is_changed = item, true end
  end
  return all, is_changed
end

--- The text of daemon.json with these settings; the same text if it has them. `text`: nil, there is no such file.
function M.with(text, settings)
  local all = text and text:find("%S") and data.from_json(text) or {}
  local is_changed = false
  for name, value in pairs(settings) do
    if type(value) == "table" then
      local list, is_longer = completed(all[name], value)
      if is_longer then all[name], is_changed = list, true end
    elseif all[name] ~= value then
      all[name], is_changed = value, true
    end
  end
  return is_changed and data.to_json(all, { indent = 2 }) .. "\n" or text or "{}\n"
end

--- The settings of its unit with which Docker listens at `endpoint` ("tcp://10.0.0.1:2376"), too; nil: it does.
--- `shown`: what `systemctl show --property=ExecStart docker` prints.
function M.unit(shown, endpoint)
  local command = shown:match("argv%[%]=(.-) ; ") or error("systemctl does not show how Docker is started", 0)
  if (command .. " "):find(endpoint .. " ", 1, true) then return nil end
  local listens = command:find("%s%-H[%s=]") or command:find("%s%-%-host[%s=]")
  return ("[Service]\nExecStart=\nExecStart=%s%s -H %s\n"):format(command,
    listens and "" or " -H unix:///var/run/docker.sock", endpoint)
end

return M
