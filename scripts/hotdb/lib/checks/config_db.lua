-- The checks of a config database and of the SQL files for it. Changes nothing.
local config_db = require "hotdb.lib.config_db"
local machine = require "local"
local mysql = require "mysql"
local ops = require "ops"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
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
  ctx:require("the config databases are level", function() return db:becomes_level() end, { recheck = false })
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
  local function read_sums() return { sums = ops.list.map(paths, machine.checksum) } end
  local files, sums = {}, ctx:fact("checksums of the SQL files", read_sums).sums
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
  local command = site.mysql_bin ~= "" and { "sh", "-c", 'PATH=$1:$PATH; ' .. HAS_CLIENTS, "sh", site.mysql_bin }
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
function M.names(files) return files[1] and table.concat(site_access.names(files), ", ") or "none" end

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
  return ctx:guard("the config databases are level", function() return target.db:becomes_level() end, body,
    { in_rollback = false })
end

--- Reads a file again, which may have been edited after its failure.
function M.read_again(ctx, old)
  local file, checksum, problem = read_file(old.path)
  if problem then ctx:refuse(problem) end
  if file.sql == (old.whole or old.sql) then return old end
  file.ran, file.revision = old.ran, checksum:sub(1, 8)
  return file
end

--- Returns a function that checks the rest of an edited file like a new file, and has a person sign it.
function M.reviewer(ctx, target, nodes_run)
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

--- Where a restore of `dump` saves the database that it replaces.
function M.copy_of(dump) return dump.path .. ".rolled-back" end

--- The verdicts of `hotdb.lib.sql_rule`, as a fact that is recorded again for each edit of the files.
--- After an edit, the result has a `revision`, for the names of checks that depend on it.
---@param ctx any
---@param target any from `config_checks.find`
---@param files hotdb.SqlFile[]
---@return table verdicts
function M.judge(ctx, target, files)
  local revisions = {}
  for _, file in ipairs(files) do revisions[#revisions + 1] = file.revision end
  local revision = revisions[1] and (" (%s)"):format(table.concat(revisions, ", "))
  ---@type table
  local verdicts = ops.list.map(ctx:fact("what the SQL does" .. (revision or ""), function()
    return sql_files.judge(files, target.db, target.name)
  end, { if_unrecorded = revision and {} }), function(one) return one end)
  verdicts.revision = revision
  return verdicts
end

return M
