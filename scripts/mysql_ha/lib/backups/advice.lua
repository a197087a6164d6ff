-- What a recovery tells its operator: the transactions around the stop, and the commands that follow.
local data, stop = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.backups.stop"
local activate = require "mysql_ha.lib.backups.activate"
local quoted = require("mysql_ha.lib.discovery.arguments").quoted

local advice = {}

---@param goal mysql_ha.Goal
---@param tip mysql_ha.Tip
---@return string[]
function advice.around(goal, tip)
  local found, lines = goal.found, {}
  ---@param label string
  ---@param transactions mysql_ha.LoggedTransaction[]
  local function add(label, transactions)
    for _, one in ipairs(transactions) do
      lines[#lines + 1] = ("%s  %s  %s  %s"):format(label, stop.time_text(one.time), one.gtid, one.text)
    end
  end
  if found then
    add("included", found.before)
    add("LEFT OUT", { found.stop })
    add("left out", found.after)
  elseif goal.state == tip.gtids then
    lines[1] = ("The recovery has all archived transactions, which end at %s."):format(stop.time_text(tip.time))
  end
  return lines
end

local VERBS = { "drop%s+table%s+if%s+exists", "drop%s+table", "truncate%s+table", "truncate", "alter%s+table",
  "delete%s+from", "update" }

--- The table or database that the first transaction after a recovery changes, as far as it shows that.
---@param found mysql_ha.FoundStop?
---@return string?
function advice.table_of(found)
  if not found or found.table then return found and found.table end
  local text = found.stop.text:gsub("`", "")
  local dropped = text:lower():match("^drop%s+database%s") or text:lower():match("^drop%s+schema%s")
  if dropped then return text:match("([^%s;]+)[%s;]*$") end
  for _, verb in ipairs(VERBS) do
    local at = text:lower():match("^" .. verb .. "%s+()")
    local name = at and text:match("^[^%s,;]+", at)
    if name then return name:find(".", 1, true) and name or found.database and found.database .. "." .. name end
  end
  return nil
end

---@param job mysql_ha.Recovery | { table: string? }
---@param primary string?
---@return string[]
function advice.afterwards(job, primary)
  local spare, is_mariadb = job.target.name, job.backup.is_mariadb
  local client = is_mariadb and "mariadb" or "mysql"
  local lines = { ("%s has the recovered data. It is read-only, detached, and marked against a promotion. Its old data "
    .. "is in %s/old."):format(spare, job.spare.work) }
  if not primary then
    lines[2] = ("No server is writable. To make %s the primary of a new cluster, make sure that the old servers stay "
      .. "down, and run as root:"):format(spare)
    lines[3] = ("  on %s: %s -e %s"):format(spare, client, quoted(("%sSET sql_log_bin = 0; DROP DATABASE %s; "
      .. "SET GLOBAL read_only = OFF"):format(is_mariadb and "" or "SET GLOBAL super_read_only = OFF; ", data.MARKER)))
    if job.spare.writable_by then
      lines[4] = "The recovery has added read_only = ON to its options. A server without replicas would refuse writes "
        .. "after its next restart, so remove that line:"
      lines[5] = ("  on %s: %s"):format(spare, activate.removal(job.spare.writable_by))
    end
    lines[#lines + 1] = "Then list it in the inventory, enable its events, set a new "
      .. "settings.mysql_ha.backup.directory, and run `opshost run mysql_ha.backup`. mysql_ha.rebuild gives it "
      .. "replicas."
  end
  return lines
end

--- The command that copies the table back. A dump would round FLOAT values.
---@param job mysql_ha.Recovery | { table: string? }
---@param group mysql_ha.Group
---@param p table  the parameters of the recovery
---@return string
function advice.copy_back(job, group, p)
  local point = p.before and "--before " .. quoted(p.before) or "--until " .. quoted(p["until"])
  return "To copy the data back exactly, into a new schema on the primary: " .. group:command(
    ("recover --target %s --into %s %s --backup %s --copy-back %s"):format(quoted(job.target.name),
    quoted(job.spare.work:match("^(.+)/") or "/"), point, job.backup.name, quoted(job.table or "DATABASE.TABLE")))
end

return advice
