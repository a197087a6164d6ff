-- Completes what follows the hosts of :sql, :logs and :sh. The first host of a selection has the names.
local native = ...

local access = native.internal("prompt/access")
local hosts = native.internal("prompt/hosts")
local names = native.internal("prompt/live/names")
local place = native.internal("place")
local requests = native.internal("prompt/live/requests")
local services = native.internal("prompt/services")
local text = native.internal("front/text")

local require = native.globals.require

local KINDS = { "pod/", "deployment/", "statefulset/", "daemonset/", "job/" }
local UNITS = "systemctl list-units --all --type=service --plain --full --no-legend --no-pager"

local commands = {}

---@param selection string
---@param kind string
---@return live.Server
function commands.service(selection, kind)
  return { key = selection .. " " .. kind,
    connect = function() return services.connect(hosts.select(selection)[1], kind) end }
end

---@param context string
---@return live.Server
function commands.cluster(context)
  return { key = context .. " k8s", connect = function() return require("k8s").connect(context) end }
end

--- The contexts of the kubeconfig.
---@return string[]
function commands.contexts()
  return names.list({ key = "k8s", connect = function() return require("k8s") end }, "contexts")
end

--- The handles stay, and with them their connections.
local places = {}

---@param selection string
---@param argv string[]
---@param user string?  nil: the login
---@return { stdout: string, exit_code: integer? }
local function read(selection, argv, user)
  local key = text.join(" ", selection, user)
  places[key] = places[key] or access.place(hosts.select(selection)[1], user)
  return place.call(places[key], "read", argv, { accept = "any" })
end

---@param selection string
---@return string[]
local function units(selection)
  return requests.names(selection .. " units", function()
    return text.words(read(selection, { "sh", "-c", UNITS }).stdout, "(%S+)%.service +loaded")
  end)
end

---@param host prompt.Host
---@param name string
---@return any
local function setting(host, name)
  return type(host.entry) == "table" and native.internal("inventory/connect_options").raw_value(host.entry, name)
end

---@param selection string
---@return string[]
local function containers(selection)
  return requests.names(selection .. " containers", function()
    local host = hosts.select(selection)[1]
    -- A request to the socket of a stopped engine would make systemd start it.
    local runs = setting(host, "docker_endpoint")
      or read(selection, { "sh", "-c", "grep -qsx dockerd /proc/[0-9]*/comm" }).exit_code == 0
    return text.map(runs and services.connect(host, "docker"):containers() or {}, function(one) return one.name end)
  end)
end

---@param selection string
---@param path string  absolute
---@return string[], string
local function files(selection, path)
  local folder, typed = path:match("^(.*/)(.*)$")
  return requests.names(selection .. " " .. folder, function()
    return text.lines(read(selection, { "ls", "-1ApL", "--", folder }).stdout)
  end), typed
end

--- Where the names for a shell line come from.
---@class live.Shell
---@field selection string
---@field key string  equal for shells with the same user, directory and variables
---@field read fun(script: string): string  runs it there, and returns its output

local PROGRAMS = 'IFS=:; for folder in $PATH; do ls -1 -- "$folder/"; done 2>/dev/null'

--- A name from a server must stay one word of the line.
---@param name string
---@return string
local function escaped(name) return (name:gsub("[^%w%-%./_@%%+=:,\128-\255]", "\\%0")) end

--- True if the shell takes the word after this text for a program.
---@param before string
---@return boolean
local function is_before_program(before)
  local words = text.words(before:match("[^;&|(`\n]*$"))
  return not words[1] or not words[2] and text.find({ "sudo", "time", "watch", "xargs" }, words[1]) ~= nil
end

---@param shell live.Shell
---@param line string
---@return string[] names
---@return string typed
function commands.complete_shell(shell, line)
  local word = line:sub(#line + 1 - #line:gsub("\\.", "__"):match("[^%s;&|()<>`=]*$"))
  local before = line:sub(1, #line - #word)
  -- A backslash has no effect inside quotes.
  if before:gsub("\\.", ""):gsub("([\"']).-%1", ""):find("[\"']") or word:find("^[\"'$]") then return {}, word end
  local folder, typed = word:match("^(.*/)(.*)$")
  local script = "ls -1ApL"
  if folder then
    local home, path = folder:gsub("\\(.)", "%1"):match("^(~?/?)(.*)$")
    if home == "~" then return {}, word end
    script = script .. " -- " .. home .. native.shell_word(path)
  elseif before:find("systemctl +%a[^;|&]* $") or before:find("journalctl.* %-u +$") then
    return units(shell.selection), word
  elseif before:find("docker +%a[^;|&]* $") then
    return containers(shell.selection), word
  elseif is_before_program(before) then
    script = PROGRAMS
  end
  local found = requests.names(shell.key .. " " .. script, function()
    return text.map(text.lines(shell.read(script)), escaped)
  end)
  return found, typed or word
end

---@param cluster live.Server
---@param word string  the start of [NAMESPACE/]KIND/NAME
---@param namespace string?
---@return string[], string
local function pods(cluster, word, namespace)
  local first, rest = word:match("^([^/]+)/(.*)$")
  if first and (rest:find("/") or not native.internal("prompt/commands/logs/pods").KINDS[first]) then
    return names.of_kind(cluster, KINDS, rest, first)
  end
  if first then return names.of_kind(cluster, KINDS, word, namespace) end
  local others = namespace and names.objects(cluster, "pods", namespace)
    or text.map(names.objects(cluster, "namespaces"), function(name) return name .. "/" end)
  return text.append(text.append({}, KINDS), others), word
end

---@param selection string
---@return boolean
local function is_cluster(selection)
  local entry = selection:find("^%w") and text.find(native.internal("prompt/names").outline(), selection, "name")
  if entry then return setting(hosts.select(selection)[1], "k8s_context") ~= nil end
  return text.find(commands.contexts(), selection) ~= nil
end

---@param name string  of the command
---@param selection string
---@param rest string  what follows the selection and the options
---@param line string
---@return string[] names
---@return string typed
function commands.complete(name, selection, rest, line)
  if name == ":sql" then return native.internal("prompt/live/sql")(commands.service(selection, "mysql"), rest) end
  if name ~= ":logs" then
    if not rest:find("%S") then return {}, "" end
    local user = line:sub(1, #line - #rest):match(" %-u +(%S+)")
    return commands.complete_shell({ selection = selection, key = text.join(" ", selection, user),
      read = function(script) return read(selection, { "sh", "-c", script }, user).stdout end }, rest)
  end
  local word = line:reverse():match("^%S*"):reverse()
  if word:find("^/") then return files(selection, word) end
  local option = line:match(" (%-%S+) +%S*$")
  if option == "--namespace" then return names.objects(commands.cluster(selection), "namespaces"), word end
  if option and option ~= "-c" and option ~= "-f" then return {}, word end
  if is_cluster(selection) then return pods(commands.cluster(selection), word, line:match(" %-%-namespace +(%S+)")) end
  if requests.is_late then return {}, word end -- it may be a cluster
  local found = text.append({}, containers(selection))
  return line:find(" %-c ") and found or text.append(found, units(selection)), word
end

return commands
