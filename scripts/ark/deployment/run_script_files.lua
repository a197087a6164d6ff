-- Run scripts on the client host. Recoveries make lost containers anew from them. They have passwords, so only root
-- reads them, and their text is in no journal.
local secret = require "ops.secret"
local site = require "ark.site"

local M = {}

-- Input: for each file a line with its size and its path, then its text. "compare" ends with exit code 1 at the first
-- that differs.
local FILES = [==[
set -euo pipefail
umask 077
[ "$0" = compare ] || mkdir -p "$1"
cd "$1"
while read -r size path; do
  if [ "$0" = compare ]; then
    head -c "$size" | cmp -s - "$path" || exit 1
  else
    mkdir -p "$(dirname "$path")"
    head -c "$size" >"$path"
  fi
done]==]

local function input_of(scripts)
  local parts = {}
  for _, script in ipairs(scripts) do
    parts[#parts + 1] = ("%d %s/%s.sh\n%s"):format(#script.text, script.host, script.name, script.text)
  end
  return table.concat(parts)
end

--- The scripts that are kept in a folder: a list of {host, name}.
function M.list(client, folder)
  local root, list = { as_user = site.docker.as_user }, {}
  if not client.ssh:exists(folder, root) then return list end
  local listed = client.ssh:read({ "find", folder, "-type", "f", "-printf", "%P\\n" }, root).stdout
  for line in listed:gmatch("[^\n]+") do
    local host, name = line:match("^([^/]+)/([^/]+)%.sh$")
    if host then list[#list + 1] = { host = host, name = name } end
  end
  return list
end

-- The paths of scripts that are kept for a host that their container has left. Those of the base have the same name on
-- each host.
local function left_behind(client, folder, scripts)
  local host_of, paths = {}, {}
  for _, script in ipairs(scripts) do
    if script.class ~= "base" then host_of[script.name] = script.host end
  end
  for _, kept in ipairs(M.list(client, folder)) do
    if host_of[kept.name] and host_of[kept.name] ~= kept.host then
      paths[#paths + 1] = ("%s/%s/%s.sh"):format(folder, kept.host, kept.name)
    end
  end
  table.sort(paths)
  return paths
end

-- No recovery makes a container that has two scripts.
local function delete_left_behind(ctx, client, folder, scripts)
  local paths
  ctx:step("delete run scripts of former hosts", {
    done = function()
      paths = left_behind(client, folder, scripts)
      return #paths == 0, #paths == 0 and "no container has moved" or table.concat(paths, ", ")
    end,
    run = function()
      client.ssh:run({ "rm", "-f", "--", unpack(paths) }, { as_user = site.docker.as_user, repeatable = true })
    end,
    repeatable = true,
  })
end

--- Keeps the scripts in a folder on the client host, as FOLDER/HOST/NAME.sh: one for each container.
function M.keep(ctx, client, folder, scripts)
  local input = secret.hide(input_of(scripts))
  ctx:step("keep the run scripts", {
    done = function()
      local result = client.ssh:read({ "bash", "-c", FILES, "compare", folder },
        { stdin = input, as_user = site.docker.as_user, accept = "any" })
      return result.exit_code == 0, folder
    end,
    run = function()
      client.ssh:run({ "bash", "-c", FILES, "write", folder },
        { stdin = input, as_user = site.docker.as_user, repeatable = true })
    end,
  })
  delete_left_behind(ctx, client, folder, scripts)
end

return M
