-- Docker on the hosts of a new site: Swarm reaches each engine over TLS, and the engines take images from the site's
-- own registry.
local engine_settings = require "ark.lib.deployment.engine_settings"
local lists = require "ark.lib.lists"
local ops = require "ops"
local service = require "ops.service"
local settings = require "ark.deployment.site"
local site = require "ark.site"

local M = {}

local ROOT = { as_user = site.docker.as_user }
local AGAIN = { as_user = site.docker.as_user, repeatable = true }

-- Certificates --------------------------------------------------------------------------------------------------------

-- Each host creates its own key, so only public texts travel. Arguments: the folder of the certificates, and the host's
-- name. Prints a signing request.
local REQUEST = [[
set -e; umask 077; mkdir -p "$0"; cd "$0"
[ -s server-key.pem ] || { openssl genrsa -out key.new 2048 >&2; mv key.new server-key.pem; }
openssl req -new -key server-key.pem -subj "/CN=$1"]]

-- Runs on the client host. Arguments: the folder of the authority, and name and address of a host. Signs the request in
-- its input for ten years, and prints that certificate and the authority's. A Swarm manager uses one certificate as
-- server and as client.
local SIGN = [[
set -e; umask 077; mkdir -p "$0"; cd "$0"
exec 9>lock
flock 9
[ -e ca.pem ] || {
  openssl req -x509 -newkey rsa:2048 -nodes -keyout ca-key.pem -out ca.new -days 3650 -subj "/CN=engines of Ark" >&2
  mv ca.new ca.pem
}
openssl x509 -req -CA ca.pem -CAkey ca-key.pem -set_serial "0x$(openssl rand -hex 15)" -days 3650 \
  -extfile <(printf '%s\n' "subjectAltName=IP:$2,DNS:$1" extendedKeyUsage=serverAuth,clientAuth)
cat ca.pem]]

local INSTALL = [[
set -e; umask 077; cd "$0"
awk '/BEGIN/ { count++ } { print >(count == 1 ? "server.pem" : "ca.pem") }'
cp server-key.pem client-key.pem
cp server.pem client.pem]]

-- Prints a line for each certificate that the authority has signed and whose key is there.
local VERIFY = [[cd "$0" && [ -s server-key.pem ] && [ -s client-key.pem ] &&
openssl verify -CAfile ca.pem server.pem client.pem | grep ': OK$']]

local function certify(ctx, client, machine)
  local about = settings.engine
  ctx:step("certificates", {
    trust_done = true,
    done = function()
      local result = machine.ssh:read({ "sh", "-c", VERIFY, about.certificates },
        { as_user = site.docker.as_user, accept = "any" })
      return select(2, result.stdout:gsub("\n", "")) == 2, about.certificates
    end,
    run = function()
      local function run(on, stdin, ...)
        return on.ssh:run({ "bash", "-c", ... }, { as_user = site.docker.as_user, repeatable = true, stdin = stdin })
      end
      local request = run(machine, nil, REQUEST, about.certificates, machine.name).stdout
      local signed = run(client, request, SIGN, about.authority, machine.name, machine.address).stdout
      run(machine, signed, INSTALL, about.certificates)
    end,
  })
end

-- Docker --------------------------------------------------------------------------------------------------------------

local function may_use_docker(machine, user)
  local groups = " " .. machine.ssh:read({ "id", "-nG", user }).stdout:gsub("\n", " ")
  return user == "root" or groups:find(" " .. settings.engine.group .. " ", 1, true) ~= nil, "its groups are" .. groups
end

-- Without it a login reaches Docker's socket only as root, and this library could not look at the site.
local function allow_login(ctx, machine, user)
  local group = settings.engine.group
  ctx:step(("%s may use Docker"):format(user), {
    trust_done = true,
    done = function() return may_use_docker(machine, user) end,
    run = function()
      machine.ssh:run({ "groupadd", "-f", group }, AGAIN)
      machine.ssh:run({ "usermod", "-a", "-G", group, user }, AGAIN)
    end,
    repeatable = true,
  })
end

local function text_of(machine, path)
  return machine.ssh:exists(path, ROOT) and machine.ssh:read_file(path, ROOT) or nil
end

local function endpoint_of(machine) return ("tcp://%s:%d"):format(machine.address, settings.engine.port) end

local function unit_of(machine)
  local shown = machine.ssh:read({ "systemctl", "show", "--property=ExecStart", site.docker.service }).stdout
  return engine_settings.unit(shown, endpoint_of(machine))
end

local function wanted_settings(ctx, world, machine)
  return engine_settings.wanted {
    version = ctx:fact("version of Docker", function() return machine.ssh:read({ "docker", "--version" }).stdout end),
    folder = world.docker_folder, certificates = settings.engine.certificates, registries = world.registries,
  }
end

local function are_written(machine, wanted)
  local text = text_of(machine, settings.engine.settings)
  return text ~= nil and engine_settings.with(text, wanted) == text and unit_of(machine) == nil
end

local function write_settings(ctx, machine, wanted)
  local about = settings.engine
  ctx:step("settings of Docker", {
    done = function() return are_written(machine, wanted), about.settings end,
    run = function()
      local text, unit = text_of(machine, about.settings), unit_of(machine)
      machine.ssh:write_file(about.settings, engine_settings.with(text, wanted),
        { as_user = site.docker.as_user, parents = true })
      if not unit then return end
      machine.ssh:write_file(about.unit_settings, unit, { as_user = site.docker.as_user, parents = true })
      machine.ssh:run({ "systemctl", "daemon-reload" }, AGAIN)
    end,
    repeatable = true,
  })
end

-- Whether the running engine has the settings, which count from its start on: a boolean and what was seen. The port
-- comes first, since the login may not yet be allowed to ask an engine that lacks them.
local function has_settings(world, machine)
  if not machine:docker_runs() then return false, "Docker is stopped" end
  local command = lists.with(site.commands.connect, machine.address, tostring(settings.engine.port))
  if machine.ssh:read(command, { accept = "any" }).exit_code ~= 0 then
    return false, "it does not listen at " .. endpoint_of(machine)
  end
  local info = machine.engine:info()
  if info.DockerRootDir ~= world.docker_folder then return false, "its data is in " .. info.DockerRootDir end
  local known = info.RegistryConfig and info.RegistryConfig.IndexConfigs or {}
  for _, name in ipairs(world.registries) do
    if not known[name] or known[name].Secure ~= false then return false, "it does not know the registry " .. name end
  end
  return true, "Docker runs with them"
end

-- The folder in which Docker has its data now. Old versions have no --format for that.
local function folder_of(machine)
  local info = machine:docker_runs() and machine.ssh:read({ "docker", "info" }, ROOT).stdout or ""
  return info:match("Root Dir: ([^\n]+)") or engine_settings.folder(text_of(machine, settings.engine.settings))
end

local function count_containers(machine, folder)
  local path = folder .. "/containers"
  if not machine.ssh:exists(path, ROOT) then return 0 end
  return #machine.ssh:read({ "find", path, "-mindepth", "1", "-maxdepth", "1", "-printf", "." }, ROOT).stdout
end

-- What new settings do to the containers of a host:
--   ended    the number of those that the restart ends
--   left     the number of those, running or not, that stay behind in the old `folder`
--   is_same  true: the login can ask the running engine, and it has the same containers afterwards
local function read_effect(ctx, world, machine, wanted)
  return ctx:fact("containers", function()
    if are_written(machine, wanted) and has_settings(world, machine) then
      -- A plan lists the restart here, too, if it comes behind other changes.
      return { ended = 0, left = 0, is_same = true }
    end
    local folder = folder_of(machine)
    local moves = folder ~= world.docker_folder:gsub("/+$", "")
    return { ended = #machine:shims(), folder = folder, left = moves and count_containers(machine, folder) or 0,
      is_same = not moves and machine:docker_runs() and (may_use_docker(machine, world.user)) }
  end)
end

-- Asks before the settings are written: after a no they would still count from the next boot on.
local function confirm_restart(ctx, world)
  local ended, left = {}, {}
  for _, host in ipairs(world.hosts) do
    local effect = world.restarts[host.name]
    if effect.ended > 0 then ended[#ended + 1] = ("%d on %s"):format(effect.ended, host.name) end
    if effect.left > 0 then left[#left + 1] = ("%d in %s on %s"):format(effect.left, effect.folder, host.name) end
  end
  if #ended + #left == 0 then return end
  ctx:confirm("restart Docker", {
    text = ("Docker has to be restarted for its new settings%s.%s Restart it?"):format(
      #ended == 0 and "" or ", which ends running containers: " .. table.concat(ended, ", "),
      #left == 0 and "" or (" It keeps its data in %s then, and no longer knows these containers: %s."):format(
        world.docker_folder, table.concat(left, ", "))),
  })
end

local function start(ctx, world, machine)
  ctx:step("start Docker", {
    -- Only a run looks again behind the restart. The rest of a plan asks the engine of before only if its containers
    -- stay.
    trust_done = true,
    done = function()
      machine.awaits_restart = false
      return has_settings(world, machine)
    end,
    run = function()
      machine.docker_ran = nil
      machine.ssh:run({ "systemctl", "enable", site.docker.service }, AGAIN)
      service.restart(machine.ssh, site.docker.service, { as_user = site.docker.as_user, timeout = site.times.docker })
      machine.awaits_restart = not world.restarts[machine.name].is_same
    end,
    timeout = site.times.docker,
    repeatable = true,
  })
end

--- Writes what Docker needs on all hosts. `world.docker_folder`: for its data; `world.registries`: names of the
--- registries that it reaches without TLS; `world.user`: the login of all hosts.
function M.run(ctx, world)
  local wanted = {}
  world.restarts = {}
  ctx:group("before", function()
    ctx:each(world.hosts, { parallel = #world.hosts }, function(host)
      wanted[host.name] = wanted_settings(ctx, world, world.of[host.name])
      world.restarts[host.name] = read_effect(ctx, world, world.of[host.name], wanted[host.name])
    end)
  end)
  confirm_restart(ctx, world)
  ctx:each(world.hosts, { parallel = #world.hosts }, function(host)
    local machine = world.of[host.name]
    certify(ctx, world.client, machine)
    allow_login(ctx, machine, world.user)
    write_settings(ctx, machine, wanted[host.name])
  end)
end

--- Starts Docker with these settings, after M.run.
function M.start(ctx, world)
  ctx:each(world.hosts, { parallel = #world.hosts }, function(host) start(ctx, world, world.of[host.name]) end)
end

--- Whether Docker is installed: a boolean, and the names of the hosts where it is not.
function M.is_installed(world)
  local units = ops.each(world.hosts, {}, function(host) return world.of[host.name]:unit(site.docker.service) end)
  local missing = lists.collect(units, function(unit) return not unit.value and unit.item.name end)
  return #missing == 0, #missing == 0 and "on all hosts" or "not on " .. table.concat(missing, ", ")
end

return M
