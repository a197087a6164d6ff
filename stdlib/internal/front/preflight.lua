-- Prints the checks of `opshost preflight`, with that of the journal's disk first.
local native = ...

local text = native.internal("front/text")

local MIB, GIB = 2 ^ 20, 2 ^ 30
local JOURNAL_SPACE = 64 * MIB
--- Network file systems report exabytes, which a Lua number cannot hold exactly.
local LARGEST_SIZE = 2 ^ 52

---@alias front.Check { what: string, fine: boolean, seen: string? }

---@param disk { folder: string, free: integer }|string a string: the error
---@return front.Check
local function journal_check(disk)
  if type(disk) == "string" then return { what = "journal space", fine = false, seen = disk } end
  local rounded = math.min(disk.free - disk.free % (disk.free < 10 * GIB and MIB or GIB), LARGEST_SIZE)
  return { what = "journal space", fine = disk.free >= JOURNAL_SPACE,
    seen = native.size_text(rounded) .. " free in " .. disk.folder }
end

---@param disk { folder: string, free: integer }|string
---@param checks front.Check[]
---@param as_json boolean
---@return boolean all_fine
return function(disk, checks, as_json)
  checks = text.append({ journal_check(disk) }, checks)
  local lines = text.map(checks, function(check)
    check.seen = check.seen or ""
    return as_json and text.json_object(check, { "what", "fine", "seen" })
      or ("%-8s%s: %s\n"):format(check.fine and "ok" or "not ok", check.what, check.seen)
  end)
  native.write(as_json and "[" .. table.concat(lines, ",") .. "]\n" or table.concat(lines))
  return not text.find(checks, false, "fine")
end
