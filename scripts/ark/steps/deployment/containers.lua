-- Steps that make containers from their run scripts, which are those of `ark.lib.deployment.task`.
local existing = require "ark.lib.deployment.existing"
local library = require "ark.library"
local lists = require "ark.lib.lists"
local ops = require "ops"
local run_scripts = require "ark.lib.run_scripts"
local settings = require "ark.deployment.site"
local site = require "ark.site"

local M = {}

local function has_image(machine, image)
  if not machine:docker_runs() then return false end
  return machine.engine:find_image(image) ~= nil
end

-- The images that a machine lacks, each once.
local function missing_images(machine, scripts)
  local images = lists.unique(ops.list.map(scripts, function(script) return script.spec.image end))
  return ops.list.filter(images, function(image) return not has_image(machine, image) end)
end

--- Fetches the images that a machine needs for these scripts.
function M.fetch_images(ctx, machine, scripts)
  local missing
  ctx:step("fetch images", {
    trust_done = true,
    done = function()
      missing = missing_images(machine, scripts)
      return #missing == 0, #missing == 0 and "all are there" or #missing .. " are missing"
    end,
    run = function()
      for _, image in ipairs(missing) do
        machine.ssh:run(library:command("deployment.commands.pull_image", { IMAGE = image }),
          { as_user = site.docker.as_user, repeatable = true, timeout = settings.times.image })
      end
    end,
    timeout = settings.times.image,
    repeatable = true,
  })
end

--- Loads the image of a script from a file on the machine.
function M.load_image(ctx, machine, script, file)
  ctx:step("load the image " .. script.spec.image, {
    trust_done = true,
    done = function() return has_image(machine, script.spec.image), file end,
    run = function()
      machine.ssh:run(library:command("deployment.commands.load_image", { FILE = file }),
        { as_user = site.docker.as_user, repeatable = true, timeout = settings.times.image })
    end,
    timeout = settings.times.image,
  })
end

-- States of `ark.lib.machine` in which there is no container; the second one is only seen in a plan.
local IS_MISSING = { gone = true, ["stopped with Docker"] = true }

-- The state of the container with the name of the script. Refuses one that differs from it, which a Docker that was
-- stopped at the beginning did not show.
local function state_of(ctx, machine, script)
  local state = machine:container_state(script.name)
  local problem = not IS_MISSING[state]
    and existing.image_problem(script, machine.name, machine:container(script.name):inspect().Config.Image)
  if problem then ctx:refuse(problem) end
  if not IS_MISSING[state] and not script.is_compared then
    existing.require_same(ctx, { [script.host] = machine }, { script })
  end
  return state
end

--- Makes the container of a script and starts it, unless it runs.
function M.run(ctx, machine, script)
  local state
  ctx:step("run " .. script.name, {
    host = machine.name, subject = script.name,
    trust_done = true,
    done = function()
      state = state_of(ctx, machine, script)
      return state == "running", state
    end,
    run = function(s)
      if s.attempt > 1 then state = state_of(ctx, machine, script) end
      local container = not IS_MISSING[state] and machine:container(script.name)
        or machine.engine:create(run_scripts.options(script.spec))
      -- In a plan there is no other way to get it.
      machine.handles[script.name] = container
      container:start()
    end,
    -- Its name is taken once it is there.
    repeatable = true,
    -- Its arguments and labels may have a password that no name tells.
    sensitive = true,
    -- The engine may still be making it for a run that was killed: then its name is taken, and it is not there yet.
    retry = { times = 5 },
    timeout = site.times.start,
  })
  -- Without a state, a resume has skipped the step. The steps that set the container up would be skipped too.
  if not state and script.is_missing then
    ctx:refuse(("%s on %s was removed during this run, and a resume does not create it again. `opshost abandon` this "
      .. "run, and start a new one"):format(script.name, machine.name))
  end
end

return M
