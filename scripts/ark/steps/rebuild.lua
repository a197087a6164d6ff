-- Fault recovery guide 3.1 and 3.9 to 3.13: a database whose data is lost needs a complete copy of the other side. The
-- guide leaves that to the vendor's support; a hook of the site may do it.
local lost_data = require "ark.lib.recovery.lost_data"
local settings = require "ark.recovery.settings"
local site = require "ark.site"

local M = {}

local function remove_mark(ctx, machine, name)
  ctx:step(name .. " has its data", {
    host = machine.name, subject = name,
    trust_done = true,
    done = function() return not lost_data.is_open(machine, name), lost_data.mark_of(name) end,
    run = function()
      machine.ssh:run({ "rm", "-f", lost_data.mark_of(name) }, { as_user = site.docker.as_user, repeatable = true })
    end,
  })
end

--- Ends a rebuild whose server replicates: people may have finished it after the run that began it.
function M.close(ctx, machine, name)
  if ctx:fact("a rebuild is open", function() return lost_data.is_open(machine, name) end) then
    remove_mark(ctx, machine, name)
  end
end

--- Whether the data of a server that does not replicate has to be rebuilt: it is not there, or not complete, or
--- `is_reported`: a person says so. has_data() tells whether there is any.
function M.is_needed(ctx, machine, name, is_reported, has_data)
  local data = ctx:fact("data of " .. name, function()
    return { is_there = has_data(), is_open = lost_data.is_open(machine, name) }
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
    done = function() return lost_data.is_open(machine, name), lost_data.mark_of(name) end,
    run = function()
      machine.ssh:write_file(lost_data.mark_of(name), "",
        { mode = "0644", parents = true, as_user = site.docker.as_user })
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
