-- Fault recovery guide 2.4 and chapter 3: recreates a container from its run script. The new one is created beside the
-- old one, and gets its name only when its data is there: so an unfinished one is never taken for the real one. The old
-- one is kept until the new one is healthy.
local addresses = require "ark.lib.addresses"
local container_steps = require "ark.lib.container_steps"
local container_types = require "ark.lib.containers.types"
local library = require "ark.library"
local ops = require "ops"
local other_nodes = require "ark.lib.recovery.other_nodes"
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
  return script.spec or ctx:fail(("%s cannot be recreated: %s: %s"):format(container.name, script.path, script.problem))
end

-- What the old container has and its run script has not, such as a newer image; "": nothing.
local function differences(ctx, world, container)
  local spec = spec_of(ctx, world, container)
  local handle = world.machine.engine:find_container(container.name)
  if not handle then return "" end
  local document, parts = handle:inspect(), {}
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
  return table.concat(parts, "; ")
end

-- `find()` returns the container's handle. The name shows whether it was renamed, so this can be repeated.
local function rename(ctx, machine, step, about, find)
  ctx:step(step, {
    host = machine.name, subject = about.subject, title = about.title,
    trust_done = true,
    done = function() return machine.engine:find_container(about.name) ~= nil, about.name end,
    run = function()
      local container = find()
      container:rename(about.name)
    end,
    repeatable = true,
  })
end

--- Deletes the container with this id or name. `options`: of Container:delete.
function M.delete(ctx, machine, step, name, id, options)
  ctx:step(step, {
    host = machine.name, subject = name,
    trust_done = true,
    done = function() return machine.engine:find_container(id) == nil, name end,
    run = function() machine.engine:container(id):delete(options) end,
    repeatable = true,
  })
end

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
local function clear_unfinished(ctx, machine, name, id, has_data)
  if id == "" then return end
  if not has_data then return M.delete(ctx, machine, "delete the unfinished " .. name, name, id, { force = true }) end
  local kept = aside(name, id)
  rename(ctx, machine, "keep the unfinished " .. kept, { name = kept, subject = name },
    function() return machine.engine:container(id) end)
  ctx:log(("%s on %s has data that an earlier recovery had copied. Delete it when that data is no longer needed")
    :format(kept, machine.name))
end

-- Renamed first: should the rest fail, it counts as gone, and not as stopped on purpose.
local function set_aside(ctx, world, container, id, grace)
  local name = aside(container.name, id)
  rename(ctx, world.machine, "keep it as " .. name,
    { name = name, subject = container.name, title = "rename the old container to " .. name },
    function() return world.machine.engine:container(id) end)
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
  clear_unfinished(ctx, world.machine, name, before.unfinished, has_data)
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
  local name = container.name
  local about = { name = name, subject = name, title = "rename the new container to " .. name }
  rename(ctx, world.machine, "name it " .. name, about, function()
    return planned_containers.find(world.machine, name) or world.machine.engine:container(unfinished(name))
  end)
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
  if answer == "delete" then M.delete(ctx, world.machine, "delete " .. kept, kept, kept) end
end

-- The whole replacement -----------------------------------------------------------------------------------------------

-- The data of a lost node is on the others only while they are well. New nodes without data that make a quorum would
-- even have the last one drop its data. What is in a volume is not lost.
local function require_others(ctx, world, container)
  if not settings.replicated[container.component] then return end
  local bad = ctx:fact("other nodes that are not well", function()
    return volumes.has_data(world.machine, container) and {} or other_nodes.unwell(world, container)
  end)
  -- They may be back when a resume comes here.
  if #bad == 0 or world.force == "recreate" or #other_nodes.unwell(world, container) == 0 then return end
  local answer = ctx:choose("without its peers", {
    text = ("%s has lost its data, and %s is unhealthy or lost too: together they may have the only copy of some data. "
      .. "If a peer still has its data, recover that peer first, then resume. Recreate %s empty now, and accept the "
      .. "loss?"):format(container.name, table.concat(bad, ", "), container.name),
    choices = { "recreate it", "leave it" },
    assume = "recreate it",
  })
  if answer == "leave it" then
    ctx:fail(("%s was not recreated, because you chose to wait for %s"):format(container.name, table.concat(bad, ", ")))
  end
end

--- A new container with the same name and address, and what could be saved of the data.
--- `about`: see `define` in ark.lib.recovery.component.
function M.replace(ctx, world, container, about)
  if not about.can_be_remade then
    ctx:fail(("%s has no container %s, and the vendor's guide has no procedure that recreates "
      .. "it"):format(world.machine.name, container.name))
  end
  -- The new container has only the volumes of its run script.
  container.mounts = ctx:fact("its volumes", function() return spec_of(ctx, world, container).volumes end)
  require_others(ctx, world, container)
  local grace = container_types.of(container).grace or about.grace or world.grace
  local data = {
    prepare = about.prepare and function(is_begun) return about.prepare(ctx, world, container, is_begun) end,
    restore = about.restore and function(...) about.restore(ctx, world, container, ...) end,
  }
  local kept = ctx:section("recovery 2.4", {
    deviation = "The guide deletes the old container first. This keeps it until the new one is healthy, and after a "
      .. "crash it tries a restart first.",
  }, function() return M.make(ctx, world, container, grace, data) end)
  about.recover(ctx, world, container, "hardware")
  if about.after then about.after(ctx, world, container) end
  M.discard(ctx, world, container, kept)
end

-- What a container raises that does not come back, although its engine answers.
local NOT_WELL = { "procedure.goal", "procedure.failed", "docker.server", "docker.conflict" }

--- After a crash a container may be damaged: offers a new one if it does not recover.
--- `about`: see `define` in ark.lib.recovery.component.
function M.recover_after_crash(ctx, world, container, about)
  local _, failure = ctx:try("as it is", function() about.recover(ctx, world, container, "crash") end, NOT_WELL)
  if not failure then return end
  if not about.can_be_remade or container.class == "database" then ctx:fail(failure.message) end
  local differs = ctx:fact("differences from its run script", function()
    local text, problem = ops.try(function() return differences(ctx, world, container) end,
      { "procedure.failed" })
    return text or { problem = problem.message }
  end)
  if type(differs) == "table" then ctx:fail(("%s\n%s"):format(failure.message, differs.problem)) end
  local answer = ctx:choose("make it anew", {
    text = ("%s on %s does not recover: %s\nRecreate it from its run script? The old one is kept beside it.%s")
      :format(container.name, world.machine.name, failure.message, differs == "" and ""
      or " It differs from the script: " .. differs .. "."),
    choices = { "make it anew", "leave it" },
    assume = "leave it",
  })
  if answer == "leave it" then ctx:fail(failure.message) end
  ctx:group("new container", function() M.replace(ctx, world, container, about) end)
end

return M
