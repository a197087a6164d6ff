-- Backs up and restores the databases of a Compose application: inside their container, or over a MySQL connection.
local everyday, list, mysql, ops = require "everyday.library", require "ops.list", require "mysql", require "ops"
local warn_operator = require "everyday.internal.warn_operator"

--- Both kinds have these methods. A `name` is that of a database, and a `path` that of its dump.
---@class everyday.ComposeDatabase
---@field check fun(): string[]?  refuses a database that could not be restored exactly. If the backup is a copy in the
--- server, it returns the copies of earlier upgrades
---@field delete_copies fun(copies: string[])?
---@field start fun()?  starts the server of a project that is not running
---@field await fun()  waits for the server, whose container the release may have recreated
---@field dump fun(action: "try"|"backup"|"rescue", name: string, path: string)
---@field verify fun(name: string, path: string)  fails unless the dump is complete
---@field restore fun(name: string, path: string)

local database = {}

local DUMP_TIMEOUT = "6h"

local function nothing() end

---@param text string
---@return string
local function quoted(text) return "'" .. text:gsub("'", [['\'']]) .. "'" end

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

  ---@param name string
  ---@param check_values boolean
  ---@return string[] losses
  ---@return boolean has_history
  local function inspect(name, check_values)
    local function read(...)
      return host:read(project:command(client, { ... }),
        { cwd = project.directory, stdin = client_script, timeout = DUMP_TIMEOUT }).stdout
    end
    if read("product", name) ~= "mysql\n" then return {}, false end
    return rules.losses(function(sql, values)
      -- The only value is the database's name, which the client accepts only without quotes.
      return parse_rows(read("query", name, values and (sql:gsub("%?", "'" .. name .. "'")) or sql))
    end, name, check_values)
  end

  local function dump_command(action, name, path)
    local script = everyday:read "files/compose_dump.sh"
    return { "sh", "-c", script, "dump", action, name, path, service, unpack(project:command()) }
  end

  local function dump_input(has_history)
    return ops.secret.format("client_script=%s trial_script=%s\n%s", quoted(client_script),
      quoted(everyday:read "files/compose_trial.sh"), rules.shell(has_history))
  end

  local function send(action, name, path, has_history)
    local _, failure = ops.try(function()
      host:run(dump_command(action, name, path),
        { cwd = project.directory, repeatable = true, timeout = DUMP_TIMEOUT, stdin = dump_input(has_history) })
    end, { "ssh.exit" })
    if not failure then return end
    local result = failure.detail
    local meaning = ("\n" .. result.stdout):match(".*\nfailure ([^\n]*)")
    if not meaning then error(failure, 0) end
    local refusal = rules.refusal(result, name)
    local seen = refusal and path .. " " .. refusal or result.stderr:gsub("%s+$", ""):gsub("^.*\n(ERROR %d+ )", "%1")
    ctx:fail(("%s: %s: %s"):format(where, meaning, seen ~= "" and seen or failure.message))
  end

  local function dump(action, name, path)
    if ctx.planning then return send(action, name, path) end
    -- The application may have written other values since the check.
    local losses, has_history = inspect(name, action == "backup" and not options.allow_inexact)
    if action == "backup" then require_exact(ctx, options, name, losses) end
    send(action, name, path, has_history)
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
    require_exact(ctx, options, name, (inspect(name, true)))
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
      return report.product[1] == "postgresql" and copies or nil
    end,
    delete_copies = function(copies)
      host:run(project:command(client, { "delete", names[1] }, copies),
        { cwd = project.directory, stdin = client_script, repeatable = true, timeout = DUMP_TIMEOUT })
    end,
    start = function() await "started" end,
    await = function() await "login" end,
    dump = dump,
    verify = function(name, path)
      local result = host:read(dump_command("verify", name, path),
        { cwd = project.directory, stdin = dump_input(), accept = "any", timeout = DUMP_TIMEOUT })
      if result.exit_code ~= 0 then ctx:fail("cannot restore the backup: " .. result.stderr:gsub("%s+$", "")) end
    end,
    restore = function(name, path) send("restore", name, path) end,
  }
end

---@param ctx any
---@param options table  of compose.upgrade
---@return everyday.ComposeDatabase
function database.on_server(ctx, options)
  local server, names, timeout = options.mysql, options.databases, options.timeout
  local function find(name)
    return server:query("SELECT 1 FROM information_schema.schemata WHERE schema_name = ?", { name })[1]
  end
  local function answers()
    local _, failure = ops.try(function() find(names[1]) end, { "mysql.unreachable", "mysql.lost" })
    return not failure, failure and failure.message
  end
  return {
    check = function()
      for _, name in ipairs(names) do
        if not find(name) then ctx:refuse(("%s has no database %s; name the application's"):format(server, name)) end
      end
    end,
    await = function() ctx:wait("the database answers", answers, { timeout = timeout, in_rollback = false }) end,
    dump = function(action, name, path)
      -- A rollback that starts again must not replace its first dump, which alone has the later writes.
      if action == "rescue" then
        path = path:gsub("%d+%-%d+(%-rollback%.sql%.gz)$", os.date("%Y%m%d-%H%M%S") .. "%1")
      end
      local result = mysql.dump(server, path, { databases = { name } })
      if action == "rescue" then return end
      -- mysql.dump has logged them.
      if not (ctx.planning or options.allow_inexact) then require_exact(ctx, options, name, result.losses or {}) end
      if action == "try" then mysql.restore(server, path, { replace = true, database = name, check_only = true }) end
    end,
    -- mysql.restore reads the whole dump before its first change.
    verify = nothing,
    restore = function(name, path) mysql.restore(server, path, { replace = true, database = name }) end,
  }
end

return database
