-- Gives the new primary of a failover the old primary's transactions that it lacks.
local machine, mysql = require "local", require "mysql"
local member, salvage = require "mysql_ha.lib.member", require "mysql_ha.lib.salvage"
local privileges, transactions = require "mysql_ha.lib.checks.privileges", require "mysql_ha.lib.transactions"
local failed_logs = require "mysql_ha.lib.salvage.failed_logs"
local replay_login = require "mysql_ha.lib.salvage.replay_login"
local merge, ops = require("ops.table").merge, require "ops"
local times = require("mysql_ha.library").settings.times
local server_text = require "shared.lib.server.text"

local catch_up = {}

-- A larger last transaction is not worth the outage and the memory, if semi-sync shows that no client saw it commit.
local LARGEST_UNACKNOWLEDGED = 64 * 2 ^ 20

local IS_WRITABLE = 'until [ -e "$1" ]; do set -- "$(dirname "$1")"; done; [ -d "$1" ] && [ -w "$1" ]'

--- Whether opshost could apply saved transactions on a server.
---@param server mysql_ha.Server
---@param directory string?  for the files
---@return boolean
---@return string seen
function catch_up.is_possible(server, directory)
  if directory and machine.read({ "sh", "-c", IS_WRITABLE, "sh", directory }, { accept = "any" }).exit_code ~= 0 then
    return false, ("opshost cannot write to %s; name another directory with --save-to"):format(directory)
  end
  if machine.read({ "sh", "-c", "command -v mysql || command -v mariadb" }, { accept = "any" }).exit_code ~= 0 then
    return false, "this machine has no mysql client; install mysql-client or mariadb-client"
  end
  return privileges.suffice(server, { "replay" })
end

--- The GTIDs that must not be applied again. A seeded MariaDB has no GTIDs of the servers that wrote before the seed,
--- so their transactions would be applied twice. They count as present up to its last replicated sequence number. Its
--- own GTIDs are ignored: an errant one has the same number as the primary's next transaction, which would be left out.
---@param server mysql_ha.Server
---@param lacking string
---@return string
local function lower_bound(server, lacking)
  local executed = server:executed()
  if not server:is_mariadb() then return executed end
  local _, replicated = transactions.divide(executed, { [tostring(server:value "@@server_id")] = true })
  for origin, domain in lacking:gmatch("((%d+)%-%d+)%-%d+") do
    local last = transactions.last_in(replicated, domain)
    if last > 0 and not ("," .. executed):find("," .. origin .. "-", 1, true) then
      executed = mysql.gtid_union(executed, ("%s-%d"):format(origin, last))
    end
  end
  return executed
end

--- In strict mode, MariaDB refuses the transaction whose number an errant one has taken. The operator has accepted
--- the errant one, which is no reason to lose all later writes.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
local function allow_equal_numbers(ctx, server)
  local is_needed = ctx:fact("an errant transaction is in the way", function()
    return server:is_mariadb()
      and server:value "@@GLOBAL.gtid_strict_mode AND @@GLOBAL.gtid_current_pos <> @@GLOBAL.gtid_slave_pos" == 1
  end)
  if not is_needed then return end
  ctx:cleanup("gtid_strict_mode", function() server.db:set_global("gtid_strict_mode", "ON") end)
  ctx:step("leave strict mode", { title = "switch gtid_strict_mode off for these transactions",
    run = function() server.db:set_global("gtid_strict_mode", "OFF") end })
end

--- Steps that apply a saved file: with opshost's account, and as root from the first statement that this may not run.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param path string
local function apply(ctx, server, path)
  local options = { path = path, timeout = times.salvage }
  local step = ctx:step("apply", { title = ("apply them on %s, with their GTIDs"):format(server.name),
    repeatable = true, assume = false,
    run = function()
      local _, failure = ops.try(function() salvage.apply(server, options) end, { "mysql.restore" })
      if not failure then return false end
      return replay_login.is_denied(failure) and replay_login.socket_of_root(server) or error(failure, 0)
    end })
  -- The step has no value if a hook has replaced it, or if that value looks like a secret.
  local socket = ops.try(function() return step.value end, { "procedure.no_value" })
  -- A plan does not read the transactions, so it lists the second step wherever the run may need it.
  if ctx.planning then socket = replay_login.may_be_denied(server) and replay_login.socket_of_root(server) end
  if not socket then return end
  ctx:step("apply as root", { title = "apply as root what opshost's account may not run", repeatable = true,
    run = function()
      ops.with(replay_login.as_root(server, socket), function(db)
        salvage.apply(server, merge(options, { db = db }))
      end)
    end })
end

--- Steps that save the transactions of one log to a file, and apply them.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.FailoverRoles
---@param source mysql_ha.Source
---@param path string
local function transfer(ctx, group, roles, source, path)
  local new, donor = group:get(roles.new), group:get(source.server)
  local saved = ctx:step("save", {
    title = ("save what %s lacks from the %s log of %s to %s"):format(new.name, source.log, donor.name, path),
    repeatable = true, assume = "some",
    run = function()
      if source.applies_first then donor.db:apply_relay_log { timeout = times.salvage, every = "50ms" } end
      machine.mkdir(path:match("^.*/"), { parents = true })
      -- In a plan, the new primary has not applied its relay log.
      local lacking = transactions.lacking(roles.wanted, "", mysql.gtid_union(new:executed(), roles.received))
      return salvage.save(donor, { log = source.log, wanted = lacking, path = path, timeout = times.salvage,
        most_bytes = roles.is_covered and source.server == roles.old and LARGEST_UNACKNOWLEDGED or nil,
        has = mysql.gtid_union(lower_bound(new, lacking), roles.received) }) or "some"
    end,
  }).value
  if saved == "" then return end
  member.as_administrator(ctx, new, "apply", function()
    allow_equal_numbers(ctx, new)
    apply(ctx, new, path)
  end)
  if not ctx.planning then
    ctx:log(("%s has got %s from the %s log of %s. They are saved in %s."):format(new.name, saved, source.log,
      donor.name, path))
  end
end

--- Steps that read the sources in their order, until the new primary lacks nothing. A source that fails is reported;
--- the decision then finds what is still missing.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.FailoverRoles
---@param directory string  for the files
---@return string[]  what has failed
---@return mysql_ha.FailedLogs  the same, by log
function catch_up.from_logs(ctx, group, roles, directory)
  local new, failures, by_log = group:get(roles.new), {}, {}
  -- A plan and its run must name the same files. A later failover begins with other transactions.
  local label = transactions.lacking(roles.wanted, "", roles.received):gsub("%-%x+%-%x+%-%x+%-%x+:", ":"):sub(1, 80)
  for i, source in ipairs(roles.sources) do
    local name = failed_logs.name(source)
    local is_needed = ctx:fact(name .. " is needed", function()
      return i == 1 or not ctx.planning and transactions.lacking(roles.wanted, "", new:executed()) ~= ""
    end)
    if not is_needed then break end
    local file = ("%s-%s-log-%s.sql"):format(source.server, source.log, label):gsub("[^%w._-]", "_")
    local _, failure = ctx:try(name, function()
      transfer(ctx, group, roles, source, directory:gsub("/$", "") .. "/" .. file)
    end, { "mysql.*", "ssh.*", "local.*", "wait.timeout" })
    if failure then
      local key = failed_logs.is_of_rows(failure) and failed_logs.name(source, new.name) or name
      by_log[key] = server_text.message(failure.message)
      failures[#failures + 1] = failed_logs.text { [key] = by_log[key] }
      ctx:log(failures[#failures])
    end
  end
  return failures, by_log
end

return catch_up
