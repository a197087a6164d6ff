-- Backs up and restores the databases of a Compose application: inside their container, or over a MySQL connection.
local everyday, list, mysql, ops = require "everyday.library", require "ops.list", require "mysql", require "ops"
local warn_operator = require "everyday.internal.warn_operator"

--- Both kinds have these methods. A `name` is that of a database, and a `path` that of its dump.
---@class everyday.ComposeDatabase
---@field check fun()  refuses a database that could not be backed up or restored
---@field start fun()?  starts the server of a project that is not running
---@field await fun()  waits for the server, whose container the release may have recreated
---@field dump fun(action: "try"|"backup"|"rescue", name: string, path: string)
---@field verify fun(name: string, path: string)  fails unless the dump is complete
---@field restore fun(name: string, path: string)

local database = {}

local DUMP_TIMEOUT = "6h"

local function nothing() end

---@param text string  the output of the client's `check`
---@return table<string, string[]>  the values, by the first word of their line
local function parse_report(text)
  local report = { tables = {}, other = {}, float = {} }
  for kind, value in text:gmatch("(%l+) ([^\n]*)") do table.insert(report[kind] or {}, value) end
  return report
end

---@param project everyday.ComposeProject
---@param service string
---@param names string[]
---@param timeout number  for the start of the server
---@return everyday.ComposeDatabase
function database.in_container(project, service, names, timeout)
  local ctx, host = project.ctx, project.host
  local where = ("the service %s of %s"):format(service, project.directory)
  local client = { "exec", "-T", service, "sh", "-c", everyday:read "files/compose_client.sh", "client" }

  local function query(action, name)
    return host:read(project:command(client, { action, name }), { cwd = project.directory, accept = "any" })
  end

  local function dump_command(action, name, path)
    local script = everyday:read "files/compose_dump.sh"
    return { "sh", "-c", script, "dump", action, name, path, unpack(project:command(client)) }
  end

  local function send(action, name, path)
    host:run(dump_command(action, name, path), { cwd = project.directory, repeatable = true, timeout = DUMP_TIMEOUT })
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
    if report.float[1] then
      warn_operator(ctx, ("a dump of %s rounds FLOAT values to 6 digits, in: %s")
        :format(name, table.concat(report.float, ", ")))
    end
    return others
  end

  return {
    check = function()
      local others
      for _, name in ipairs(names) do others = check(name) end
      if not others[1] then return end
      warn_operator(ctx, ("%s also has %s, which a rollback does not restore. If the application uses it, add it to"
        .. " `databases`"):format(where, table.concat(others, ", ")))
    end,
    start = function() await "started" end,
    await = function() await "login" end,
    dump = send,
    verify = function(name, path)
      local result = host:read(dump_command("verify", name, path), { accept = "any", timeout = DUMP_TIMEOUT })
      if result.exit_code ~= 0 then ctx:fail("cannot restore the backup: " .. result.stderr:gsub("%s+$", "")) end
    end,
    restore = function(name, path) send("restore", name, path) end,
  }
end

---@param ctx any
---@param server any  a connection of `mysql`
---@param names string[]
---@param timeout number  for the start of the server
---@return everyday.ComposeDatabase
function database.on_server(ctx, server, names, timeout)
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
      mysql.dump(server, path, { databases = { name } })
    end,
    -- mysql.restore reads the whole dump before its first change.
    verify = nothing,
    restore = function(name, path) mysql.restore(server, path, { replace = true, database = name }) end,
  }
end

return database
