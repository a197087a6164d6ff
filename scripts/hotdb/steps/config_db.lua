-- Handbook 1.1, to which all chapters about nodes refer: back up a config database, run the vendor's SQL, and restore
-- the backup after a failure.
local commands = require "hotdb.lib.program.commands"
local config_checks = require "hotdb.lib.checks.config_db"
local library = require "hotdb.library"
local mysql = require "mysql"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local site = require "hotdb.site"
local sql_attempts = require "hotdb.lib.sql.attempts"
local unfinished_sql = require "hotdb.lib.sql.unfinished"

local M = {}

-- Writes the dump to `path` on the program's host, for the backup and before a restore.
---@param target table
---@param path string
---@param is_backup boolean?
---@return any
local function mysqldump(target, path, is_backup)
  -- A resume does not validate the settings, which may have been edited.
  local problem = commands.dump_problem()
  if problem then error(problem, 0) end
  local host, port = target.name:match("^(.*):(%d+)$")
  local own = library:command("commands.dump", { DATABASE = target.database, HOST = host, PORT = port })
  if own[1] then
    target.db.program.machine:run({ "sh", "-euc", 'umask 022; "$@" >"$0.new"; mv "$0.new" "$0"', path, unpack(own) },
      { repeatable = true, timeout = "1h" })
    -- Nothing has checked this dump yet, and the rollback depends on it.
    if is_backup then
      mysql.restore(target.db.servers[target.name], path,
        sql_attempts.client_options { check_only = true, position = "ignore" })
    end
    return {}
  end
  local arguments = library:command "commands.dump_options"
  return mysql.dump(target.db.servers[target.name], path,
    sql_attempts.client_options { arguments = arguments[1] and arguments, allow_inexact = true })
end

--- Dumps the database to a file on the program's host. Returns {path, step, tables, fingerprint}: the file, the step
--- whose value is {result = DumpResult}, and what the database has in it now.
---@param ctx any
---@param target table
---@param program any
---@param from any
---@return any
function M.back_up(ctx, target, program, from)
  local path = ctx:fact("dump", function()
    local base = ("%s/%s-%s"):format(site.work_folder, target.database, from)
    local number = 1
    while program.machine:exists(("%s-%d.sql"):format(base, number)) do number = number + 1 end
    return ("%s-%d.sql"):format(base, number)
  end)
  local before = ctx:fact("schema before", function()
    return { tables = target.db:tables(target.name), fingerprint = target.db:fingerprint(target.name) }
  end)
  local step = ctx:section("1.1.2", {
    deviation = "mysqldump logs in over TCP. It has no --master-data, so that a restore replicates.",
  }, function()
    return ctx:step("back up " .. target.database, {
      host = program.name, subject = path, rollback_needs_value = true,
      title = ("back up the config database %s"):format(target.database),
      run = function()
        program.machine:make_work_folder()
        -- A plan would end at the bare result, whose type it does not know.
        return { result = mysqldump(target, path, true) }
      end,
      timeout = "1h",
      undo = function() end,
    })
  end)
  return { path = path, step = step, tables = before.tables, fingerprint = before.fingerprint }
end

-- A dump does not drop the tables that a failed upgrade has added.
---@param target table
---@param dump table
local function drop_added(target, dump)
  local added = {}
  for _, name in ipairs(target.db:tables(target.name)) do
    if not ops.list.contains(dump.tables, name) then added[#added + 1] = "`" .. name:gsub("`", "``") .. "`" end
  end
  if #added == 0 then return end
  target.db.servers[target.name]:execute("DROP TABLE IF EXISTS " .. table.concat(added, ", "), nil,
    { repeatable = true })
end

--- Puts the database back to its dump, from `back_up`, and waits until the others have it. What was there is dumped
--- beside it. Call it in a step or an `undo`, when no node runs. `is_whole`: all SQL has run, so clients may have
--- defined something since.
---@param target table
---@param dump table
---@param is_whole any
function M.restore(target, dump, is_whole)
  local server, result, copy = target.db.servers[target.name], dump.step.value.result, config_checks.copy_of(dump)
  -- An undo that is resumed comes by here again, when the database is restored already.
  if not target.db.program.machine:exists(copy) then
    -- A half-done upgrade may have left what cannot be dumped, and the old state matters more.
    local _, failure = ops.try(function() mysqldump(target, copy) end, { "mysql.dump", "ssh.exit" })
    if failure and is_whole then error(failure, 0) end
  end
  mysql.restore(server, dump.path,
    sql_attempts.client_options { size = result.size, sha256 = result.sha256, repeatable = true })
  drop_added(target, dump)
  if target.db:fingerprint(target.name) ~= dump.fingerprint then
    error(("%s was restored from %s, but its tables are not as before; compare them with the dump"):format(
      target.db:shown(target.name), dump.path), 0)
  end
  -- A node starts only then.
  ops.wait_until(function() return target.db:is_level() end,
    { timeout = site.times.config_db_level, what = "the other config databases" })
end

--- Runs the files, each in a step of its own. The server commits each change of a table at once, so a file that failed
--- continues at its failed statement. `dump`: from `back_up`. `options`:
---   keep          a rollback leaves the changes, because nodes run: the old version works with them
---   none_runs     returns whether no node uses the database, and what was seen; a rollback restores it only then
---@param ctx any
---@param target table
---@param files hotdb.SqlFile[]
---@param dump table
---@param options table?
function M.apply(ctx, target, files, dump, options)
  options = options or {}
  local is_whole = false
  unfinished_sql.note_begin(ctx, target, files, options.keep)
  ctx:section("1.1.3", { deviation = "After an error, a resume continues at the failed statement." }, function()
    for i, file in ipairs(files) do
      local attempts = sql_attempts.new { ctx = ctx, step = "run " .. file.name, target = target, file = file,
        dump = dump, review = config_checks.reviewer(ctx, target, options.keep),
        read_again = function(old) return config_checks.read_again(ctx, old) end }
      ctx:step("run " .. file.name, {
        host = target.db.program.name, subject = file.name,
        title = ("run the upgrade SQL %s"):format(file.name),
        irreversible = options.keep and ("the changes of %s stay in the config database"):format(file.name) or nil,
        needs_no_undo = options.keep or nil,
        run = function(s) attempts:run(s.attempt, s.skipped) end,
        -- It finds the statement at which to continue by itself. A replay would repeat the old decision.
        whole = true,
        handles_skip = true,
        may_continue = function(failure, s) return attempts:note_stop(failure, s.attempt) end,
        verify = function(s) return attempts:verify(s.attempt) end,
        undo_title = ("restore %s from its backup, and drop the added tables"):format(target.database),
        -- The undo of the first file comes last and restores everything.
        undo = not options.keep and function()
          if i > 1 then return end
          local is_free, seen = true, nil
          if options.none_runs then is_free, seen = options.none_runs() end
          if not is_free then ctx:refuse("a compute node is using the config database; stop it, then resume", seen) end
          M.restore(target, dump, is_whole)
        end or nil,
        timeout = "1h",
      })
      attempts:require_unchanged()
    end
  end)
  is_whole = true
end

--- Waits until the other config databases have what was changed.
---@param ctx any
---@param target table
function M.await_others(ctx, target)
  if #target.db.names == 1 then return end
  ctx:wait("the config databases are level", function()
    return target.db:has_tables(target.db:fingerprint(target.name))
  end, { host = false, title = "the config databases are in sync", timeout = site.times.config_db_level })
end

--- All of that for an upgrade of nodes. `options.keep`: nodes run meanwhile, so a rollback does not restore it.
---@param ctx any
---@param upgrade table
---@param options table?
function M.upgrade(ctx, upgrade, options)
  local function none_runs() return node_upgrade.nothing_runs(upgrade) end
  ctx:group("config database", function()
    local dump = M.back_up(ctx, upgrade.config, upgrade.nodes[1], upgrade.from)
    upgrade.copy = ("%s on %s"):format(config_checks.copy_of(dump), upgrade.nodes[1].name)
    M.apply(ctx, upgrade.config, upgrade.files, dump, { keep = options and options.keep, none_runs = none_runs })
    if upgrade.others then node_upgrade.protect_other_nodes(ctx, upgrade, dump) end
    M.await_others(ctx, upgrade.config)
  end)
end

return M
