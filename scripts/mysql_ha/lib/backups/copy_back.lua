-- The steps that copy recovered tables into a new schema on the primary. files/copy_back.pl does the work on the hosts.
local list, machine, text = require "ops.list", require "local", require "ops.text"
local data, kept = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.backups.kept"
local library, tools = require "mysql_ha.library", require "shared.tools"
local printable, times = require("mysql_ha.lib.report").printable, library.settings.times
local restore = require "mysql_ha.lib.backups.restore"
local labelled = require("mysql_ha.lib.backups.row_programs").labelled
local report_existing_tables = require "mysql_ha.lib.backups.existing_tables"
local server_text = require "shared.lib.server.text"

local copy_back = {}

local EXIT_REFUSED, PRINTED_LINES = 3, 60
-- A member stores the rows in the tables, in its binary log, and in its relay log or the file of the load.
local COPIES = 3.3
local SYSTEM = { "mysql", "sys", "information_schema", "performance_schema" }

---@class mysql_ha.Selection
---@field database string
---@field tables string[]  none: all
---@field stem string?  the new schema's name without its number, if not that of the database

---@class mysql_ha.CopyBack : mysql_ha.Selection
---@field primary string
---@field client string[]  logs in there as the host's root does
---@field schema string
---@field folder string  on the primary

---@param names string[]  each is DATABASE or DATABASE.TABLE
---@return mysql_ha.Selection?
---@return string?  the problem
function copy_back.parse(names)
  local selection, is_whole = { tables = {} }, false
  for _, name in ipairs(names) do
    local database, rest = name:gsub("`", ""):match("^([^.]+)(.*)$")
    if not database or rest == "." or database ~= (selection.database or database) then
      return nil, ("--copy-back takes one DATABASE, or tables of one database as DATABASE.TABLE; got %q"):format(name)
    end
    if list.contains(SYSTEM, database) then return nil, "--copy-back does not copy the system schema " .. database end
    selection.database, is_whole = database, is_whole or rest == ""
    table.insert(selection.tables, rest:sub(2))
  end
  if not selection.database then return nil, "--copy-back needs a DATABASE or DATABASE.TABLE" end
  if is_whole then selection.tables = {} end
  return selection, nil
end

--- The client that logs in to a server as its host's root does.
---@param server mysql_ha.Server
---@return string[]
function copy_back.client(server)
  return { server:is_mariadb() and "mariadb" or "mysql", "--socket=" .. server:value "@@socket", "--host=localhost",
    "--protocol=socket", server:is_mariadb() and "--skip-ssl" or nil }
end

--- Refuses a primary that cannot take the copy, and chooses the new schema. It only reads.
---@param ctx mysql_ha.Refuser
---@param group mysql_ha.Group
---@param target mysql_ha.Server
---@param selection mysql_ha.Selection
---@return mysql_ha.CopyBack
function copy_back.inspect(ctx, group, target, selection)
  local name = group.names[1] and group:survey().primary
  local option = selection.stem and "--take-back" or "--copy-back"
  if not name then ctx:refuse(("%s needs one writable server; see `%s`"):format(option, group:command "status")) end
  local primary = group:get(name)
  if not primary.has_files then ctx:refuse(option .. " is not possible: " .. primary:why_no_files()) end
  local client = copy_back.client(primary)
  local decoder = selection.stem and (primary:is_mariadb() and " mariadb-binlog" or " mysqlbinlog")
  for _, server in ipairs { target, primary } do
    local programs = "bash gzip perl tar " .. client[1] .. (server == target and decoder or "")
    local missing = tools.missing(server:host(), programs)
    if missing then ctx:refuse(("programs on %s are %s"):format(server.name, missing)) end
  end
  local listed = primary:host():read({ "sh", "-c", '"$@" -NB -e "SHOW DATABASES"', "sh", unpack(client) },
    { accept = "any" })
  if listed.exit_code ~= 0 then
    ctx:refuse(("root on %s cannot log in to its server: %s. Give it a login in /root/.my.cnf"):format(name,
      text.trim(listed.stderr)))
  end
  local number = 0
  local stem = selection.stem or selection.database:gsub("[^%w_]", "_"):sub(1, 48):lower() .. "_recovered"
  local schema, folder
  repeat
    number = number + 1
    schema = ("%s_%d"):format(stem, number)
    folder = "/var/lib/opshost-" .. schema
  until not listed.stdout:find(schema .. "\n", 1, true) and not primary:host():exists(folder)
  return { database = selection.database, tables = selection.tables, primary = name, client = client, schema = schema,
    folder = folder }
end

--- Runs a Perl program, by default copy_back.pl, and fails the step unless it succeeds or refuses.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param arguments string[]
---@param options { prelude: string?, program: string?, what: string? }  `prelude` has bash commands
---@return string  its output; empty in a plan
---@return string?  its refusal
function copy_back.run(ctx, server, arguments, options)
  local program, what = options.program or library:read "files/copy_back.pl", options.what or arguments[1]
  local result = server:host():run({ "bash", "-c", (options.prelude or "") .. 'LC_ALL=C perl - "$@"', "copy-back",
    unpack(arguments) }, { stdin = program, repeatable = true, tracked = false, accept = "any", timeout = times.copy })
  if ctx.planning then return "", nil end
  local said = server_text.message(text.trim(result.stderr_tail or result.stderr)):sub(-1000)
  if result.exit_code == EXIT_REFUSED then return "", said end
  if result.exit_code ~= 0 then ctx:fail(("the %s on %s has failed: %s"):format(what, server.name, said)) end
  return result.stdout, nil
end

--- Fails unless each member has room for the copy.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param copy mysql_ha.CopyBack
---@param size number  bytes
local function require_space(ctx, group, copy, size)
  for _, server in ipairs(group.servers) do
    local layout = server.has_files and server:answers() and data.layout(server)
    if not layout then ctx:log(("The space of %s is not checked: it is down, or has no ssh"):format(server.name)) end
    local paths = layout and { layout.directory, unpack(layout.logs) } or {}
    if server.name == copy.primary then paths[#paths + 1] = copy.folder end
    for _, path in ipairs(paths) do
      local free, mount = data.disk(server, path)
      local needed = size * COPIES + kept.RESERVE
      if free < needed then
        ctx:fail(("the copy needs %s in %s on %s, where %s are free. Free space there, then resume"):format(
          data.text(needed), mount, server.name, data.text(free)))
      end
    end
  end
end

---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
---@param primary mysql_ha.Server
---@param mode string
---@return string
local function on_primary(ctx, job, primary, mode)
  local copy = assert(job.copy)
  return (copy_back.run(ctx, primary, { mode, table.concat(copy.client, "\n"), copy.folder, copy.schema,
    job.target.name .. ":" .. job.spare.work }, {}))
end

--- The step that loads the exported tables into the new schema.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
---@param group mysql_ha.Group
---@param size number
function copy_back.load(ctx, job, group, size)
  local copy = assert(job.copy)
  local primary = group:get(copy.primary)
  ctx:step("load the tables", {
    title = ("check the members' space, and load them into the new schema %s on %s"):format(copy.schema, primary.name),
    repeatable = true, timeout = times.copy, impact = "the replicas apply these rows too, and may lag",
    run = function()
      require_space(ctx, group, copy, size)
      on_primary(ctx, job, primary, "claim")
      local exported, staged = job.spare.work .. "/export/copy.tar", copy.folder .. "/copy.tar"
      if job.target.name == primary.name then
        primary:host():run({ "ln", "-sf", exported, staged })
      else
        local file = machine.temp { parent = "/var/tmp" } .. "/copy.tar"
        local options = { mode = "0600", timeout = times.copy }
        job.target:host():get(exported, file, options)
        primary:host():put(file, staged, options)
      end
      on_primary(ctx, job, primary, "load")
    end,
    undo = function()
      if on_primary(ctx, job, primary, "drop") == "" then return end
      ctx:log(("%s is no longer the primary. Drop the schema %s on the present one"):format(primary.name, copy.schema))
    end,
    undo_title = "drop the schema " .. copy.schema,
  })
end

--- Compares the loaded tables, and prints what puts them in place.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
---@param group mysql_ha.Group
local function compare(ctx, job, group)
  local copy = assert(job.copy)
  local primary, file = group:get(copy.primary), copy.folder .. "/put-in-place.sql"
  local compared = ctx:step("compare the tables", {
    title = "compare each value with the recovered data, and write " .. file,
    repeatable = true, timeout = times.copy, assume = {},
    run = function()
      local output = on_primary(ctx, job, primary, "compare")
      return { equal = #labelled(output, "equal"), different = labelled(output, "differs") }
    end,
    undo = function() end,
  }).value
  if ctx.planning then return end
  if compared.different[1] then
    ctx:found(("in %s, these tables differ from the recovered data: %s. SQL cannot carry some values, such as a date "
      .. "inside MySQL's JSON; the private server has the exact ones"):format(copy.schema,
      table.concat(compared.different, ", ")))
  end
  ctx:log(("Exact copies in %s on %s: %d of %d tables. These statements put them in place:"):format(copy.schema,
    primary.name, compared.equal, compared.equal + #compared.different))
  local shown = primary:host():read({ "sed", ("%d{s/.*/.../;q}"):format(PRINTED_LINES), file }).stdout
  for line in shown:gmatch("[^\n]+") do ctx:log("    " .. printable(line)) end
  report_existing_tables(ctx, primary, copy)
  ctx:log(("Review that file, and run it as root. Afterwards drop %s, and delete %s:"):format(copy.schema, copy.folder))
  ctx:log(("  on %s: %s --binary-mode --comments <%s"):format(primary.name, table.concat(copy.client, " "), file))
end

--- The step that exports the tables from the private server.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
---@param group mysql_ha.Group
---@param title string
---@return { refusal: string?, size: number, children: string[], versioned: string[] }
function copy_back.export(ctx, job, group, title)
  local copy = assert(job.copy)
  return ctx:step("export the tables", {
    title = title,
    repeatable = true, timeout = times.copy, assume = { size = 0, children = {}, versioned = {} },
    run = function()
      -- The host may have restarted before a resume.
      kept.serve(job)
      local output, refusal = copy_back.run(ctx, job.target, { "export", table.concat(kept.client(job), "\n"),
        job.spare.work .. "/export", copy.schema, copy.database, unpack(copy.tables) },
        { prelude = restore.disk_guard(job) })
      local size = tonumber(labelled(output, "size")[1]) or 0
      if job.is_test then require_space(ctx, group, copy, size) end
      return { refusal = refusal, size = size, children = labelled(output, "child"),
        versioned = labelled(output, "versioned") }
    end,
    undo = function() end,
  }).value
end

--- A test ends before the primary is changed.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
---@param group mysql_ha.Group
---@return boolean  false: nothing is copied
function copy_back.steps(ctx, job, group)
  local copy = assert(job.copy)
  local exported = copy_back.export(ctx, job, group, ("export %s of %s"):format(
    copy.tables[1] and table.concat(copy.tables, ", ") or "all tables", copy.database))
  if exported.refusal then
    ctx:found("nothing is copied back: " .. exported.refusal)
    return false
  end
  if not job.is_test then
    copy_back.load(ctx, job, group, exported.size)
    compare(ctx, job, group)
  end
  if exported.versioned[1] then
    ctx:found(("the copy has the current rows of %s, but no history"):format(table.concat(exported.versioned, ", ")))
  end
  if exported.children[1] then
    ctx:log(printable(("Foreign keys cascade to %s, so a DELETE or UPDATE may have changed rows there too. These are "
      .. "not copied; name them in --copy-back if you need them"):format(table.concat(exported.children, ", "))))
  end
  return true
end

return copy_back
