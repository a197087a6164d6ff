-- Steps that make a container anew from its run script. The new one is made beside the old one, under another name, and
-- gets its own only when its data is there: so an unfinished one is never taken for the real one. The old one is kept
-- until the new one is well.
local addresses = require "ark.lib.addresses"
local container_steps = require "ark.lib.container_steps"
local library = require "ark.library"
local planned_containers = require "ark.lib.planned_containers"
local run_scripts = require "ark.lib.run_scripts"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local volumes = require "ark.lib.recovery.volumes"

local M = {}

-- The name of a new container until it is finished.
local function unfinished(name) return name .. ".new" end

-- As `Container:recreate` names a container that it keeps.
local function aside(name, id) return ("%s.old-%s"):format(name, id:sub(1, 12)) end

-- The spec has passwords, so it is read again in each session instead of being recorded.
local function spec_of(ctx, world, container)
  local script, problem = run_scripts.find(world, container.name, world.machine.name)
  if not script then ctx:fail(("%s cannot be recreated: %s"):format(container.name, problem)) end
  if not script.spec then
    ctx:fail(("%s cannot be recreated: %s: %s"):format(container.name, script.path, script.problem))
  end
  return script.spec
end

-- What the old container has and the run script has not, such as a newer image.
local function differences(document, spec)
  local parts = {}
  if document.Config.Image ~= spec.image then
    parts[#parts + 1] = ("its image was %s, the script has %s"):format(document.Config.Image, spec.image)
  end
  local targets = {}
  for _, volume in ipairs(spec.volumes) do targets[volume:match("^[^:]*:([^:]*)") or volume] = true end
  for _, mount in ipairs(document.Mounts or {}) do
    if not targets[mount.Destination] then
      parts[#parts + 1] = ("it had %s at %s"):format(mount.Source, mount.Destination)
    end
  end
  for _, variable in ipairs(document.Config.Env or {}) do
    local name, value = variable:match("^([^=]*)=(.*)$")
    if spec.env[name] and spec.env[name] ~= value then parts[#parts + 1] = "it had another value of " .. name end
  end
  return parts
end

--- How the old container differs from its run script, for the question whether to make it anew; "": it does not.
function M.differences(ctx, world, container)
  local spec = spec_of(ctx, world, container)
  local handle = world.machine.engine:find_container(container.name)
  return handle and table.concat(differences(handle:inspect(), spec), "; ") or ""
end

--- The volumes that the new container will have. Others of the old one are not there again.
function M.volumes(ctx, world, container) return spec_of(ctx, world, container).volumes end

local function fetch_image(ctx, world, image)
  ctx:step("the image " .. image, {
    host = world.machine.name,
    title = "pull the image " .. image .. ", if it is missing",
    trust_done = true,
    done = function() return world.machine.engine:find_image(image) ~= nil, image end,
    run = function()
      world.machine.ssh:run(library:command("recovery.commands.pull_image", { IMAGE = image }),
        { as_user = site.docker.as_user, repeatable = true, timeout = settings.times.image })
    end,
    timeout = settings.times.image,
  })
end

-- Another container with the address would make the new one fail at its start.
local function require_address(ctx, world, container, spec)
  if not spec.ip then return end
  local taken = ctx:fact("who has the address", function()
    local known = { containers = survey.containers(world.swarm), hosts = {} }
    for _, owner in ipairs(addresses.find(world.swarm, known, spec.ip)) do
      if owner.kind == "detached" then
        return ("%s in %s, which no engine knows; ark.cleanup_detached removes it"):format(owner.name, owner.network)
      elseif owner.state == "running" and owner.name ~= container.name then
        return ("%s on %s"):format(owner.name, owner.host)
      end
    end
    return ""
  end)
  if taken ~= "" then
    ctx:fail(("%s cannot be recreated: its address %s is taken by %s"):format(container.name, spec.ip, taken))
  end
end

-- Left by a recovery that was given up. `has_data`: some of it may be nowhere else.
local function clear_unfinished(ctx, world, name, id, has_data)
  if id == "" then return end
  if has_data then
    local kept = aside(name, id)
    ctx:step("keep the unfinished " .. kept, {
      host = world.machine.name, subject = name,
      trust_done = true,
      done = function() return world.machine.engine:find_container(kept) ~= nil, kept end,
      run = function() world.machine.engine:container(id):rename(kept) end,
      repeatable = true,
    })
    ctx:log(("%s on %s has data that an earlier recovery had copied. Delete it when that data is no longer "
      .. "needed"):format(kept,
      world.machine.name))
    return
  end
  ctx:step("delete the unfinished " .. name, {
    host = world.machine.name, subject = name,
    trust_done = true,
    done = function() return world.machine.engine:find_container(id) == nil, name end,
    run = function() world.machine.engine:container(id):delete({ force = true }) end,
    repeatable = true,
  })
end

-- Renamed first: should the rest fail, it counts as gone, and not as stopped on purpose.
local function set_aside(ctx, world, container, id, grace)
  local name = aside(container.name, id)
  ctx:step("keep it as " .. name, {
    host = world.machine.name, subject = container.name,
    title = "rename the old container to " .. name,
    trust_done = true,
    done = function() return world.machine.engine:find_container(name) ~= nil, name end,
    run = function() world.machine.engine:container(id):rename(name) end,
    -- The name tells whether it was renamed.
    repeatable = true,
  })
  world.machine:forget(container.name)
  container_steps.set_policy(ctx, world.machine, name, "hold back " .. name, "no")
  container_steps.stop(ctx, world.machine, { name = name }, grace)
  return name
end

local function id_of(world, name)
  local handle = world.machine.engine:find_container(name)
  return handle and handle:id() or ""
end

-- The id and the present name of the new container; "" and the name it will have: there is none yet. It may be finished
-- already: steps that a resume begins again must not make another one.
local function find_new(world, container, before)
  local name = unfinished(container.name)
  local id = id_of(world, name)
  if id ~= "" and id ~= before.unfinished then return id, name end
  id = id_of(world, container.name)
  if id ~= "" and id ~= before.old then return id, container.name end
  return "", name
end

-- Returns the name of the old one; "": there was none.
local function create(ctx, world, container, before, grace, has_data)
  local spec, name = spec_of(ctx, world, container), unfinished(container.name)
  fetch_image(ctx, world, spec.image)
  require_address(ctx, world, container, spec)
  clear_unfinished(ctx, world, name, before.unfinished, has_data)
  -- Docker must not start it before it is finished.
  spec.name, spec.restart = name, "no"
  ctx:step("create " .. container.name, {
    host = world.machine.name, subject = container.name,
    title = "recreate " .. container.name .. " from its run script",
    trust_done = true,
    done = function()
      local id = find_new(world, container, before)
      return id ~= "", id == "" and "there is none" or id:sub(1, 12)
    end,
    run = function()
      local new = world.machine.engine:create(run_scripts.options(spec))
      if ctx.planning then planned_containers.add(world.machine, container.name, new) end
    end,
    -- Its name is taken once it is there.
    repeatable = true,
    sensitive = true,
  })
  return before.old ~= "" and set_aside(ctx, world, container, before.old, grace) or ""
end

-- Gives the new container its name and its restart policy.
local function finish(ctx, world, container)
  local spec = spec_of(ctx, world, container)
  ctx:step("name it " .. container.name, {
    host = world.machine.name, subject = container.name,
    title = "rename the new container to " .. container.name,
    trust_done = true,
    done = function() return world.machine.engine:find_container(container.name) ~= nil, container.name end,
    run = function()
      local new = planned_containers.find(world.machine, container.name)
        or world.machine.engine:container(unfinished(container.name))
      new:rename(container.name)
    end,
    repeatable = true,
  })
  world.machine:forget(container.name)
  container_steps.set_policy(ctx, world.machine, container.name, "restart policy of " .. container.name,
    spec.restart or "no")
end

--- The new container that a recovery has made and not finished; nil: there is none.
function M.find_unfinished(world, container)
  local name = unfinished(container.name)
  return world.machine.engine:find_container(name) and name or nil
end

--- The old container that an unfinished recovery has put aside; "": there is none. Others of that kind are older: they
--- were kept when the new one served already, and lack what has come since.
function M.find_kept(world, container)
  local engine, prefix = world.machine.engine, container.name .. ".old-"
  local latest, ended = "", ""
  if not M.find_unfinished(world, container) then return latest end
  for _, summary in ipairs(engine:containers()) do
    local finished_at = summary.name:sub(1, #prefix) == prefix and engine:container(summary.id):status().finished_at
    if finished_at and finished_at >= ended then latest, ended = summary.name, finished_at end
  end
  return latest
end

--- Makes a container anew, which does not start yet, and puts the old one aside. Returns the name of the old one; "":
--- there was none. `grace`: time to exit for the old one. `data`, for containers that lose theirs:
---   prepare  optional; called as prepare(is_begun) before anything is touched; in a resume, is_begun() tells whether
---            the new container exists. The second result is for a container that an earlier recovery has not
---            finished: "finish" it, because its data is nowhere else; "keep" it beside the new one, because it has
---            data; nil: delete it
---   restore  optional; called as restore(prepared, kept, name) when the new one is there. `prepared` is what `prepare`
---            returned, `kept` the name of the old one, name() the present name of the new one
--- All of that is one group. What `prepare` registers to be cleaned up is cleaned up at its end, so that a resume does
--- not begin these steps again when the new container serves already.
function M.make(ctx, world, container, grace, data)
  return ctx:group("anew", function()
    local before = ctx:fact("what was there", function()
      return { old = id_of(world, container.name), unfinished = id_of(world, unfinished(container.name)) }
    end)
    if container.is_gone and before.old ~= "" then
      ctx:fail(("%s is on %s again, so it is not recreated"):format(container.name, world.machine.name))
    end
    local prepared, unfinished_one
    local function is_begun() return find_new(world, container, before) ~= "" end
    if data and data.prepare then prepared, unfinished_one = data.prepare(is_begun) end
    if unfinished_one == "finish" then before = { old = before.old, unfinished = "" } end
    local kept = create(ctx, world, container, before, grace, unfinished_one == "keep")
    if data and data.restore then
      data.restore(prepared, kept, function() return (select(2, find_new(world, container, before))) end)
    end
    finish(ctx, world, container)
    return kept
  end)
end

--- Asks what is to become of the old container, now that the new one is well. One with data that is in no volume stays.
function M.discard(ctx, world, container, kept)
  if kept == "" then return end
  if settings.replicated[container.component] and not volumes.has_any(container) then
    ctx:log(("the old container stays on %s as %s: its data is in no volume. Delete it when the other nodes have all "
      .. "of it"):format(world.machine.name, kept))
    return
  end
  local answer = ctx:choose("the old container", {
    text = ("The new container is healthy. Delete the old one, %s on %s, with the data that is in no volume, or keep "
      .. "it?"):format(kept, world.machine.name),
    choices = { "delete", "keep" },
    assume = "keep",
  })
  if answer == "keep" then return end
  ctx:step("delete " .. kept, {
    host = world.machine.name, subject = kept,
    trust_done = true,
    done = function() return world.machine.engine:find_container(kept) == nil, kept end,
    run = function() world.machine.engine:container(kept):delete() end,
    repeatable = true,
  })
end

return M
