-- Steps that upgrade a config database: back it up, run the vendor's SQL, wait for the other server.
local commands = require "hotdb.lib.program.commands"
local config_db = require "hotdb.lib.config_db"
local library = require "hotdb.library"
local machine = require "local"
local mysql = require "mysql"
local ops = require "ops"
local patience = require "hotdb.lib.patience"
local site = require "hotdb.site"
local sql_attempts = require "hotdb.lib.sql.attempts"
local sql_effects = require "hotdb.lib.sql_effects"
local sql_encoding = require "hotdb.lib.sql.encoding"
local sql_files = require "hotdb.lib.sql_files"
local sql_scope = require "hotdb.lib.sql_scope"
local unfinished_sql = require "hotdb.lib.sql.unfinished"

local M = {}

--- Finds the config database of a program and checks it: writable, and level with its partner. `options`:
---   from      the version that runs
---   manager   a function that returns the `hotdb.lib.manager` of a running node, which tells the server in use; nil:
---             the first server that the configuration names
---   hosts     the names of the nodes, whose earlier runs may have left SQL unfinished; nil: the program's host
---   allow     statements that are excepted from the rule, as "FILE:LINE"
--- Returns {db, name, database, hosts, allow}: the `hotdb.lib.config_db`, and the name of the server to change.
function M.find(ctx, program, options)
  local db, unusable = config_db.open(program, options.from, true)
  if not db then ctx:refuse(unusable) end
  local name = ctx:fact("config database in use", function()
    local found, problem = db:in_use(options.manager and options.manager())
    return found or ctx:refuse("the config database in use was not found", problem)
  end)
  ctx:require("the config database is writable", function() return db:is_writable(name) end)
  ctx:require("the config databases are level", function()
    return patience.look(site.times.lag, function() return db:is_level() end)
  end, { recheck = false })
  return { db = db, name = name, database = db.database, hosts = options.hosts, allow = options.allow }
end

-- Returns a file as `sql_files.read` does, its checksum, and why it cannot be sent. Such a file has no statements.
local function read_file(path)
  local file, checksum = { path = path, name = path:match("[^/]*$") }, nil
  local problem, failure = ops.try(function()
    file, checksum = sql_files.read({ path })[1], machine.checksum(path)
    local encoding = sql_encoding.problem(file.name, file.sql)
    if not encoding then mysql.parse_changes(file.sql) end
    return encoding
  end, { "local.*", "mysql.parse" })
  problem = failure and ("%s: %s"):format(file.name, failure.message) or problem
  if problem then file.sql = "" end
  return file, checksum or "missing", problem
end

--- Reads SQL files of this machine, as `sql_files.read` does, and checks their encoding. A file that was edited since
--- the run began has a `revision`. A rollback needs none of the files.
function M.read_files(ctx, paths)
  local known = ctx:fact("checksums of the SQL files", function()
    local sums = {}
    for i, path in ipairs(paths) do sums[i] = machine.checksum(path) end
    return { sums = sums }
  end)
  local files, sums = {}, known.sums
  for i, path in ipairs(paths) do
    local file, checksum, problem = read_file(path)
    -- A rollback skips a precondition that the journal lacks.
    if problem then ctx:require(file.name .. " can be read", function() return false, problem end) end
    files[i], file.revision = file, checksum ~= sums[i] and checksum:sub(1, 8) or nil
  end
  return files
end

local function are_for(target, files)
  local stays_inside, other = sql_scope.stays_inside(files, target)
  if not stays_inside then return false, other end
  return sql_effects.fit(files, target.db:tables(target.name))
end

--- Checks that SQL files lead from one version to the other without a gap, and that they are for this database. A
--- person confirms what their names do not tell. `files`: from `sql_files.read`.
function M.check_files(ctx, target, files, from, to)
  local names = {}
  for _, file in ipairs(files) do
    if names[file.name] then ctx:refuse("two SQL files have the name " .. file.name .. "; rename one of them") end
    names[file.name] = true
  end
  -- A fact, because a correction may leave a copy of a file beside it.
  local doubt = ctx:fact("doubt about the order of the SQL files", function()
    local complete, seen = sql_files.are_complete(files, from, to)
    if complete == false then ctx:refuse("the SQL files do not lead to the new version without a gap", seen) end
    return not complete and seen
  end)
  unfinished_sql.take_over(ctx, target, files)
  if doubt then
    ctx:confirm("SQL files", {
      text = ("From %s to %s: %s. Do the vendor's notes ask for exactly these files, in this order: %s?"):format(
        from, to, doubt, M.names(files)),
    })
  end
  ctx:require("the SQL files are for " .. target.database, function() return are_for(target, files) end)
  ctx:require("no SQL file has run before", function()
    return sql_effects.are_new(files, target.db, target.name)
  end)
end

-- The programs that dumps and restores need.
local HAS_CLIENTS = "{ command -v mysqldump || command -v mariadb-dump; } && "
  .. "{ command -v mysql || command -v mariadb; }"

--- Whether the host of a program has the clients for dumps and restores. Returns a boolean and what was seen.
function M.has_clients(program)
  local folder = (sql_attempts.client_options() or {}).client_folder
  local command = folder and { "sh", "-c", 'PATH=$1:$PATH; ' .. HAS_CLIENTS, "sh", folder }
    or { "sh", "-c", HAS_CLIENTS }
  local found = program.machine.ssh:read(command, { accept = "any" }).exit_code == 0
  return found, found and "both are there" or program.name .. " needs the programs mysql and mysqldump; install them, "
    .. "or name their folder in the setting mysql_bin"
end

--- Checks what a dump needs, before anything is stopped for it: the programs on the host, and the account's rights.
function M.check_dump(ctx, target, program)
  ctx:require(target.database .. " can be dumped", function()
    local has_clients, seen = M.has_clients(program)
    if not has_clients then return false, seen end
    return target.db:may_dump(target.name)
  end)
end

--- The names of files as text; "none" for an empty list.
function M.names(files)
  local names = {}
  for i, file in ipairs(files) do names[i] = file.name end
  return #names > 0 and table.concat(names, ", ") or "none"
end

--- Refuses files that running nodes would not survive, by `hotdb.lib.sql_rule`. `verdicts`: from `sql_files.judge`.
--- `allowed`: statements that a person has excepted, each as "FILE:LINE". Asks nobody, so a fact can call it.
function M.refuse_by_rule(ctx, verdicts, allowed)
  local refused = sql_files.select(verdicts, "refused", allowed)
  if #refused == 0 then return end
  ctx:refuse(("these SQL files would break running nodes; upgrade with --downtime, or allow single statements with "
    .. "--allow FILE:LINE:\n%s"):format(sql_files.text(refused)))
end

--- Refuses such files, and asks about those that may disturb running nodes.
function M.check_rule(ctx, verdicts, allowed)
  if verdicts.revision then
    -- A rollback skips a precondition that the journal lacks.
    ctx:require("the edited SQL passes the rule" .. verdicts.revision, function()
      M.refuse_by_rule(ctx, verdicts, allowed)
      return true
    end)
  else
    M.refuse_by_rule(ctx, verdicts, allowed)
  end
  local asked = sql_files.select(verdicts, "ask", allowed)
  if #asked == 0 then return end
  ctx:confirm("SQL that may disturb running nodes" .. (verdicts.revision or ""), {
    text = ("Nodes of the old version keep running with these changes in the config database:\n%s\nAre they "
      .. "compatible?"):format(sql_files.text(asked)),
  })
end

--- Calls `body`, which starts nodes or moves the service between them: they need config databases that are level.
function M.while_level(ctx, target, body)
  return ctx:guard("the config databases are level", function()
    -- Nodes that run write to them, so they may be behind for a moment.
    return patience.look(site.times.lag, function() return target.db:is_level() end)
  end, body)
end

-- A resume does not validate the settings, which may have been edited.
local function dump_options()
  local problem, arguments = commands.dump_problem(), library:command "commands.dump_options"
  if problem then error(problem, 0) end
  return sql_attempts.client_options(arguments[1] and { arguments = arguments })
end

--- Dumps the database to a file on the program's host. Returns {path, step, tables, fingerprint}: the file, the step
--- whose value is {result = DumpResult}, and what the database has in it now.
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
  -- A rollback needs its value.
  local step = ctx:step("back up " .. target.database, {
    title = ("back up the config database %s"):format(target.database),
    run = function()
      program.machine:make_work_folder()
      -- A plan would end at the bare result, whose type it does not know.
      return { result = mysql.dump(target.db.servers[target.name], path, dump_options()) }
    end,
    timeout = "1h",
    undo = function() end,
  })
  return { path = path, step = step, tables = before.tables, fingerprint = before.fingerprint }
end

-- A dump does not drop the tables that a failed upgrade has added.
local function drop_added(target, dump)
  local had, added = {}, {}
  for _, name in ipairs(dump.tables) do had[name] = true end
  for _, name in ipairs(target.db:tables(target.name)) do
    if not had[name] then added[#added + 1] = "`" .. name:gsub("`", "``") .. "`" end
  end
  if #added == 0 then return end
  target.db.servers[target.name]:execute("DROP TABLE IF EXISTS " .. table.concat(added, ", "), nil,
    { repeatable = true })
end

--- Where `restore` keeps what was there before.
function M.copy_of(dump) return dump.path .. ".rolled-back" end

--- Puts the database back to its dump, from `back_up`, and waits until the others have it. What was there is dumped
--- beside it. Call it in a step or an `undo`, when no node runs. `is_whole`: all SQL has run, so clients may have
--- defined something since.
function M.restore(target, dump, is_whole)
  local server, result = target.db.servers[target.name], dump.step.value.result
  -- An undo that is resumed comes by here again, when the database is restored already.
  if not target.db.program.machine:exists(M.copy_of(dump)) then
    -- A half-done upgrade may have left what cannot be dumped, and the old state matters more.
    local _, failure = ops.try(function() mysql.dump(server, M.copy_of(dump), dump_options()) end, { "mysql.dump" })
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

local function read_again(ctx, old)
  local file, checksum, problem = read_file(old.path)
  if problem then ctx:refuse(problem) end
  if file.sql == (old.whole or old.sql) then return old end
  file.ran, file.revision = old.ran, checksum:sub(1, 8)
  return file
end

-- Returns a function that checks the rest of an edited file like a new file, and has a person sign it.
local function reviewer(ctx, target, nodes_run)
  local signed = {}
  return function(rest)
    local fits, seen = are_for(target, { rest })
    if fits then fits, seen = sql_effects.are_new({ rest }, target.db, target.name) end
    if not fits then ctx:refuse(("the edited %s cannot run; correct it again"):format(rest.name), seen) end
    local verdicts = sql_files.judge({ rest }, target.db, target.name)
    if nodes_run then M.refuse_by_rule(ctx, verdicts, target.allow) end
    signed[rest.revision] = signed[rest.revision] or ctx:confirm(("edited %s (%s)"):format(rest.name, rest.revision), {
      text = ("%s was edited since the run began. These statements are left:\n%s\nRun them?"):format(rest.path,
        sql_files.page(verdicts, nodes_run)),
    })
  end
end

--- Runs the files, each in a step of its own. The server commits each change of a table at once, so a file that failed
--- continues at its failed statement. `dump`: from `back_up`. `options`:
---   keep          a rollback leaves the changes, because nodes run: the old version works with them
---   may_restore   called before a rollback restores the database; raises if something works with it
function M.apply(ctx, target, files, dump, options)
  options = options or {}
  local is_whole = false
  unfinished_sql.note_begin(ctx, target, files, options.keep)
  for i, file in ipairs(files) do
    local attempts = sql_attempts.new { ctx = ctx, step = "run " .. file.name, target = target, file = file,
      dump = dump, review = reviewer(ctx, target, options.keep),
      read_again = function(old) return read_again(ctx, old) end }
    ctx:step("run " .. file.name, {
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
        if options.may_restore then options.may_restore() end
        M.restore(target, dump, is_whole)
      end or nil,
      timeout = "1h",
    })
    attempts:require_unchanged()
  end
  is_whole = true
end

--- Waits until the other config databases have what was changed.
function M.await_others(ctx, target)
  if #target.db.names == 1 then return end
  ctx:wait("the config databases are level", function()
    return target.db:has_tables(target.db:fingerprint(target.name))
  end, { title = "the config databases are in sync", timeout = site.times.config_db_level })
end

return M
