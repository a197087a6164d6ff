-- Gives random settings to opshost and to the docker command, and compares the containers.
local data = require "data"
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local t = require "testing"

local differential = {}

function differential.docker(words, options)
  -- Debian's, of the lab's packages: a newer one earlier in PATH refuses --mac-address for an older engine.
  local command = { "/usr/bin/docker", "-H", lab.endpoint }
  for _, word in ipairs(words) do command[#command + 1] = word end
  return machine.run(command, options or { timeout = "4m" }).stdout
end
local docker = differential.docker

--- Calls fn(name), where name("web") is a unique name for a container, and deletes those containers.
function differential.with_names(fn)
  local names = { "rm", "--force", "--volumes" }
  local ok, failure = pcall(fn, function(what)
    table.insert(names, 4, lab.name(what))
    return names[4]
  end)
  docker(names, { accept = "any", timeout = "4m" })
  if not ok then error(failure, 0) end
end

-- Each setting has the flags of `docker run`, and the options of Engine:create if there are any. At most one setting
-- of a group is used.
local function settings(folder, neighbour)
  local text = ({ "a b", "中文", "x=y", "'\"\\", "two\nlines", "", "$HOME" })[math.random(7)]
  return {
    { { "-e", "TEXT=" .. text }, { env = { TEXT = text } } },
    { { "--label", "text=" .. text }, { labels = { text = text } } },
    { { "-w", "/new dir" }, { cwd = "/new dir" } },
    { { "-u", "1000:2000" }, { as_user = "1000:2000" } },
    { { "-t" }, { tty = true } },
    { { "--restart", "on-failure:3" }, { restart = "on-failure:3" }, group = "restart" },
    { { "--restart", "unless-stopped" }, { restart = "unless-stopped" }, group = "restart" },
    { { "--entrypoint", "env" }, { entrypoint = { "env" } } },
    { { "-v", folder .. ":/mounted:ro" }, { volumes = { folder .. ":/mounted:ro" } }, group = "mount" },
    { { "-v", folder .. "/file:/etc/file" }, { volumes = { folder .. "/file:/etc/file" } }, group = "mount" },
    { { "--mount", "type=bind,source=" .. folder .. ",target=/mounted" }, group = "mount" },
    { { "-v", "/data" } },
    { { "--mount", "type=volume,target=/data2,volume-nocopy" } },
    { { "--volumes-from", neighbour .. ":ro" } },
    { { "--tmpfs", "/scratch:size=1m,noexec" } },
    { { "--hostname", "db1" }, { hostname = "db1" }, group = "network" },
    { { "--network", lab.network }, { network = lab.network }, group = "network" },
    { { "--network", "host" }, { network = "host" }, group = "network" },
    { { "--network", "none" }, { network = "none" }, group = "network" },
    { { "--network", lab.network, "--network-alias", "alias1", "--ip", "10.94.0.98" }, group = "network" },
    { { "--network", "container:" .. neighbour }, group = "network" },
    { { "--link", neighbour .. ":db" }, group = "network" },
    { { "--add-host", "db.test:192.0.2.7", "--dns", "192.0.2.53", "--dns-search", "test" }, group = "network" },
    { { "--mac-address", "02:00:00:00:00:07", "--expose", "81/udp" }, group = "network" },
    { { "--sysctl", "net.core.somaxconn=77" }, group = "network" },
    { { "--ipc", "container:" .. neighbour }, group = "ipc" },
    { { "--shm-size", "8m" }, group = "ipc" },
    { { "--read-only" } },
    { { "--cap-drop", "CHOWN", "--cap-add", "NET_ADMIN" } },
    { { "--group-add", "77" } },
    -- Not nofile: Go raises that soft limit while runc sets it, so it differs from run to run.
    { { "--ulimit", "msgqueue=500:600" } },
    { { "--stop-signal", "SIGUSR1", "--stop-timeout", "3" } },
    { { "--health-cmd", "true", "--health-interval", "1h", "--health-retries", "7" } },
    { { "--log-opt", "max-size=1m" } },
    { { "--security-opt", "no-new-privileges" } },
    { { "--oom-score-adj", "100" } },
  }
end

local function choose(all, only_with_options)
  local flags, options, used = {}, {}, {}
  for _ = 1, math.random(3, 14) do
    local setting = all[math.random(#all)]
    local group = setting.group or setting
    if not used[group] and (setting[2] or not only_with_options) then
      used[group] = true
      for _, flag in ipairs(setting[1]) do flags[#flags + 1] = flag end
      for name, value in pairs(setting[2] or {}) do options[name] = value end
    end
  end
  return flags, options
end

local SEEN_INSIDE = [[id; pwd; grep msgqueue /proc/1/limits; grep -E '^(Cap|NoNewPrivs)' /proc/1/status
  tr '\0' ' ' </proc/1/cmdline
  tr '\0' '\n' </proc/1/environ | grep -v '^HOSTNAME=\|^DB_NAME=' | sort; cat /etc/resolv.conf /proc/1/oom_score_adj
  grep -w 'db\|db.test' /etc/hosts; cut -d ' ' -f 5,6 /proc/1/mountinfo | sort; ls /sys/class/net; cat /etc/file; true]]

local function without_empty(value)
  if type(value) ~= "table" then return (value ~= "" and value ~= 0 and value ~= ops.null and value) or nil end
  local kept = {}
  for key, inner in pairs(value) do kept[key] = without_empty(inner) end
  return next(kept) and kept or nil
end

--- What the docker command reports, without the values that differ for each container.
local function state(name)
  local inspected = data.from_json(docker { "inspect", name })[1]
  local config, host = inspected.Config, inspected.HostConfig
  if config.Hostname == inspected.Id:sub(1, 12) then config.Hostname = nil end
  config.AttachStdout, config.AttachStderr, host.MemorySwappiness = nil, nil, nil
  if host.NetworkMode == "default" then host.NetworkMode = "bridge" end
  -- Unnamed volumes are compared by `mounts`: the new container gets them by name.
  host.Binds, host.Mounts = nil, nil
  local mounts, networks = {}, {}
  for _, mount in ipairs(inspected.Mounts) do mounts[mount.Destination] = { mount.Type, mount.Source, mount.RW } end
  for network, joined in pairs(inspected.NetworkSettings.Networks) do
    local aliases = {}
    for _, alias in ipairs(without_empty(joined.Aliases) or {}) do aliases[alias] = alias ~= inspected.Id:sub(1, 12) end
    networks[network] = { joined = true, aliases = aliases, address = joined.IPAMConfig }
  end
  return without_empty { config = config, host = host, mounts = mounts, networks = networks,
    status = inspected.State.Status, inside = docker { "exec", name, "sh", "-c", SEEN_INSIDE } }
end

local function compare(got, expected, path, flags)
  if type(got) == "table" and type(expected) == "table" then
    for key in pairs(got) do compare(got[key], expected[key], path .. "." .. key, flags) end
    for key in pairs(expected) do compare(got[key], expected[key], path .. "." .. key, flags) end
  elseif got ~= expected then
    error(("%s is %s, with the docker command %s; flags: %s"):format(path, t.shown(got), t.shown(expected),
      t.shown(flags)), 0)
  end
end

local function run(name, flags)
  local words = { "run", "-d", "--name", name, unpack(flags) }
  for _, word in ipairs { lab.image, "sleep", "1000" } do words[#words + 1] = word end
  docker(words)
end

--- One test for each seed. It compares a created container with that of `docker run`, and a container of `docker run`
--- before and after `recreate`.
function differential.test(first_seed, last_seed)
  for seed = first_seed, last_seed do
    t.test("create and recreate give what docker run gives, seed " .. seed, function()
      math.randomseed(seed)
      local engine, folder = lab.engine(), machine.temp()
      machine.write_file(folder .. "/file", "text\n", { mode = "0644" })
      differential.with_names(function(name)
        local neighbour, ours, theirs, recreated = name "neighbour", name "ours", name "theirs", name "recreated"
        run(neighbour, { "-v", "/shared", "--ipc", "shareable" })
        local all = settings(folder, neighbour)

        local flags, options = choose(all, true)
        options.name, options.image, options.command = ours, lab.image, { "sleep", "1000" }
        engine:create(options):start()
        run(theirs, flags)
        compare(state(ours), state(theirs), "create", flags)

        flags = choose(all, false)
        run(recreated, flags)
        local before = state(recreated)
        engine:container(recreated):recreate { grace = 0 }
        compare(state(recreated), before, "recreate", flags)
      end)
    end)
  end
end

--- Waits until the docker command reports that value for a template of `docker inspect`.
function differential.wait_for(name, template, value)
  ops.wait_until(function()
    local seen = docker { "inspect", "-f", template, name }
    return seen == value .. "\n", seen
  end, { timeout = "2m", every = "50ms" })
end

return differential
