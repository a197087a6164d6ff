-- Scheduled events. Only the primary runs them: a replica stores each one as disabled on the replica side.
local list = require "ops.list"

local events = {}

---@class mysql_ha.Event
---@field name string  "DATABASE.EVENT"
---@field statement string  enables it
---@field charset string
---@field collation string

---@param name string
---@return string
local function quoted(name) return "`" .. name:gsub("`", "``") .. "`" end

---@param server mysql_ha.Server
---@param status string  a pattern for LIKE
---@return mysql_ha.Event[]
local function read(server, status)
  return list.map(server.db:query("SELECT EVENT_SCHEMA AS db, EVENT_NAME AS name, DEFINER AS definer, "
    .. "CHARACTER_SET_CLIENT AS charset, COLLATION_CONNECTION AS coll FROM information_schema.EVENTS "
    .. "WHERE STATUS LIKE ? ORDER BY 1, 2", { status }), function(row)
    local user, host = row.definer:match("^(.*)@(.*)$")
    -- Without DEFINER, the event would run with the privileges of opshost's account from now on.
    return { name = row.db .. "." .. row.name, charset = row.charset, collation = row.coll,
      statement = ("ALTER DEFINER = %s EVENT %s.%s ENABLE"):format(quoted(user) .. (host ~= "" and "@" .. quoted(host)
        or ""), quoted(row.db), quoted(row.name)) }
  end)
end

---@param found mysql_ha.Event[]
---@return string[]
local function names_of(found) return list.map(found, function(event) return event.name end) end

---@param server mysql_ha.Server
---@return string[]
function events.enabled(server) return names_of(read(server, "ENABLED")) end

--- The events that came by replication. They look the same whether their primary had enabled them or not.
---@param server mysql_ha.Server
---@return string[]
function events.replicated(server) return names_of(read(server, "%SIDE_DISABLED")) end

--- Whether a replica could run the events that its primary has enabled.
---@param primary mysql_ha.Server
---@param replica mysql_ha.Server
---@return boolean
---@return string seen
function events.can_move(primary, replica)
  local names = events.enabled(primary)
  if #names == 0 then return true, "no event is enabled" end
  if replica:value "@@GLOBAL.event_scheduler" == "DISABLED" then
    return false, ("%s cannot run %s, because its event_scheduler is DISABLED; set that to OFF in its option file, "
      .. "and restart it"):format(replica.name, table.concat(names, ", "))
  end
  local waiting, running = events.replicated(replica), events.enabled(replica)
  local missing = list.filter(names, function(name)
    return not list.contains(waiting, name) and not list.contains(running, name)
  end)
  if #missing == 0 then return true, table.concat(names, ", ") end
  return false, ("%s lacks the event %s of %s; copy it with SHOW CREATE EVENT, after SET sql_log_bin = 0 and with "
    .. "DISABLE ON SLAVE"):format(replica.name, table.concat(missing, ", "), primary.name)
end

--- A step that enables events on the primary. Replication then disables them on its predecessor.
---@param ctx ops.procedure.Context
---@param primary mysql_ha.Server
---@param names string[]
---@param starts_scheduler boolean
function events.move(ctx, primary, names, starts_scheduler)
  if #names == 0 and not starts_scheduler then return end
  ---@return mysql_ha.Event[]
  local function pending()
    return list.filter(read(primary, "%SIDE_DISABLED"), function(event) return list.contains(names, event.name) end)
  end
  ---@return boolean
  local function lacks_scheduler() return starts_scheduler and primary:value "@@GLOBAL.event_scheduler" == "OFF" end
  ctx:step("move the events", {
    title = ("run the events on %s: %s"):format(primary.name, names[1] and table.concat(names, ", ") or "none yet"),
    trust_done = true,
    done = function() return #pending() == 0 and not lacks_scheduler() end,
    run = function()
      for _, event in ipairs(pending()) do
        primary.db:session(function(session)
          -- The event takes the character set of the session that alters it.
          if not event.statement:find("[\128-\255]") then
            session:execute(("SET NAMES %s COLLATE %s"):format(quoted(event.charset), quoted(event.collation)))
          end
          session:execute(event.statement)
        end)
      end
      if lacks_scheduler() then primary.db:set_global("event_scheduler", "ON") end
    end,
    repeatable = true,
  })
  if not starts_scheduler then
    ctx:log(("Only with event_scheduler = ON does %s run %s"):format(primary.name, table.concat(names, ", ")))
  end
end

return events
