-- Converts the arguments of `docker run` to the options of `Engine:create`. Raises a text for an option that it does
-- not know, because a container without it would differ from the original.
local data = require "data"

local M = {}

--- Swarm chooses a host by variables such as "constraint:nodetype==drds", and keeps them in labels.
M.CONSTRAINTS = "com.docker.swarm.constraints"
local CHOICES = { affinity = "com.docker.swarm.affinities", constraint = M.CONSTRAINTS }

---@alias RunOption fun(spec: table, text: string, option: string)
---@alias RunValue fun(text: string, option: string): any

-- Values --------------------------------------------------------------------------------------------------------------

local UNITS = { [""] = 1, k = 1024, m = 1024 ^ 2, g = 1024 ^ 3, t = 1024 ^ 4 }

---@param text string
---@param option string
---@return any
local function bytes(text, option)
  local amount, unit = text:lower():match("^(%d+%.?%d*) ?([kmgt]?)i?b?$")
  if not amount then error(("%s %s is not a size"):format(option, text), 0) end
  return math.floor(tonumber(amount) * UNITS[unit])
end

---@param text string
---@param option string
---@return any
local function number(text, option)
  return text:find("^%-?[%d.]+$") and tonumber(text) or error(("%s %s is not a number"):format(option, text), 0)
end

local NANOSECONDS = { ms = 1e6, s = 1e9, m = 60e9, h = 3600e9 }

---@param text string
---@param option string
---@return any
local function duration(text, option)
  local sum = 0
  local rest = text:gsub("(%d+%.?%d*)(%a+)", function(amount, unit)
    sum = sum + tonumber(amount) * (NANOSECONDS[unit] or 0)
    return NANOSECONDS[unit] and ""
  end)
  return rest == "" and sum or error(("%s %s is not a duration such as 30s"):format(option, text), 0)
end

---@param text string
---@param option string
---@return any
local function ulimit(text, option)
  local name, soft, hard = text:match("^(%l+)=([^:]+):?(.*)$")
  if not name then error(("%s %s is not NAME=SOFT[:HARD]"):format(option, text), 0) end
  return { Name = name, Soft = number(soft, option), Hard = number(hard ~= "" and hard or soft, option) }
end

---@param text string
---@return any
local function device(text)
  local source, target, rights = text:match("^([^:]*):?([^:]*):?(.*)$")
  if rights == "" and target:find("^[rwm]+$") then target, rights = "", target end
  return { PathOnHost = source, PathInContainer = target ~= "" and target or source,
    CgroupPermissions = rights ~= "" and rights or "rwm" }
end

---@param text string
---@param option string
---@return any
local function security_option(text, option)
  local profile = text:match("^seccomp[=:](.*)$")
  if profile and profile ~= "unconfined" then
    error(("%s %s names a file, which is not read; create this container by hand"):format(option, text), 0)
  end
  return text
end

-- Options -------------------------------------------------------------------------------------------------------------

--- The table that holds the last key of a path such as "host_config.LogConfig.Type", and that key.
---@param spec table
---@param path string
---@return table, string
local function holder_of(spec, path)
  for key in path:gmatch("([^.]+)%.") do
    spec[key] = spec[key] or {}
    spec = spec[key]
  end
  return spec, path:match("[^.]*$")
end

---@param path string
---@param convert? RunValue
---@return RunOption
local function field(path, convert)
  return function(spec, text, option)
    local holder, key = holder_of(spec, path)
    holder[key] = convert and convert(text, option) or text
  end
end

---@param path string
---@param convert? RunValue
---@return RunOption
local function list(path, convert)
  return function(spec, text, option)
    table.insert(holder_of(spec, path .. "."), convert and convert(text, option) or text)
  end
end

---@param path string
---@param separator string between key and value
---@return RunOption
local function map(path, separator)
  return function(spec, text)
    local key, value = text:match("^(.-)" .. separator .. "(.*)$")
    holder_of(spec, path .. ".")[key or text] = value or ""
  end
end

--- Swarm's labels are lists in JSON, and all their rules count.
---@param spec table
---@param name string
---@param text string
local function add_label(spec, name, text)
  local is_list = name == CHOICES.affinity or name == CHOICES.constraint
  local known = is_list and (spec.labels[name] or ""):match("^%[(.+)%]$")
  local more = known and (text == "[]" and "" or text:match("^%[(.+)%]$"))
  spec.labels[name] = more and ("[%s%s%s]"):format(known, more == "" and "" or ",", more) or text
end

---@param spec table
---@param text string
local function label(spec, text) add_label(spec, text:match("^([^=]*)=?(.*)$")) end

---@param spec table
---@param text string
local function variable(spec, text)
  local choice, rule = text:match("^(%a+):(.*)$")
  if CHOICES[choice] then
    add_label(spec, CHOICES[choice], ('["%s"]'):format((rule:gsub('["\\]', "\\%0"))))
    return
  end
  local name, value = text:match("^([^=]+)=(.*)$")
  if not name then error("the variable " .. text .. " has no value there", 0) end
  spec.env[name] = value
end

--- The first and last port of "80" or "80-82".
---@param text string
---@param option string
---@return number, number
local function port_range(text, option)
  local first = tonumber(text:match("^%d+$") or text:match("^(%d+)%-%d+$"))
  local last = tonumber(text:match("%d+$"))
  if not first or not last or last < first or last > 65535 then
    error(("%s: %s is not a port or a range of ports"):format(option, text), 0)
  end
  return first, last
end

--- Returns the ports as the API names them: "80/tcp".
---@param spec table
---@param text string
---@param option string
---@return string[]
local function expose(spec, text, option)
  local range, protocol = text:match("^([^/]*)/?(.*)$")
  local names, first, last = {}, port_range(range, option)
  for port = first, last do
    names[#names + 1] = ("%d/%s"):format(port, protocol ~= "" and protocol:lower() or "tcp")
    holder_of(spec, "config.ExposedPorts.")[names[#names]] = data.from_json("{}")
  end
  return names
end

---@param spec table
---@param text string
---@param option string
local function publish(spec, text, option)
  local outside, inside = text:match("^(.-):?([^:]*)$")
  local address, ports = outside:match("^(.-):?([^:]*)$")
  -- An engine publishes a port on all addresses if it cannot parse the address.
  local ip = address:match("^%[([%x:.]+)%]$") or address:match("^%d+%.%d+%.%d+%.%d+$") or address:match("^$")
  if not ip then error(("%s: %s is not an IP address"):format(option, address), 0) end
  local names, bindings = expose(spec, inside, option), holder_of(spec, "host_config.PortBindings.")
  local first, last = port_range(ports ~= "" and ports or "0", option)
  local is_range = #names > 1 and ports ~= ""
  if is_range and last - first + 1 ~= #names then
    error(("%s %s: the two ranges have different sizes"):format(option, text), 0)
  end
  for index, name in ipairs(names) do
    bindings[name] = bindings[name] or {}
    table.insert(bindings[name], { HostIp = ip, HostPort = is_range and tostring(first + index - 1) or ports })
  end
end

---@type table<string, RunOption>
local OPTIONS = {
  label = label, env = variable, volume = list "volumes", restart = field "restart", name = field "name",
  network = field "network", ip = field "ip", memory = field("memory", bytes), cpus = field("cpus", number),
  hostname = field "hostname", user = field "as_user", workdir = field "cwd", expose = expose, publish = publish,
  entrypoint = field("entrypoint", function(text) return { text } end),
  domainname = field "config.Domainname", ["mac-address"] = field "config.MacAddress",
  ["stop-signal"] = field "config.StopSignal", ["stop-timeout"] = field("config.StopTimeout", number),
  ["health-cmd"] = field("config.Healthcheck.Test", function(text) return { "CMD-SHELL", text } end),
  ["health-interval"] = field("config.Healthcheck.Interval", duration),
  ["health-timeout"] = field("config.Healthcheck.Timeout", duration),
  ["health-start-period"] = field("config.Healthcheck.StartPeriod", duration),
  ["health-retries"] = field("config.Healthcheck.Retries", number),
  ["cap-add"] = list "host_config.CapAdd", ["cap-drop"] = list "host_config.CapDrop",
  ["security-opt"] = list("host_config.SecurityOpt", security_option), ["group-add"] = list "host_config.GroupAdd",
  dns = list "host_config.Dns", ["dns-search"] = list "host_config.DnsSearch",
  ["dns-option"] = list "host_config.DnsOptions", ["add-host"] = list "host_config.ExtraHosts",
  ["volumes-from"] = list "host_config.VolumesFrom", ["volume-driver"] = field "host_config.VolumeDriver",
  ulimit = list("host_config.Ulimits", ulimit), device = list("host_config.Devices", device),
  pid = field "host_config.PidMode", ipc = field "host_config.IpcMode", uts = field "host_config.UTSMode",
  userns = field "host_config.UsernsMode", ["cgroup-parent"] = field "host_config.CgroupParent",
  ["cpuset-cpus"] = field "host_config.CpusetCpus", ["cpuset-mems"] = field "host_config.CpusetMems",
  ["cpu-shares"] = field("host_config.CpuShares", number), ["cpu-period"] = field("host_config.CpuPeriod", number),
  ["cpu-quota"] = field("host_config.CpuQuota", number), ["blkio-weight"] = field("host_config.BlkioWeight", number),
  ["pids-limit"] = field("host_config.PidsLimit", number), ["oom-score-adj"] = field("host_config.OomScoreAdj", number),
  ["memory-swappiness"] = field("host_config.MemorySwappiness", number),
  ["memory-reservation"] = field("host_config.MemoryReservation", bytes),
  ["kernel-memory"] = field("host_config.KernelMemory", bytes), ["shm-size"] = field("host_config.ShmSize", bytes),
  ["memory-swap"] = field("host_config.MemorySwap", function(text, option)
    return text == "-1" and -1 or bytes(text, option)
  end),
  ["log-driver"] = field "host_config.LogConfig.Type", ["log-opt"] = map("host_config.LogConfig.Config", "="),
  sysctl = map("host_config.Sysctls", "="), ["storage-opt"] = map("host_config.StorageOpt", "="),
  tmpfs = map("host_config.Tmpfs", ":"), runtime = field "host_config.Runtime",
}

-- Options without a value, with their fields; false: it concerns only the docker command.
local FLAGS = {
  detach = false, ["sig-proxy"] = false, tty = "tty", init = "init", interactive = "config.OpenStdin",
  privileged = "host_config.Privileged", ["read-only"] = "host_config.ReadonlyRootfs",
  ["publish-all"] = "host_config.PublishAllPorts", ["oom-kill-disable"] = "host_config.OomKillDisable",
}
local BOOLEANS = { ["true"] = true, t = true, ["1"] = true, ["false"] = false, f = false, ["0"] = false }

local ALIASES = {
  ["-c"] = "cpu-shares", ["-d"] = "detach", ["-e"] = "env", ["-h"] = "hostname", ["-i"] = "interactive",
  ["-l"] = "label", ["-m"] = "memory", ["-p"] = "publish", ["-P"] = "publish-all", ["-t"] = "tty", ["-u"] = "user",
  ["-v"] = "volume", ["-w"] = "workdir", ["--net"] = "network", ["--dns-opt"] = "dns-option",
}

--- Applies one word, such as "--name=a", "-itd" or "-p80:80". Returns true if the next word was its value.
---@param spec table
---@param word string
---@param following string?
---@return boolean
local function apply(spec, word, following)
  local option = word:match("^%-%-[^=]*") or word:sub(1, 2)
  local name, rest = ALIASES[option] or option:sub(3), word:sub(#option + 1)
  local value = rest:match("^=(.*)$")
  if FLAGS[name] ~= nil then
    local is_set = BOOLEANS[(value or "true"):lower()]
    if is_set == nil then error(option .. " takes true or false", 0) end
    if FLAGS[name] then
      local holder, key = holder_of(spec, FLAGS[name] --[[@as string]])
      holder[key] = is_set
    end
    return not value and rest ~= "" and apply(spec, "-" .. rest, following)
  end
  local set = OPTIONS[name] or error("the option " .. option .. " of `docker run` is not understood", 0)
  set(spec, value or rest ~= "" and rest or following or error(option .. " has no value", 0), option)
  return rest == ""
end

--- The options for the arguments from words[at] on. Always has `labels`, `env` and `volumes`.
---@param words string[]
---@param at integer
---@return table
function M.options(words, at)
  local spec = { labels = {}, env = {}, volumes = {} }
  while words[at] and words[at]:sub(1, 1) == "-" and words[at] ~= "--" do
    at = at + (apply(spec, words[at], words[at + 1]) and 2 or 1)
  end
  if words[at] == "--" then at = at + 1 end
  spec.image = words[at] or error("`docker run` names no image", 0)
  spec.command = words[at + 1] and { unpack(words, at + 1) }
  return spec
end

return M
