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
---@return { stdout: string, exit_code: integer? }
local function read(selection, argv)
  places[selection] = places[selection] or access.place(hosts.select(selection)[1])
  return place.call(places[selection], "read", argv, { accept = "any" })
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
  local word = line:reverse():match("^%S*"):reverse()
  if word:find("^/") then return files(selection, word) end
  if name ~= ":logs" then
    local is_unit = rest:find("systemctl +%a[^;|&]* %S*$") or rest:find("journalctl.* %-u +%S*$")
    if is_unit then return units(selection), word end
    return rest:find("docker +%a[^;|&]* %S*$") and containers(selection) or {}, word
  end
  local option = line:match(" (%-%S+) +%S*$")
  if option == "--namespace" then return names.objects(commands.cluster(selection), "namespaces"), word end
  if option and option ~= "-c" and option ~= "-f" then return {}, word end
  if is_cluster(selection) then return pods(commands.cluster(selection), word, line:match(" %-%-namespace +(%S+)")) end
  if requests.is_late then return {}, word end -- it may be a cluster
  local found = text.append({}, containers(selection))
  return line:find(" %-c ") and found or text.append(found, units(selection)), word
end

return commands
