-- opshost run tianqing.access_point.remove --inventory FILE --target HOST --version VERSION: removes an access point of
-- a version before 10.3.0.3201 from its machine. These ran in Docker alone and cannot be upgraded: they are removed and
-- deployed anew.
local inventory = require "ops.inventory"
local library = require "tianqing.library"
local machine = require "tianqing.lib.machine"
local old_access_point = require "tianqing.lib.old_access_point"
local procedure = require "ops.procedure"
local versions = require "tianqing.lib.versions"
local param = procedure.param

local function open(ctx, name)
  for _, host in ipairs(ctx:fact("hosts", inventory.hosts)) do
    if host.name == name then return machine.open(host) end
  end
  return ctx:refuse("the inventory has no host " .. name)
end

local function delete_container(ctx, one, name)
  ctx:step("delete the container " .. name, {
    host = one.name, subject = name,
    impact = "the clients of this access point have no service",
    irreversible = "the containers of the access point are deleted",
    trust_done = true,
    done = function()
      local there = one:read({ "docker", "ps", "-aq", "--filter", ("name=^/%s$"):format(name) }).stdout ~= ""
      return not there, there and "it is there" or "it is gone"
    end,
    run = function()
      one:run(library:command("commands.remove_container", { CONTAINER = name }), { repeatable = true })
    end,
  })
end

local function delete_folder(ctx, one, folder)
  ctx:step("delete the folder " .. folder, {
    host = one.name, subject = folder,
    trust_done = true,
    done = function()
      local there = one:exists(folder)
      return not there, there and "it is there" or "it is gone"
    end,
    run = function() one.ssh:delete(folder, { recursive = true, as_user = one.root }) end,
  })
end

-- Its rules for the network stay until Docker starts anew.
local function restart_docker(ctx, one)
  local function started()
    return (one:read({ "systemctl", "show", "-p", "ActiveEnterTimestampMonotonic", "docker" }).stdout:match("%d+"))
  end
  local before = ctx:fact("start of Docker", started)
  ctx:step("restart Docker", {
    host = one.name, subject = "docker",
    impact = "Docker restarts, which may stop other containers",
    trust_done = true,
    done = function()
      local state = one:unit("docker")
      return state == "running" and started() ~= before, state
    end,
    run = function()
      one:reset_start_limit("docker")
      one:run(library:command "commands.restart_docker", { repeatable = true })
    end,
  })
end

local function run(ctx, p)
  if not versions.is_version(p.version) then
    ctx:refuse("--version takes a version with four numbers, such as 10.3.0.3000", p.version)
  end
  if versions.has("access_point_in_cluster", p.version) then
    ctx:refuse(("access points of version %s run in a cluster, and can be upgraded"):format(p.version))
  end
  local one = open(ctx, p.target)
  ctx:require(("%s is no node of a cluster"):format(one.name), function()
    local state = one:unit("kubelet")
    return state ~= "running", state == "running" and "a kubelet runs there" or "no kubelet runs"
  end)
  local found = old_access_point.find(ctx, one)
  if #found.names == 0 then
    ctx:log(one.name .. " has no containers. If a folder of an access point is left there, delete it by hand")
    return
  end
  ctx:manual("remove it", {
    text = ("The access point on %s is removed permanently: the containers %s, and %s with all that is in it. Type the "
      .. "name of the host if that is right."):format(one.name, table.concat(found.names, ", "), found.folder),
    host = one.name, answer = one.name,
  })
  ctx:section("7.1", { deviation = "Containers are deleted by name, and their mounts name the folder." }, function()
    ctx:point_of_no_return("removal", "the containers and their data are deleted. Resume the run, or abandon it")
    for _, name in ipairs(found.names) do delete_container(ctx, one, name) end
    delete_folder(ctx, one, found.folder)
    restart_docker(ctx, one)
  end)
  ctx:log(("the access point on %s is removed; deploy the new version as the vendor's guide says"):format(one.name))
end

return procedure.define {
  summary = "Remove an old access point of Tianqing, which cannot be upgraded",
  source = "Tianqing V10 cluster upgrade guide 7.1",
  command_timeout = "60s",
  params = {
    target = param.host { doc = "the machine of the access point" },
    version = param.string { doc = "the version of the access point" },
  },
  uses = { ssh = "destroy", ["local"] = "observe" },
  run = run,
}
