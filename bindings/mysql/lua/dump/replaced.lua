-- The databases that mysql.restore drops with `replace`: for its plan, its result and its errors.
local native = ...

local client = native.internal("mysql/dump/client")
local route = native.internal("mysql/route")

local replaced = {}

local LIST = [[
set -eu
export LC_ALL=C
replace=yes format=$(format_of "$2")
read_dump "$2"
fact drop | sed 's/^[0-9]* /replaced /'
]]

--- The names that the script has printed.
---@param result table
---@return string[]
function replaced.names(result)
  local names = {}
  for name in ("\n" .. result.stdout):gmatch("\nreplaced ([^\n]*)") do names[#names + 1] = name end
  return names
end

--- Empty if the dump cannot be read now: an earlier step may create it, and a large one takes too long.
---@param db table
---@param path string
---@param options table
---@return string[]
local function names_in_plan(db, path, options)
  local via = not options.local_file and route.via(db)
  local script = "{\n" .. native.internal("mysql/dump/reader") .. LIST .. "}\n"
  native.push_scope { watched = true, filled = { "preview" } }
  local call = native.internal("place").call
  local read = via and call or function(...) return client.on_this_machine(call, ...) end
  local ok, result = native.pcall(read, via or native.globals.require("local"), "read",
    { "sh", "-s", "list the databases of the dump", path },
    { stdin = native.hidden_text(script, "the script"), timeout = 60, as_user = via and route.user(db) or nil })
  native.pop_scope()
  if not ok and (native.is_stop(result) or not native.is_error(result)) then error(result, 0) end
  return ok and not native.is_unknown(result) and replaced.names(result) or {}
end

--- For a plan, below the line of the restore.
---@param db table
---@param path string
---@param options table
---@return string
function replaced.plan_note(db, path, options)
  local names = options.database and { options.database } or names_in_plan(db, path, options)
  if not names[1] then return "drops every database that the dump creates; their names cannot be read now\n" end
  return ("drops the database%s %s\n"):format(names[2] and "s" or "", table.concat(names, ", "))
end

--- The end of the message of a restore that has failed after its checks.
---@param result table
---@param line integer? of the failed statement; nil: unknown
---@return string
function replaced.after_failure(result, line)
  if client.said(result, "checking") ~= "no" then return "" end
  local current
  for at, name in ("\n" .. result.stdout):gmatch("\ndrop (%d+) ([^\n]*)") do
    if line and tonumber(at) == line then
      return (". The database %q was not replaced; check that it exists"):format(name)
    end
    if line and tonumber(at) < line then current = name end
  end
  if line and not current then return ". No database was dropped" end
  return (". %s incomplete until the restore is repeated"):format(
    current and ("The database %q was dropped, and is"):format(current) or "A database may have been dropped, and be")
end

return replaced
