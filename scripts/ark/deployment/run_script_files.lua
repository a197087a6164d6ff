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

--- Keeps the scripts in a folder on the client host, as FOLDER/HOST/NAME.sh.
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
end

return M
