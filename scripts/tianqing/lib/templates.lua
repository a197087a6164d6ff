-- Finds the template of the last installation, from which the installer knows the site. Changes nothing.
local ops = require "ops"
local paths = require "tianqing.lib.paths"

local M = {}

-- Of files with equal names the first folder's counts.
local function files(machine, folders)
  local list, known = {}, {}
  for _, folder in ipairs(folders) do
    local entries = machine:exists(folder)
      and machine.ssh:list(folder, { match = "darwin_*template_*.yaml", as_user = machine.root }) or {}
    for _, file in ipairs(entries) do
      if not known[file.name] then list[#list + 1] = { name = file.name, path = folder .. "/" .. file.name } end
      known[file.name] = true
    end
  end
  return list
end

--- Chooses from a list of {name, path}: the newest that an upgrade has made, by the time in its name; else those of the
--- first installation, of which there may be several. Returns a list of paths.
function M.choose(list)
  local newest, stamp, first = nil, "", {}
  for _, file in ipairs(list) do
    local time = file.name:match("^darwin_update_template_(%d+)%.yaml$")
    if time and time > stamp then newest, stamp = file.path, time end
    if file.name:find("^darwin_template_%w+%.yaml$") then first[#first + 1] = file.path end
  end
  return newest and { newest } or first
end

-- The files of `files` whose names begin so.
local function named(start, machine, folders)
  return ops.list.filter(files(machine, folders), function(file) return file.name:find("^" .. start) end)
end

--- The paths of the templates that first installations have made, in these folders.
function M.first(machine, folders) return M.choose(named("darwin_template_", machine, folders)) end

--- The path of the newest template that an upgrade has made, in these folders, as a list.
function M.of_upgrade(machine, folders) return M.choose(named("darwin_update_template_", machine, folders)) end

--- The templates that may be the last installation's, as a list of paths. `old_folder`: of the version that runs.
function M.candidates(machine, old_folder)
  return M.choose(files(machine, { paths.last_plan_client(), paths.in_folder(old_folder).plan_client }))
end

--- The path of a template; a person chooses between several. `fact` records the result of `search`, a list of paths.
--- `refusal`: the message if there is none.
function M.pick(ctx, fact, search, refusal)
  local found = ctx:fact(fact, function()
    local list = search()
    -- Refused in here, nothing is recorded, and a resume looks again.
    return list[1] and list or ctx:refuse(refusal)
  end)
  if #found == 1 then return found[1] end
  return ctx:choose("template", {
    text = "There are several templates of first installations. Which has the id of this installation's licence?",
    choices = found, assume = found[1],
  })
end

--- The template of the last installation.
function M.find(ctx, world, old_folder)
  return M.pick(ctx, "templates", function() return M.candidates(world.first, old_folder) end,
    ("%s has no template of the last installation: there is neither darwin_update_template_*.yaml nor "
      .. "darwin_template_*.yaml in %s"):format(world.first.name, paths.last_plan_client()))
end

return M
