-- Step 2 of the deployment guide: settings of the hosts, besides those that `ark.steps.deployment.fixes` corrects.
local base_scripts = require "ark.lib.deployment.base_scripts"
local hosts_file = require "ark.lib.deployment.hosts_file"
local service = require "ops.service"
local settings = require "ark.deployment.site"
local site = require "ark.site"

local M = {}

local ROOT = { as_user = site.docker.as_user }
local EDIT = { as_user = site.docker.as_user, repeatable = true }

-- The text of a file; "": there is none.
local function text_of(machine, path)
  return machine.ssh:exists(path, ROOT) and machine.ssh:read_file(path, ROOT) or ""
end

local HOSTS = "/etc/hosts"

local function has_names(machine, entries)
  local text = text_of(machine, HOSTS)
  return hosts_file.with(text, entries) == text
end

local function set_names(ctx, machine, entries)
  ctx:step("names of all hosts", {
    trust_done = true,
    done = function() return has_names(machine, entries), HOSTS end,
    run = function()
      machine.ssh:edit(HOSTS, function(text) return hosts_file.with(text, entries) end, EDIT)
    end,
  })
end

local function write_host_info(ctx, machine)
  local path = settings.host_info.path
  local text = base_scripts.filled(settings.host_info.text, { ADDRESS = machine.address, HOST = machine.name })
  ctx:step("write " .. path, {
    trust_done = true,
    done = function() return text_of(machine, path) == text, path end,
    run = function() machine.ssh:write_file(path, text, ROOT) end,
  })
end

-- Whether a line of a time service's file names the server.
local function names_server(text, server)
  for line in text:gmatch("[^\n]+") do
    local kind, name = line:match("^%s*(%a+)%s+(%S+)")
    if name == server and (kind == "server" or kind == "pool" or kind == "peer") then return true end
  end
  return false
end

-- Without such a service the clock may be right now, which was checked, and nothing keeps it so.
local function set_time(ctx, machine, server)
  local found = ctx:fact("time service", function()
    for _, one in ipairs(settings.time_services) do
      if machine.ssh:exists(one.file) then return one end
    end
    ctx:fail(machine.name .. " has none of the `time_services` of ark.deployment; install chrony there, then resume")
  end)
  -- A run of 0.7.0 may have recorded that there is none.
  if not found.unit then return end
  ctx:step("time from " .. server, {
    done = function()
      local state = machine:unit(found.unit)
      return state == "running" and names_server(text_of(machine, found.file), server),
        ("%s is %s"):format(found.unit, state or "no unit")
    end,
    run = function()
      machine.ssh:edit(found.file, function(text)
        if names_server(text, server) then return text end
        return ("%s%sserver %s iburst\n"):format(text, text:find("[^\n]$") and "\n" or "", server)
      end, EDIT)
      machine.ssh:run({ "systemctl", "enable", found.unit }, EDIT)
      service.reset_start_limit(machine.ssh, found.unit, ROOT)
      machine.ssh:run({ "systemctl", "restart", found.unit }, EDIT)
    end,
    repeatable = true,
  })
end

--- Whether a host has the files that its containers need, and what it lacks.
function M.is_done(world, machine)
  if not has_names(machine, world.names) then return false, HOSTS .. " lacks names of the site" end
  return text_of(machine, settings.host_info.path) ~= "", settings.host_info.path .. " is missing"
end

--- Sets names, time and what containers read of their host. `world.names`: entries for /etc/hosts; `world.ntp`: the
--- server of the time.
function M.run(ctx, world)
  ctx:each(world.hosts, { parallel = #world.hosts }, function(host)
    local machine = world.of[host.name]
    set_names(ctx, machine, world.names)
    write_host_info(ctx, machine)
    set_time(ctx, machine, world.ntp)
  end)
end

return M
