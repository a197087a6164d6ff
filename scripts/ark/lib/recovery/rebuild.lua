-- A database whose data is lost: the guide has no procedure for it, because it needs a complete copy of the other side.
-- Support does that, or a function of the site; what is known is handed over. Until its end is seen, a file on the host
-- marks it, because a server must not start with the half of its data.
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local volumes = require "ark.lib.recovery.volumes"

local M = {}

-- Everybody may read it: root takes far longer to ask, and each look at a site does.
local FOLDER = settings.work_folder .. "-rebuilds"

local function mark_of(name) return FOLDER .. "/" .. name end

--- Whether a rebuild of a server was begun there, and no run has seen the end. `name`: as M.begin had it.
function M.is_open(machine, name)
  return machine.ssh:exists(mark_of(name)) ~= nil
end

-- Looks ---------------------------------------------------------------------------------------------------------------

--- What is wrong with a server whose data is not there.
M.GONE = "its data is gone, or its disk is not mounted"

--- Whether the data of a control database is gone. `container`: from ark.lib.snapshot, `machine`: its host.
function M.is_gone(machine, container)
  return not volumes.may_have_files(machine, container, settings.database_data)
end

--- The servers on a machine of which M.is_open is true: a list of names.
function M.open_on(machine)
  local names = {}
  local result = machine.ssh:read({ "sh", "-c", 'test ! -e "$0" || ls "$0"', FOLDER })
  for name in result.stdout:gmatch("[^\n]+") do names[#names + 1] = name end
  return names
end

-- Steps ---------------------------------------------------------------------------------------------------------------

local function remove_mark(ctx, machine, name)
  ctx:step(name .. " has its data", {
    host = machine.name, subject = name,
    trust_done = true,
    done = function() return not M.is_open(machine, name), mark_of(name) end,
    run = function()
      machine.ssh:run({ "rm", "-f", mark_of(name) }, { as_user = site.docker.as_user, repeatable = true })
    end,
  })
end

--- Ends a rebuild whose server replicates: people may have finished it after the run that began it.
function M.close(ctx, machine, name)
  if ctx:fact("a rebuild is open", function() return M.is_open(machine, name) end) then
    remove_mark(ctx, machine, name)
  end
end

--- Whether the data of a server that does not replicate has to be rebuilt: it is not there, or not complete, or
--- `is_reported`: a person says so. has_data() tells whether there is any.
function M.is_needed(ctx, machine, name, is_reported, has_data)
  local data = ctx:fact("data of " .. name, function()
    return { is_there = has_data(), is_open = M.is_open(machine, name) }
  end)
  if not data.is_there or not data.is_open then return not data.is_there or is_reported end
  local answer = ctx:choose("the data of " .. name, {
    text = ("A rebuild of %s on %s was started, and is not confirmed as complete. Is its data complete, so that its "
      .. "server can start, or does it still need the rebuild?"):format(name, machine.name),
    choices = { "complete", "rebuild it" },
    assume = "rebuild it",
  })
  if answer == "complete" then remove_mark(ctx, machine, name) end
  return answer ~= "complete"
end

--- Marks that the data of a server is being rebuilt. Comes before anything that could leave a part of it there. `name`:
--- of the container, or another one that no other server on that machine has.
function M.begin(ctx, machine, name)
  ctx:step(name .. " lacks its data", {
    host = machine.name, subject = name,
    trust_done = true,
    done = function() return M.is_open(machine, name), mark_of(name) end,
    run = function()
      machine.ssh:write_file(mark_of(name), "", { mode = "0644", parents = true, as_user = site.docker.as_user })
    end,
  })
end

--- Has the data of a server copied from its partner. `name`: as M.begin had it; `lost` and `partner`: {host, container,
--- port, address}; `partner` is nil if it is dead. `look`: the present state of the lost server, as ark.lib.survey has
--- it.
function M.ask(ctx, machine, name, lost, partner, look)
  ctx:manual("rebuild " .. name, {
    text = ("The data of %s on %s is lost, and the guide has no procedure that brings it back. If only its disk is not "
      .. "mounted, do not continue: mount it, restart what uses it, and run this again. Otherwise call database "
      .. "support: it has to become a read-only copy of %s. Do not make it writable."):format(name, lost.host,
      partner and ("%s on %s"):format(partner.container or "port " .. partner.port, partner.host)
      or "its partner, which does not answer either: find its data first"),
    answer = "rebuilt",
    hook = "ark.support.rebuild_database",
    args = { lost = lost, partner = partner },
    -- An empty server answers, too, but it replicates from nobody.
    done = function()
      local side = look()
      if not side.server_runs then return false, side.error or "its server does not run" end
      return side.replication ~= nil, side.replication and "it replicates" or "it has no replication source"
    end,
    timeout = settings.times.rebuild,
  })
  remove_mark(ctx, machine, name)
end

return M
