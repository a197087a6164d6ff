-- Runs files/compose_dump.sh on the Docker host.
local everyday, mysql, ops = require "everyday.library", require "mysql", require "ops"
local keys = require("ops.table").keys

---@alias everyday.ComposeQuery fun(sql: string, values: any[]?): table[]

--- `variables` are those of the script. `has_history`: the dump needs --dump-history. `send` returns stdout.
---@class everyday.ComposeDumpScript
---@field send fun(action: string, name: string, path: string, variables: table?, has_history: boolean?): string
---@field verify fun(name: string, path: string)  fails unless the dump is complete

local dump_script = { TIMEOUT = "6h" }

--- The settings that decide whether a dump loads.
local SETTINGS = [[SHOW GLOBAL VARIABLES WHERE Variable_name IN ('character_set_server', 'collation_server',
  'explicit_defaults_for_timestamp', 'innodb_default_row_format', 'innodb_file_per_table', 'innodb_page_size',
  'innodb_strict_mode', 'lower_case_table_names', 'max_allowed_packet', 'max_heap_table_size', 'sql_mode',
  'sql_require_primary_key', 'disabled_storage_engines', 'innodb_force_primary_key')]]
local PLUGINS = [[SELECT DISTINCT plugin_library AS library FROM information_schema.plugins
  WHERE plugin_library IS NOT NULL AND plugin_type IN ('STORAGE ENGINE', 'FTPARSER')]]
local SERVER = [[SELECT VERSION() AS version,
    CAST(COALESCE(SUM(data_length + index_length), 0) DIV 1024 AS CHAR) AS size
  FROM information_schema.tables WHERE table_schema = ?]]

--- The variables that make a throw-away server like this MySQL server.
---@param query everyday.ComposeQuery
---@param name string  of the database
---@return table<string, string>
function dump_script.describe(query, name)
  local settings = {}
  for _, row in ipairs(query(SETTINGS)) do table.insert(settings, ("--%s=%s"):format(row.Variable_name, row.Value)) end
  for _, row in ipairs(query(PLUGINS)) do table.insert(settings, "--plugin-load-add=" .. row.library) end
  local server = query(SERVER, { name })[1]
  return { version = server.version, kibibytes = server.size, settings = table.concat(settings, "\n") }
end

---@param variables table<string, string>
---@return string
local function assignments(variables)
  local lines = {}
  for i, name in ipairs(keys(variables)) do
    lines[i] = ("%s='%s'\n"):format(name, (variables[name]:gsub("'", [['\'']])))
  end
  return table.concat(lines)
end

---@param project everyday.ComposeProject
---@param service string  or the image of the throw-away container, for a server outside of the project
---@param where string  the server, for messages
---@return everyday.ComposeDumpScript
function dump_script.open(project, service, where)
  local ctx, host, rules = project.ctx, project.host, mysql.dump_rules()

  local function command(action, name, path)
    return { "sh", "-c", everyday:read "files/compose_dump.sh", "dump", action, name, path, service,
      unpack(project:command()) }
  end

  local function input(variables, has_history)
    local scripts = { client_script = everyday:read "files/compose_client.sh",
      trial_script = everyday:read "files/compose_trial.sh" }
    return ops.secret.format("%s%s%s", assignments(scripts), assignments(variables or {}), rules.shell(has_history))
  end

  local function send(action, name, path, variables, has_history)
    local done, failure = ops.try(function()
      return host:run(command(action, name, path), { cwd = project.directory, repeatable = true,
        timeout = dump_script.TIMEOUT, stdin = input(variables, has_history) })
    end, { "ssh.exit" })
    if not failure then return not ctx.planning and done.stdout or "" end
    local result = failure.detail
    local meaning = ("\n" .. result.stdout):match(".*\nfailure ([^\n]*)")
    if not meaning then error(failure, 0) end
    local refusal = rules.refusal(result, name)
    local seen = refusal and path .. " " .. refusal or result.stderr:gsub("%s+$", ""):gsub("^.*\n(ERROR %d+ )", "%1")
    ctx:fail(("%s: %s: %s"):format(where, meaning, seen ~= "" and seen or failure.message))
  end

  local function verify(name, path)
    local result = host:read(command("verify", name, path),
      { cwd = project.directory, stdin = input(), accept = "any", timeout = dump_script.TIMEOUT })
    if result.exit_code ~= 0 then ctx:fail("cannot restore the backup: " .. result.stderr:gsub("%s+$", "")) end
  end

  return { send = send, verify = verify }
end

return dump_script
