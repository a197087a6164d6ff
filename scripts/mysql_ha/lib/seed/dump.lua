-- Seeds a replica with a dump of all databases. It needs no ssh: the dump is a file on this machine. With `mysql_via`,
-- the clients run on that host, and the file is copied.
local data, member = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.member"
local machine, mysql, ops, ssh = require "local", require "mysql", require "ops", require "ssh"
local contents, grants = require "mysql_ha.lib.seed.contents", require "mysql_ha.lib.checks.grants"
local list = require "ops.list"
local copy_methods, xa = require "mysql_ha.lib.seed.copy_methods", require "mysql_ha.lib.seed.xa"
local times = require("mysql_ha.library").settings.times
local server_text = require "shared.lib.server.text"

local M = { is_physical = false }

local CLIENT_VERSION = '"$(command -v mysqldump || command -v mariadb-dump)" --version'

---@param job mysql_ha.Rebuild
---@return string?
function M.obstacle(job)
  if not job.target_version then return job.target.name .. " has to run, even if it is empty" end
  -- The dump has the tables of the accounts.
  local series = job.version:match("^%d+%.%d+")
  if job.target_version:match("^%d+%.%d+") ~= series then
    return ("%s runs %s, and %s runs %s"):format(job.target.name, job.target_version, job.donor.name, job.version)
  end
  if job.own_xa then
    return ("only %s has the prepared XA transaction %s, which the dump of its old data would lack. End it there with "
      .. "`XA COMMIT` or `XA ROLLBACK` and that id"):format(job.target.name, job.own_xa)
  end
  local routed = job.donor.route and job.target.route and job.donor.route
  local client = (routed and ssh.connect { host = routed, as_user = false }
    :read({ "sh", "-c", CLIENT_VERSION }, { accept = "any" })
    or machine.read({ "sh", "-c", CLIENT_VERSION }, { accept = "any" })).stdout
  local is_mariadb = job.donor:is_mariadb()
  local matches = (client:find("MariaDB") ~= nil) == is_mariadb and (is_mariadb or client:find(" " .. series, 1, true))
  return not matches and ("%s needs the mysqldump and mysql of %s %s first in PATH"):format(routed or "this machine",
    is_mariadb and "MariaDB" or "MySQL", series) or nil
end

--- A prefix for file names that no earlier rebuild has used, so that its dump of the old data is not overwritten.
---@param job mysql_ha.Rebuild
---@param directory string
---@return string
function M.new_work(job, directory)
  local start, number = ("%s/%s-"):format(directory:gsub("/$", ""), (job.target.name:gsub("[^%w._-]", "_"))), 1
  while machine.exists(start .. number .. "-old.sql.gz") do number = number + 1 end
  return start .. number
end

--- The bytes of a server's rows, as it estimates them. A compressed dump is smaller.
---@param server mysql_ha.Server
---@return number
function M.size(server)
  return tonumber(server.db:one("SELECT COALESCE(SUM(data_length), 0) AS size FROM information_schema.tables", nil,
    { timeout = times.apply }).size) or 0
end

---@param ctx ops.procedure.Context
---@param verb string
---@return fun(bytes: number, total: number?)
local function progress(ctx, verb)
  local last = ops.now()
  return function(bytes, total)
    if ops.now() - last < 10 then return end
    last = ops.now()
    ctx:log(("%s %s%s"):format(verb, data.text(bytes), total and " of " .. data.text(total) or ""))
  end
end

--- The checksums of the tables without transactions, by their names.
---@param server mysql_ha.Server
---@return table<string, string>
local function checksums(server)
  local sums = {}
  for _, one in ipairs((contents.unsafe_tables(server))) do
    local name = grants.quoted(one.db) .. "." .. grants.quoted(one.name)
    local values = list.map(server.db:query("SHOW COLUMNS FROM " .. name), function(column)
      return ("IFNULL(CAST(%s AS BINARY), 'NULL')"):format(grants.quoted(column.Field))
    end)
    local query = ("SELECT CONCAT_WS(' ', COUNT(*), SUM(CRC32(CONCAT_WS('#', %s)))) AS sum FROM %s"):format(
      table.concat(values, ", "), name)
    sums[name] = server.db:one(query, nil, { timeout = times.copy }).sum
  end
  return sums
end

--- Fails if a table without transactions was written to during a dump. The target would apply that change twice.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param before table<string, string>
local function require_unchanged(ctx, server, before)
  for name, sum in pairs(checksums(server)) do
    if before[name] ~= sum then
      ctx:fail(("%s has no transactions, and has changed during the dump of %s, so it may not match the dump's GTIDs. "
        .. "Stop its writers or convert it to InnoDB, and resume. Or roll back, and name a replica with --from")
        :format(name, server.name))
    end
  end
end

---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param path string
---@param is_seed boolean?
---@param needs_pause boolean?
---@return string?  what the dump has not copied exactly
local function dump(ctx, server, path, is_seed, needs_pause)
  local step = ctx:step("dump " .. server.name, {
    title = ("dump all databases of %s to %s"):format(server.name, path),
    run = function()
      if is_seed then xa.await_none(ctx, server) end
      machine.mkdir(path:match("^.*/"), { parents = true })
      -- The lock stops the applier of a replica, and ends with the dump. On the primary it would be an outage.
      local locks = needs_pause and not server:is_writable()
      local before = needs_pause and not locks and not ctx.planning and checksums(server)
      local result = mysql.dump(server.db, path, { all_databases = true, position = true, timeout = times.copy,
        on_progress = progress(ctx, "dumped"), local_file = server.route and true, allow_inexact = true,
        arguments = locks and { "--skip-single-transaction", "--lock-all-tables" } or nil })
      if before then require_unchanged(ctx, server, before) end
      local losses = not ctx.planning and result.losses or {}
      -- The journal would drop the whole value if a table were named like a password.
      return losses[1] and server_text.message(table.concat(losses, "; "))
    end,
    undo = function() machine.delete(path) end,
  })
  if ctx.planning then return nil end
  return (ops.try(function() return step.value end, { "procedure.no_value" }))
end

---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
function M.seed(ctx, job)
  local target, path = job.target, job.work .. "-seed.sql.gz"
  if job.is_emptied then job.old_data = nil end
  local old_losses
  local _, failure = ctx:try("keep the old data", function()
    if job.old_data then old_losses = dump(ctx, target, job.old_data) end
  end, { "mysql.dump" })
  if failure then data.ask_to_delete(ctx, job, "Its dump has failed: " .. server_text.message(failure.message)) end
  local losses = dump(ctx, job.donor, path, true, copy_methods.needs_pause("dump", job.contents))
  -- Before the deletion: a dump that the target rejects would leave it without any data.
  ctx:step("check the dump", {
    title = ("check that %s would accept the dump"):format(target.name), repeatable = true,
    run = function()
      mysql.restore(target.db, path, { position = "seed", discard_history = true, check_only = true,
        timeout = times.copy, local_file = target.route and true })
    end,
    undo = function() end,
  })
  member.while_dispensable(ctx, job.servers, target, job.allow_stall, function()
    data.delete(ctx, job)
    member.as_administrator(ctx, target, "new data", function()
      ctx:step("restore", {
        title = ("load the dump into %s, with its GTID position"):format(target.name),
        run = function()
          mysql.restore(target.db, path, { position = "seed", discard_history = true, repeatable = true,
            timeout = times.copy, on_progress = progress(ctx, "loaded"), local_file = target.route and true })
          -- The marker is dropped last, so that a server with a partly loaded dump is never promoted.
          member.run_unlogged(target, { "DROP DATABASE IF EXISTS " .. data.MARKER })
        end,
      })
    end)
  end)
  ctx:step("delete the dump", { run = function() machine.delete(path) end })
  if old_losses then ctx:log(("%s is not an exact copy of the old data: %s"):format(job.old_data, old_losses)) end
  -- Otherwise a failover would make the changed values the only ones, and nobody would know.
  if losses then
    ctx:found(("%s is not an exact copy of %s: %s. Its applier can stop at these rows, and a failover to it would keep "
      .. "the changes. For an exact copy, run `%s`"):format(target.name, job.donor.name, losses, job.servers:command(
      ("rebuild --target %s%s --method %s"):format(target.name, job.named_donor or "",
        job.donor:is_mariadb() and "mariadb-backup" or "clone"))))
  end
end

return M
