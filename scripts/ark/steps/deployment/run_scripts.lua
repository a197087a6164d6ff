-- Run scripts on the client host. Recoveries make lost containers anew from them. They have passwords, so only root
-- reads them, and their text is in no journal.
local earlier_places = require "ark.lib.deployment.earlier_places"
local recovery_settings = require "ark.recovery.settings"
local secret = require "ops.secret"
local site = require "ark.site"

local M = {}

-- Where a script goes before another one replaces it. Not beside the scripts, where a recovery would find both.
local function replaced_folder(folder)
  return ("%s/replaced/%s"):format(recovery_settings.work_folder, folder:match("[^/]*$"))
end

-- Arguments: what to do, the folder, that of replaced files. Input: for each file a line with its size and its path,
-- then its text. "compare" prints the paths of files with another text, and ends with exit code 1 if one differs or is
-- missing.
local FILES = [==[
set -euo pipefail
umask 077
[ "$0" = compare ] || mkdir -p "$1"
cd "$1"
code=0
while read -r size path; do
  text=$(head -c "$size"; echo .)
  text=${text%.}
  if [ -e "$path" ] && printf %s "$text" | cmp -s - "$path"; then continue; fi
  if [ "$0" = compare ]; then
    code=1
    [ ! -e "$path" ] || echo "$path"
  else
    mkdir -p "$(dirname "$path")"
    [ ! -e "$path" ] || { mkdir -p "$2/$(dirname "$path")"; mv --backup=numbered "$path" "$2/$path"; }
    printf %s "$text" >"$path"
  fi
done
exit $code]==]

-- Arguments: the two folders, and paths in the first one.
local SET_ASIDE = [[
set -eu
umask 077
to=$1
shift
for path; do
  mkdir -p "$to/$(dirname "$path")"
  [ ! -e "$0/$path" ] || mv --backup=numbered "$0/$path" "$to/$path"
done]]

local function input_of(scripts)
  local parts = {}
  for _, script in ipairs(scripts) do
    parts[#parts + 1] = ("%d %s/%s.sh\n%s"):format(#script.text, script.host, script.name, script.text)
  end
  return table.concat(parts)
end

-- The paths of scripts that are kept for a host that their container has left. Those of the base have the same name on
-- each host.
local function left_behind(client, folder, scripts)
  local host_of, paths = {}, {}
  for _, script in ipairs(scripts) do
    if script.class ~= "base" then host_of[script.name] = script.host end
  end
  for _, kept in ipairs(earlier_places.kept_scripts(client, folder)) do
    if host_of[kept.name] and host_of[kept.name] ~= kept.host then
      paths[#paths + 1] = ("%s/%s.sh"):format(kept.host, kept.name)
    end
  end
  table.sort(paths)
  return paths
end

-- No recovery makes a container that has two scripts.
local function set_aside_left_behind(ctx, client, folder, scripts)
  local paths
  ctx:step("set aside run scripts of former hosts", {
    trust_done = true,
    done = function()
      paths = left_behind(client, folder, scripts)
      return #paths == 0, #paths == 0 and "no container has moved" or table.concat(paths, ", ")
    end,
    run = function()
      client.ssh:run({ "sh", "-c", SET_ASIDE, folder, replaced_folder(folder), unpack(paths) },
        { as_user = site.docker.as_user, repeatable = true })
    end,
    repeatable = true,
  })
end

--- Keeps the scripts in a folder on the client host, as FOLDER/HOST/NAME.sh: one for each container.
function M.keep(ctx, client, folder, scripts)
  local input = secret.hide(input_of(scripts))
  local function compare()
    return client.ssh:read({ "bash", "-c", FILES, "compare", folder },
      { stdin = input, as_user = site.docker.as_user, accept = "any" })
  end
  local edited = ctx:fact("edited run scripts", function() return (compare().stdout:gsub("\n$", "")) end)
  if edited ~= "" then
    ctx:log(("These run scripts differ from the task and are replaced; their old texts are kept in %s: %s"):format(
      replaced_folder(folder), (edited:gsub("\n", ", "))))
  end
  ctx:step("keep the run scripts", {
    trust_done = true,
    done = function() return compare().exit_code == 0, folder end,
    run = function()
      client.ssh:run({ "bash", "-c", FILES, "write", folder, replaced_folder(folder) },
        { stdin = input, as_user = site.docker.as_user, repeatable = true })
    end,
  })
  set_aside_left_behind(ctx, client, folder, scripts)
end

return M
