-- Backs up and restores the databases of a Compose application: inside their container, or over a MySQL connection.
local everyday, list, mysql, ops = require "everyday.library", require "ops.list", require "mysql", require "ops"
local dump_script = require "everyday.lib.compose.dump"
local warn_operator = require "everyday.lib.warn_operator"

--- Both kinds have these methods. A `name` is that of a database, and a `path` that of its dump.
---@class everyday.ComposeDatabase
---@field check fun(): string[]?, string[]?  refuses a database that could not be restored exactly. Returns the copies
--- of earlier upgrades, if the server can have some, and the other databases of a container
---@field delete_copies fun(copies: string[])?
---@field start fun()?  starts the server of a project that is not running
---@field await fun()  waits for the server, whose container the release may have recreated
---@field dump fun(action: "try"|"backup"|"rescue", name: string, path: string, method: string?): string?
--- PostgreSQL: `method` is "copy" or "dump", and "try" returns "dump" if the backup is to have no copy
---@field verify fun(name: string, path: string)  fails unless the dump is complete
---@field restore fun(name: string, path: string)

local database = {}

local DUMP_TIMEOUT = dump_script.TIMEOUT

--- The errors with which a server refuses a query.
local REFUSED = { "mysql.statement", "mysql.access", "mysql.unknown_table", "mysql.unknown_database" }

local function nothing() end

---@param text string  the output of the client's `check`
---@return table<string, string[]>  the values, by the first word of their line
local function parse_report(text)
  local report = { tables = {}, other = {}, copy = {}, product = {} }
  for kind, value in text:gmatch("(%l+) ([^\n]*)") do table.insert(report[kind] or {}, value) end
  return report
end

local ESCAPES = { n = "\n", t = "\t", ["0"] = "\0" }

---@param text string  the output of `mysql --batch`
---@return table[]
local function parse_rows(text)
  local rows, columns = {}, nil
  for line in text:gmatch("([^\n]*)\n") do
    local row, i = {}, 0
    for field in (line .. "\t"):gmatch("([^\t]*)\t") do
      i = i + 1
      local value = field:gsub("\\(.)", function(char) return ESCAPES[char] or char end)
      row[columns and columns[i] or i] = field ~= "NULL" and value or nil
    end
    if columns then table.insert(rows, row) else columns = row end
  end
  return rows
end

---@param ctx any
---@param options table  of compose.upgrade
---@param name string
---@param losses string[]
local function require_exact(ctx, options, name, losses)
  if not losses[1] then return end
  local text = ("a rollback could not restore %s exactly: %s"):format(name, table.concat(losses, "; "))
  if not options.allow_inexact then
    ctx:refuse(text .. ". Change these tables (DOUBLE is exact), or accept that with the option `allow_inexact = true`"
      .. " of compose.upgrade")
  end
  warn_operator(ctx, text)
end

---@param project everyday.ComposeProject
---@param options table  of compose.upgrade
---@return everyday.ComposeDatabase
function database.in_container(project, options)
  local ctx, host, rules = project.ctx, project.host, mysql.dump_rules()
  local service, names, timeout = options.database_service, options.databases, options.timeout
  local where = ("the service %s of %s"):format(service, project.directory)
  local client_script = everyday:read "files/compose_client.sh"
  -- The script is too long for a command line.
  local client = { "exec", "-T", service, "sh", "-c", 'eval "$(cat)"', "client" }

  local function query(action, name)
    return host:read(project:command(client, { action, name }),
      { cwd = project.directory, stdin = client_script, accept = "any" })
  end

  local script = dump_script.open(project, service, where)

  local function read(...)
    return host:read(project:command(client, { ... }),
      { cwd = project.directory, stdin = client_script, timeout = DUMP_TIMEOUT }).stdout
  end

  ---@param name string
  ---@return everyday.ComposeQuery?  nil for PostgreSQL
  local function mysql_query(name)
    if read("product", name) ~= "mysql\n" then return nil end
    return function(sql, values)
      -- The only value is the database's name, which the client accepts only without quotes.
      return parse_rows(read("query", name, values and (sql:gsub("%?", "'" .. name .. "'")) or sql))
    end
  end

  local function dump(action, name, path, method)
    local ask = not ctx.planning and mysql_query(name)
    if not ask then return script.send(action, name, path, { method = method }):match "\nmethod (%l+)" end
    if action == "restore" then
      script.send(action, name, path, dump_script.describe(ask, name))
      return nil
    end
    -- The application may have written other values since the check.
    local losses, has_history = rules.losses(ask, name, action == "backup" and not options.allow_inexact)
    if action == "backup" then require_exact(ctx, options, name, losses) end
    script.send(action, name, path, action == "try" and dump_script.describe(ask, name) or nil, has_history)
  end

  local function await(action)
    project:send({ "up", "--detach", "--no-build", "--pull", "never", "--no-deps", "--no-recreate", "--", service })
    if ctx.planning then return end
    local deadline = ops.now() + timeout
    while true do
      local result = query(action, names[1])
      if result.exit_code == 0 then return end
      if ops.now() >= deadline then
        ctx:fail(("%s is not ready after %gs: %s"):format(where, timeout, result.stderr))
      end
      ops.sleep(1)
    end
  end

  local function check(name)
    local result = query("check", name)
    if result.exit_code ~= 0 then
      ctx:refuse(("cannot back up %s in %s: %s"):format(name, where, (result.stderr:gsub("%s+$", ""))))
    end
    local report = parse_report(result.stdout)
    local others = list.filter(report.other, function(other) return not list.contains(names, other) end)
    if (report.tables[1] or "0") == "0" then
      ctx:refuse(("%s has no tables in a database %s. Give the application's database; the others are: %s")
        :format(where, name, others[1] and table.concat(others, ", ") or "none"))
    end
    local ask = mysql_query(name)
    if ask then require_exact(ctx, options, name, (rules.losses(ask, name, true))) end
    return others, report
  end

  return {
    check = function()
      local others, report
      local copies = {}
      for _, name in ipairs(names) do
        others, report = check(name)
        for _, copy in ipairs(report.copy) do table.insert(copies, copy) end
      end
      if others[1] then
        warn_operator(ctx, ("%s also has %s, which a rollback does not restore. If the application uses it, add it to"
          .. " `databases`"):format(where, table.concat(others, ", ")))
      end
      return report.product[1] == "postgresql" and copies or nil, others
    end,
    delete_copies = function(copies)
      host:run(project:command(client, { "delete", names[1] }, copies),
        { cwd = project.directory, stdin = client_script, repeatable = true, timeout = DUMP_TIMEOUT })
    end,
    start = function() await "started" end,
    await = function() await "login" end,
    dump = dump,
    verify = script.verify,
    restore = function(name, path) dump("restore", name, path) end,
  }
end

---@param name string
---@return string
local function identifier(name) return "`" .. name:gsub("`", "``") .. "`" end

--- The tables, functions and views of the other databases, without rows, because a view or a foreign key may need them.
---@param server any
---@param name string
---@return string  SQL
local function other_schemas(server, name)
  local parts = { "SET NAMES utf8mb4; SET foreign_key_checks = 0;\nDELIMITER ;;;\n" }
  local objects = server:query([[SELECT * FROM (SELECT table_schema AS db, table_name AS name,
      IF(table_type = 'VIEW', 'View', 'Table') AS kind FROM information_schema.tables
    UNION ALL SELECT routine_schema, routine_name, 'Function' FROM information_schema.routines
      WHERE routine_type = 'FUNCTION') AS objects
    WHERE db NOT IN (?, 'mysql', 'sys', 'information_schema', 'performance_schema') ORDER BY kind, db, name]], { name })
  for _, it in ipairs(objects) do
    local db = identifier(it.db)
    -- An object that the account cannot read must not stop the trial, which fails if it lacks something.
    local rows = ops.try(function()
      return server:query(("SHOW CREATE %s %s.%s"):format(it.kind, db, identifier(it.name)))
    end, REFUSED)
    local statement = rows and rows[1]["Create " .. it.kind]
    if type(statement) == "string" then
      table.insert(parts, ("CREATE DATABASE IF NOT EXISTS %s;;;\nUSE %s;;;\n%s\n;;;\n"):format(db, db, statement))
    end
  end
  return table.concat(parts)
end

--- The options of mysqldump that leave out the views that a failed migration has broken.
---@param server any
---@param name string
---@return string[]
local function without_broken_views(server, name)
  local arguments = {}
  local views = server:query("SELECT table_name AS name FROM information_schema.views WHERE table_schema = ?", { name })
  for _, view in ipairs(views) do
    local sql = ("SELECT * FROM %s.%s LIMIT 0"):format(identifier(name), identifier(view.name))
    if not ops.try(function() return server:query(sql) end, REFUSED) then
      table.insert(arguments, ("--ignore-table=%s.%s"):format(name, view.name))
    end
  end
  return arguments
end

---@param project everyday.ComposeProject
---@param options table  of compose.upgrade
---@return everyday.ComposeDatabase
function database.on_server(project, options)
  local ctx, host, rules = project.ctx, project.host, mysql.dump_rules()
  local server, names, timeout = options.mysql, options.databases, options.timeout
  local function query(sql, values) return server:query(sql, values) end
  local function find(name)
    return query("SELECT 1 FROM information_schema.schemata WHERE schema_name = ?", { name })[1]
  end
  local function answers()
    local _, failure = ops.try(function() find(names[1]) end, { "mysql.unreachable", "mysql.lost" })
    return not failure, failure and failure.message
  end

  --- Gets the image of the throw-away container.
  ---@param name string
  ---@param path string
  ---@return everyday.ComposeDumpScript
  local function open_trial(name, path)
    local version = query("SELECT VERSION() AS version")[1].version
    local product = version:find("MariaDB") and "mariadb" or "mysql"
    local image = options.trial_image or product .. ":" .. version:match("^%d+%.%d+")
    local script = dump_script.open(project, image, tostring(server))
    script.send("pull", name, path)
    return script
  end

  --- Loads the dump into a throw-away container on the Docker host.
  ---@param script everyday.ComposeDumpScript
  ---@param action "load"|"hold"
  ---@param name string
  ---@param path string
  local function load_trial(script, action, name, path)
    local facts = dump_script.describe(query, name)
    if not ctx.planning then facts.schemas = other_schemas(server, name) end
    -- The script removes the copy.
    local copy = host:temp { type = "file", prefix = "opshost-trial-", parent = "/var/tmp" }
    rules.copy(server, path, host, copy, DUMP_TIMEOUT)
    if not ctx.planning then facts.copy = copy end
    script.send(action, name, path, facts)
  end

  -- A rollback that starts again must not replace its first dump, which alone has the later writes.
  local function rescue(name, path)
    if not find(name) then return end
    mysql.dump(server, (path:gsub("%d+%-%d+(%-rollback%.sql%.gz)$", os.date("%Y%m%d-%H%M%S") .. "%1")),
      { databases = { name }, allow_inexact = true, arguments = without_broken_views(server, name) })
  end

  local function check_restore(name, path)
    mysql.restore(server, path, { replace = true, database = name, check_only = true })
  end

  return {
    check = function()
      for _, name in ipairs(names) do
        if not find(name) then ctx:refuse(("%s has no database %s; name the application's"):format(server, name)) end
      end
    end,
    await = function() ctx:wait("the database answers", answers, { timeout = timeout, in_rollback = false }) end,
    dump = function(action, name, path)
      if action == "rescue" then return rescue(name, path) end
      local trial = action == "try" and open_trial(name, path)
      local result = mysql.dump(server, path, { databases = { name }, allow_inexact = true })
      -- mysql.dump has logged them.
      if not (ctx.planning or options.allow_inexact) then require_exact(ctx, options, name, result.losses or {}) end
      check_restore(name, path)
      if trial then load_trial(trial, "load", name, path) end
    end,
    -- `restore` checks and loads the whole dump before it drops anything.
    verify = nothing,
    restore = function(name, path)
      check_restore(name, path)
      local script = open_trial(name, path)
      load_trial(script, "hold", name, path)
      local _, failure = ops.try(function()
        mysql.restore(server, path, { replace = true, database = name, timeout = DUMP_TIMEOUT })
      end, { "mysql.restore", "mysql.timeout" })
      if failure then
        warn_operator(ctx, ("%s may be incomplete. The stopped container opshost-trial-* on %s has its rows")
          :format(name, host))
        error(failure, 0)
      end
      script.send("release", name, path)
    end,
  }
end

return database
