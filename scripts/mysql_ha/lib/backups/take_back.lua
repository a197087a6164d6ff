-- The steps of --take-back after the recovery of the state before the transactions. The private server applies them,
-- and finds the changed rows. These travel to a new schema on the primary, which compares them with the live rows.
local accident, copy_back = require "mysql_ha.lib.backups.accident", require "mysql_ha.lib.backups.copy_back"
local kept, restore = require "mysql_ha.lib.backups.kept", require "mysql_ha.lib.backups.restore"
local row_programs = require "mysql_ha.lib.backups.row_programs"
local scanner, transfer = require "mysql_ha.lib.backups.scanner", require "mysql_ha.lib.backups.transfer"
local printable, times = require("mysql_ha.lib.report").printable, require("mysql_ha.library").settings.times
local labelled, list = row_programs.labelled, require "ops.list"

local take_back = {}

--- The schema of the private server that is copied to the primary.
take_back.SELECTION = { database = "opshost_changes", tables = {}, stem = "take_back" }

local PRINTED_TABLES = 40

---@class mysql_ha.TakenBack
---@field restored integer  the rows that the script restores
---@field inserted integer  of those
---@field updated integer
---@field deleted integer
---@field as_before integer
---@field left integer
---@field script string  its path on the primary
---@field review string?  the path of the statements for tables without transactions

---@param names string[]
---@return string
local function some_of(names)
  local more = #names - PRINTED_TABLES
  return printable(table.concat(names, ", ", 1, math.min(#names, PRINTED_TABLES))
    .. (more > 0 and (" and %d more"):format(more) or ""))
end

---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
local function copy_transactions(ctx, job)
  local wanted = assert(job.accident)
  local pieces = accident.pieces(job.repository:catalog(), job, wanted)
  if restore.count(pieces) ~= wanted.count then
    ctx:fail(("%s no longer has the planned logs. Roll this run back, and begin a new one"):format(job.repository.name))
  end
  transfer.run(ctx, job.target, job.repository, { name = "mysql-recover", to_server = true,
    on_server = { restore.disk_guard(job) .. 'receive of="$1/accident" conv=fsync', job.spare.work },
    in_repository = { 'input | perl -e "$1" cut "$2" | send', scanner.program(), ("%d"):format(wanted.count) },
    input = scanner.input(pieces) })
end

--- Reports what the transactions have changed beside rows that can be compared.
---@param ctx ops.procedure.Context
---@param captured { statements: string?, redefined: string[], created: string[]?, uncompared: string[] }
local function report_others(ctx, captured)
  if captured.redefined[1] then
    ctx:found(("the transactions have dropped or altered %s, whose rows are not taken back. Recover such a table with "
      .. "--before and --copy-back"):format(some_of(captured.redefined)))
  end
  if captured.created and captured.created[1] then
    ctx:found(("the rows of %s are not taken back, because such a table was created between the first transaction and "
      .. "the last"):format(some_of(captured.created)))
  end
  if captured.statements then
    ctx:found(("statements that change definitions or accounts are not taken back; the transactions have %s"):format(
      captured.statements))
  end
  if captured.uncompared[1] then
    ctx:found(("the transactions may have changed %s, whose rows are in no backup, and are not taken back"):format(
      some_of(captured.uncompared)))
  end
end

--- Leaves the changed rows in WORK/export.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
---@param group mysql_ha.Group
---@return number?  their size; nil: there is nothing to take back
local function capture(ctx, job, group)
  local wanted, work, client = assert(job.accident), job.spare.work, table.concat(kept.client(job), "\n")
  ctx:step("copy the accident", {
    title = ("copy the %d transactions to take back there"):format(accident.size(wanted)), repeatable = true,
    timeout = times.copy, run = function() copy_transactions(ctx, job) end, undo = function() end,
  })
  local captured = ctx:step("find the changed rows", {
    title = "apply them in the private server, and compare the tables before and after", repeatable = true,
    timeout = times.copy, assume = { rows = 1, redefined = {}, uncompared = {} },
    run = function()
      -- The host may have restarted before a resume.
      kept.serve(job)
      local chosen = list.map(wanted.chosen or {}, function(run)
        return ("%s %d %d\n"):format(run.origin, run.first, run.last)
      end)
      local program = row_programs.text "capture" .. "__DATA__\n" .. table.concat(chosen)
      local output, refusal = copy_back.run(ctx, job.target,
        { client, work, wanted.result, take_back.SELECTION.database },
        { prelude = restore.disk_guard(job), program = program, what = "comparison" })
      return { refusal = refusal, rows = tonumber(labelled(output, "rows")[1]),
        statements = labelled(output, "statements")[1], redefined = labelled(output, "redefined"),
        created = labelled(output, "created"), uncompared = labelled(output, "uncompared") }
    end,
    undo = function() end,
  }).value
  report_others(ctx, captured)
  if captured.refusal then
    ctx:found(printable(("no transaction is taken back: %s. --before with --copy-back recovers whole tables"):format(
      captured.refusal)))
    return nil
  elseif captured.rows == 0 then
    ctx:found "the transactions have changed no row that can be taken back. Check the GTIDs with mysql_ha.backups"
    return nil
  end
  local exported = copy_back.export(ctx, job, group, "export the changed rows")
  if exported.refusal then ctx:fail("the changed rows were not exported: " .. exported.refusal) end
  return exported.size
end

---@param output string  of files/rows/scripts.pl
---@return table  the sums, and lines for the operator
local function summary(output)
  local sums = { inserted = 0, updated = 0, deleted = 0, as_before = 0, left = 0, lines = {},
    reviewed = labelled(output, "review"), written = labelled(output, "written") }
  local tables = labelled(output, "table")
  for i, line in ipairs(tables) do
    local fields = { line:match("^(%d+) (%d+) (%d+) (%d+) (%d+) (%b()) (.*)") }
    for place, sum in ipairs { "inserted", "updated", "deleted", "as_before", "left" } do
      sums[sum] = sums[sum] + tonumber(fields[place])
    end
    local inserted, updated, deleted, as_before, left, reasons, name = unpack(fields)
    if i <= PRINTED_TABLES then
      sums.lines[i] = printable(("    %s  %s to insert, %s to update, %s to delete, %s as before, %s left%s"):format(
        name, inserted, updated, deleted, as_before, left, left == "0" and "" or " " .. reasons))
    end
  end
  sums.restored = sums.inserted + sums.updated + sums.deleted
  if #tables > PRINTED_TABLES then table.insert(sums.lines, ("    and %d more"):format(#tables - PRINTED_TABLES)) end
  return sums
end

--- A test ends before the primary is changed.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
---@param group mysql_ha.Group
---@return table?  for take_back.report; nil: there is no script
function take_back.steps(ctx, job, group)
  local copy, size = assert(job.copy), capture(ctx, job, group)
  if not size or job.is_test then return nil end
  copy_back.load(ctx, job, group, size)
  local sums = ctx:step("write the script", {
    title = ("compare them with the live rows, and write %s/take-back.sql. No live table is changed"):format(
      copy.folder),
    repeatable = true, timeout = times.copy, assume = {},
    run = function()
      return summary((copy_back.run(ctx, group:get(copy.primary),
        { table.concat(copy.client, "\n"), copy.folder, copy.schema },
        { program = row_programs.text "scripts", what = "comparison" })))
    end,
    undo = function() end,
  }).value
  return not ctx.planning and sums or nil
end

--- Prints what the script does, and how to run it.
---@param ctx ops.procedure.Context
---@param copy mysql_ha.CopyBack
---@param sums table  from take_back.steps
---@return mysql_ha.TakenBack
function take_back.report(ctx, copy, sums)
  local script, review = copy.folder .. "/take-back.sql", sums.reviewed[1] and copy.folder .. "/review.sql"
  local client = ("  on %s: %s --binary-mode"):format(copy.primary, table.concat(copy.client, " "))
  ctx:log(("Changed rows: %d. The script restores %d, %d are as before, and it leaves %d:"):format(
    sums.restored + sums.as_before + sums.left, sums.restored, sums.as_before, sums.left))
  for _, line in ipairs(sums.lines) do ctx:log(line) end
  if sums.written and sums.written[1] then
    ctx:log(("Triggers write %s. The script undoes that, and compares these tables too."):format(some_of(sums.written)))
  end
  ctx:log "No live table is changed yet. Review the script, and run it as root:"
  ctx:log(("%s <%s"):format(client, script))
  if review then
    ctx:log(("Statements for %s, which have no transactions, are in %s, for review."):format(some_of(sums.reviewed),
      review))
  end
  ctx:log(("When you are done, drop the schema %s, and delete %s."):format(copy.schema, copy.folder))
  if sums.left > 0 then
    ctx:found(("the script leaves %d of the changed rows, in whole or in part. Run it, and then correct these by "
      .. "hand: %s.left_rows on %s has each with its reason, its contested columns, and its values before the "
      .. "accident, after it, and now"):format(sums.left, copy.schema, copy.primary))
  end
  return { restored = sums.restored, inserted = sums.inserted, updated = sums.updated, deleted = sums.deleted,
    as_before = sums.as_before, left = sums.left, script = script, review = review }
end

return take_back
