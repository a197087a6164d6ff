-- The last part of a password rotation: proves that the clients have moved to the new user, before and after the lock.
local keys, ops = require("ops.table").keys, require "ops"

local retirement = {}

---@param clients table<string, { verify: fun(): boolean, any }>
---@return string?
function retirement.failed_check(clients)
  local problem
  -- Each check runs, because its login shows which user that client has.
  for _, name in ipairs(keys(clients)) do
    local is_healthy, seen = clients[name].verify()
    if not is_healthy then problem = problem or ("%s fails its health check: %s"):format(name, tostring(seen)) end
  end
  return problem
end

--- The condition of the wait before the lock. Its state is not in the journal, so a resume begins again.
---@param usage fun(user: string): { open: integer, total: integer }
---@param user string
---@param options table  of mysql_account.retire
---@return fun(): boolean, string
function retirement.has_moved(usage, user, options)
  local total, since, is_used
  return function()
    local problem = retirement.failed_check(options.clients)
    local old, new = usage(user), usage(options.successor)
    local has_logged_in = total ~= nil and old.total ~= total
    if old.open > 0 or old.total ~= total then total, since = old.total, ops.now() end
    -- A lower total means that the server has restarted.
    is_used = is_used or new.open > 0 or new.total > 0 and new.total ~= options.logins_before
    if old.open > 0 or has_logged_in then
      return false, ("%s is still in use, with %d open sessions. Find that client; a reload may not read the new login,"
        .. " and a restart does"):format(user, old.open)
    end
    if not is_used then
      return false, ("nobody has logged in as %s; use a health check that logs in to the database")
        :format(options.successor)
    end
    if problem then return false, problem end
    local quiet = ops.now() - since
    return quiet >= options.quiet_time, ("%s is unused for %s"):format(user, ops.duration_text(math.floor(quiet)))
  end
end

return retirement
