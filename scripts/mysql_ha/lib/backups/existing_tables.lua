-- What the statements of --copy-back do, and do not do, to the tables that still exist.
local row_programs, text = require "mysql_ha.lib.backups.row_programs", require "ops.text"
local printable, times = require("mysql_ha.lib.report").printable, require("mysql_ha.library").settings.times
local labelled, server_text = row_programs.labelled, require "shared.lib.server.text"

---@param output string  of files/rows/existing.pl
---@return string[]
local function described(output)
  local lines = {}
  ---@param label string
  ---@param sentence string  with %s for the names
  local function add(label, sentence)
    local names = labelled(output, label)
    if names[1] then lines[#lines + 1] = sentence:format(table.concat(names, ", ")) end
  end
  for _, line in ipairs(labelled(output, "counted")) do
    local missing, different, name = line:match("^(%d+) (%d+) (.*)")
    lines[#lines + 1] = ("%s still exists. Of the copy's rows, the statements add %s missing there, and do NOT restore "
      .. "%s with other values there."):format(name, missing, different)
  end
  add("keyless", "The statements restore no row of these tables, which still exist and have no primary key: %s.")
  add("unknown", "These tables still exist, but cannot be compared with their copies by their keys: %s.")
  if not lines[1] then return lines end
  add("trigger", "These triggers will fire for each added row, and may change it or other tables: %s.")
  add("nulled", "Foreign keys may have set these columns to NULL, which the statements do not undo: %s.")
  lines[#lines + 1] = "To undo a wrong UPDATE, DELETE or TRUNCATE with its cascades, use --take-back GTID instead of "
    .. "--before and --copy-back. Keep the copy until you have all rows that you need."
  return lines
end

--- Logs it. It only reads, and a failure does not end the run.
---@param ctx ops.procedure.Context
---@param primary mysql_ha.Server
---@param copy mysql_ha.CopyBack
return function(ctx, primary, copy)
  local result = primary:host():read({ "env", "LC_ALL=C", "perl", "-e", row_programs.text "existing", "--",
    table.concat(copy.client, "\n"), copy.schema, copy.database }, { accept = "any", timeout = times.copy })
  for _, line in ipairs(described(result.stdout)) do ctx:log(printable(line)) end
  if result.exit_code == 0 then return end
  ctx:log(printable(("The tables that still exist were not compared with their copies: %s. The statements add only "
    .. "their missing rows"):format(server_text.message(text.trim(result.stderr)):sub(-500))))
end
