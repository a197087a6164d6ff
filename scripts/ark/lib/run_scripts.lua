-- The run scripts that the deployment left on the control host: for each container the `docker run` that made it. Their
-- variables have passwords, so no script and no variable may get into the journal.
local container_class = require "ark.lib.container_class"
local docker_run = require "ark.lib.docker_run"
local lists = require "ark.lib.lists"
local ops = require "ops"
local secret = require "ops.secret"
local shell_words = require "ark.lib.shell_words"
local site = require "ark.site"

local M = {}

M.CONSTRAINTS = docker_run.CONSTRAINTS

-- The position of the first word after "docker run"; nil: the command is another one.
local function run_words(words)
  for index = 1, #words - 1 do
    local verb = words[index + 1] == "container" and index + 2 or index + 1
    if words[index]:match("[^/]*$") == "docker" and words[verb] == "run" then return verb + 1 end
  end
  return nil
end

--- Parses the script of one container to options of `Engine:create`; nil if it has no `docker run`. Raises a text for
--- what is not understood.
function M.parse(text)
  local specs = {}
  for _, words in ipairs(shell_words.commands(text)) do
    local at = run_words(words)
    if at then specs[#specs + 1] = docker_run.options(words, at) end
  end
  if #specs > 1 then error(("it makes %d containers; give each a script of its own"):format(#specs), 0) end
  return specs[1]
end

local function is_password_name(name)
  return secret.classify(name) == "secret" or secret.classify(name:lower()) == "secret"
end

-- Adds the word behind an option such as --password, and what follows -p behind a client of MySQL.
local function add_passwords(found, words)
  local is_mysql = false
  for index, word in ipairs(words) do
    local name, value = word:match("^([^=%s]+)=(.+)$")
    if name and is_password_name(name) then
      found[value] = true
    elseif word:find("^%-[%w_.-]+$") and is_password_name(word) and (words[index + 1] or "-"):find("^[^-]") then
      found[words[index + 1]] = true
    elseif is_mysql and word:find("^%-p.") then
      found[word:sub(3)] = true
    end
    is_mysql = is_mysql or word:find("mysql%a*$") ~= nil or word:find("mariadb[%a-]*$") ~= nil
  end
end

--- The passwords in the arguments and labels of a parsed script, as far as names tell them: a sorted list. A part of
--- the container's name or image is left out, because no fact could have those any more.
function M.passwords(spec)
  local found, texts, list = {}, { unpack(spec.command or {}) }, {}
  add_passwords(found, { spec.entrypoint and spec.entrypoint[1] or "", unpack(texts) })
  for _, text in pairs(spec.labels) do texts[#texts + 1] = text end
  for _, text in ipairs(texts) do
    local ok, commands = pcall(shell_words.commands, text)
    if not ok then
      commands = { ops.list.map(ops.text.fields(text), function(word) return word:gsub("['\"]", "") end) }
    end
    for _, words in ipairs(commands) do add_passwords(found, words) end
  end
  for name, value in pairs(spec.env) do
    if is_password_name(name) and table.concat(texts, "\n"):find(value, 1, true) then found[value] = true end
  end
  for value in pairs(found) do
    if not ((spec.name or "") .. " " .. spec.image):find(value, 1, true) then list[#list + 1] = value end
  end
  table.sort(list)
  return list
end

--- The options of a parsed script for `Engine:create`. Use them in a `sensitive` step: only its variables and
--- M.passwords are hidden in other texts, too.
function M.options(spec)
  -- Arguments and labels take no secrets, and only a secret from a source is redacted in other texts.
  for _, password in ipairs(M.passwords(spec)) do
    secret.command({ "printenv", "ARK_PASSWORD" }, { env = { ARK_PASSWORD = password } })
  end
  local env = {}
  for name, value in pairs(spec.env) do env[name] = secret.hide(value) end
  return ops.table.merge(spec, { env = env })
end

-- Prints each line behind the path of its file and a NUL.
local READ_ALL = [[find "$0" -type f -size -1024k -exec grep -aZ '' /dev/null {} +]]

-- The same for the folders beside $1. Its parent "tasks" has only tasks; elsewhere they are named task_*.
local READ_OTHERS = [[
case ${1%/*} in */tasks) name= ;; *) name=task_ ;; esac
for folder in "${1%/*}/$name"*/; do
  [ "$folder" != "$1/" ] && [ -d "$folder" ] || continue
  find "$folder" -type f -size -1024k -exec grep -aZ '' /dev/null {} + || exit
done]]

-- {path, content} of each file.
local function files_in(text)
  local files, lines = {}, {}
  for path, line in text:gmatch("([^%z\n]+)%z([^\n]*)\n") do
    if not lines[path] then
      lines[path] = {}
      files[#files + 1] = path
    end
    table.insert(lines[path], line)
  end
  for index, path in ipairs(files) do files[index] = { path = path, content = table.concat(lines[path], "\n") } end
  return files
end

--- The machine with the scripts; nil if the inventory names none.
function M.control(world)
  return lists.find(world.machines, function(machine)
    return machine.host.vars.run_scripts and machine.name == machine.host.vars.control_host
  end)
end

--- The host that a folder of the path is named after; nil: none. `hosts`: a list of what has a `name`.
function M.host_in(path, hosts)
  for part in path:gmatch("[^/]+") do
    if lists.find(hosts, function(host) return host.name == part end) then return part end
  end
  return nil
end

local function add_unparsed(scripts, text, problem)
  for name in text:gmatch("%-%-name[= ]['\"]?([%w_.-]+)") do
    scripts[#scripts + 1] = { name = name, problem = problem }
  end
  return scripts
end

-- The named containers of one file: a list of {name, spec, problem}.
local function scripts_in(text)
  local scripts, is_split, commands = {}, pcall(shell_words.commands, text)
  if not is_split then return add_unparsed(scripts, ("\n" .. text):gsub("\n%s*#[^\n]*", ""), commands) end
  for _, words in ipairs(commands) do
    local at, ok, spec = run_words(words), false, "it has no plain `docker run`"
    if at then ok, spec = pcall(docker_run.options, words, at) end
    local line = table.concat(words, " ")
    if ok and spec.name then
      scripts[#scripts + 1] = { name = spec.name, spec = spec }
    elseif not ok and line:find("docker", 1, true) and not line:find(" volume create ", 1, true) then
      add_unparsed(scripts, line, spec)
    end
  end
  return scripts
end

-- The commands that print the scripts. Each installation has a folder of its own, and the containers of earlier ones
-- keep running.
local function read_commands(folder)
  local own = folder:gsub("/+$", "")
  local is_task = own:find("/task_[^/]*$") or own:find("/tasks/[^/]+$")
  local others = is_task and { "sh", "-c", READ_OTHERS, "sh", own }
  return { { "sh", "-c", READ_ALL, folder }, others or nil }
end

--- The scripts of all containers: a list of {name, path, host, spec, problem, is_of_other_task}. `host`: of the folder
--- that it is in, nil if that is named after none; `problem`: why there is no `spec`. Nil and the reason if they cannot
--- be read.
function M.read(world)
  local control = M.control(world)
  if not control then return nil, "the inventory names no control_host and run_scripts" end
  if not control:answers() then return nil, control.name .. ", which has the run scripts, does not answer" end
  local folder, scripts = control.host.vars.run_scripts, {}
  for index, command in ipairs(read_commands(folder)) do
    local result = control.ssh:read(command, { as_user = site.docker.as_user, accept = "any" })
    -- Some of the scripts are as good as none: the others' containers would not count as lost.
    if result.exit_code ~= 0 then
      return nil, ("the run scripts on %s cannot be read: %s"):format(control.name, result.stderr:match("^[^\n]*"))
    elseif (result.stdout_dropped or 0) > 0 then
      return nil, ("%s on %s has more text than opshost reads; keep only the run scripts there"):format(folder,
        control.name)
    end
    local root = index == 1 and folder or folder:match("^(.*)/[^/]+/*$")
    for _, file in ipairs(files_in(result.stdout)) do
      local host = M.host_in(file.path:sub(#root + 1), world.machines)
      for _, script in ipairs(scripts_in(file.content)) do
        script.path, script.host, script.is_of_other_task = file.path, host, index > 1 or nil
        scripts[#scripts + 1] = script
      end
    end
  end
  return scripts
end

-- False for a container that is recognised only by its image or a text in its name, such as a registrator.
local function is_of_platform(container)
  return container.component ~= nil
    and (container_class.parse_name(container.name) or container.labels[site.labels.component]) ~= nil
end

-- Whether a script may make a container on this host. Those of the platform may have moved since; others, such as the
-- base, have the same name on each host, and a script of their own there.
local function is_for(script, host)
  return script.host == nil or script.host == host or is_of_platform(M.container(script, script.host))
end

-- Each task has the scripts of the base again. That of the inventory's folder counts, or else that of the latest task.
local function rank_of(script)
  local number = tonumber(script.path:match(".*/task_(%d+)/")) or 0
  return script.is_of_other_task and -1 / (number + 1) or number
end

--- The script of one container on this host; nil and the reason if there is none.
function M.find(world, name, host)
  local scripts, problem = M.read(world)
  if not scripts then return nil, problem end
  local found, rival
  for _, script in ipairs(scripts) do
    if script.name == name and is_for(script, host) then
      if not found or rank_of(script) > rank_of(found) then
        found, rival = script, nil
      elseif rank_of(script) == rank_of(found) then
        rival = script
      end
    end
  end
  if rival then return nil, ("%s and %s both create it; delete the outdated one"):format(found.path, rival.path) end
  return found, ("no run script creates a container %s on %s"):format(name, host)
end

--- A container as ark.lib.snapshot would have it, from its script alone: without its variables and its command, which
--- may have passwords.
function M.container(script, host)
  local spec = script.spec or { labels = {}, image = "" }
  local container = {
    host = host, name = script.name, image = spec.image, command = table.concat(spec.command or {}, " "),
    labels = spec.labels, addresses = {}, address = spec.ip, mounts = spec.volumes, status = "gone", running = false,
    is_gone = true,
  }
  for key, value in pairs(container_class.of(container)) do container[key] = value end
  container.command = nil
  return container
end

-- What a container is, whatever the deployment task that made it. A snapshot has no number, but the name does.
local function part(container)
  local named = container_class.parse_name(container.name) or {}
  return ("%s/%s/%s"):format(named.component or container.component or container.name, container.product or "",
    container.number or named.number or "")
end

-- Whether a container exists. Those of the platform may have moved to another host with a newer task; others, such as
-- the base, have the same name on each host.
local function is_there(there, container)
  if is_of_platform(container) then return there[container.name] or there[part(container)] end
  return there[container.host and container.host .. "/" .. container.name or container.name]
end

-- The number of the deployment task that made a container.
local function task_of(container)
  local named = container_class.parse_name(container.name)
  return named and tonumber(named.task) or 0
end

-- Of several scripts for the same container the one of the latest task counts.
local function latest(containers)
  local list, place = {}, {}
  for _, container in ipairs(containers) do
    local key = is_of_platform(container) and part(container) or (container.host or "") .. "/" .. container.name
    local known = place[key]
    if not known then
      list[#list + 1], place[key] = container, #list + 1
    elseif task_of(container) > task_of(list[known]) then
      list[known] = container
    end
  end
  return list
end

--- The containers that have a run script and do not exist: a list in the format of M.container, without a host where
--- the folder of the script is not named after one. Nil and the reason if the scripts cannot be read. `containers`:
--- from ark.lib.survey. The scripts of older tasks stay when a newer one replaces their containers.
function M.lost(world, containers)
  local scripts, problem = M.read(world)
  if not scripts then return nil, problem end
  local there, lost = {}, {}
  for _, container in ipairs(containers) do
    there[container.name], there[container.host .. "/" .. container.name] = true, true
    if is_of_platform(container) then there[part(container)] = true end
  end
  for _, script in ipairs(scripts) do
    local container = M.container(script, script.host)
    for _, machine in ipairs(script.spec and script.spec.network == "host" and world.machines or {}) do
      if machine.name == script.host then container.address = machine.address end
    end
    if not is_there(there, container) then lost[#lost + 1] = container end
  end
  return latest(lost)
end

--- The paths of all scripts that make this container, those of older tasks included. The second result is one of them
--- that also makes another container.
function M.paths(world, container)
  local paths, of_others, shared = {}, {}, nil
  for _, script in ipairs(M.read(world) or {}) do
    local other = M.container(script, script.host)
    local is_same = is_of_platform(other) and part(other) == part(container) or other.name == container.name
    if is_same then paths[#paths + 1] = script.path else of_others[script.path] = true end
  end
  for _, path in ipairs(paths) do shared = of_others[path] and path or shared end
  return paths, shared
end

return M
