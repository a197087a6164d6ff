-- What a library assumes about a site. One list serves its doctor, the checks before a procedure's first change, and
-- its page in the docs.
local ops = require "ops"

local assumptions = {}

---@alias Verdict "confirmed"|"differs"|"unknown"|"needs a change"

---@class Assumption
---@field id string short and stable: "sudo", "broker list"
---@field text string one sentence: what has to be true
---@field source string where it comes from: a section of a manual, the vendor's source, or "a guess"
---@field setting? string what to change if the site differs
---@field subjects? fun(site: any): {name: string}[] what to check, one row each; default: the site as a whole
---@field check? fun(subject: any, site: any): boolean?, string? only reads; holds (nil: unknown), and what was seen
---@field is_prerequisite? boolean if it differs, the rest is not checked: a wrong password could lock the account
---@field needs_change? string instead of `check`: why only a change can show it

---@class AssumptionRow
---@field id string
---@field where string
---@field verdict Verdict
---@field seen string
---@field setting? string

---@class Assumptions
---@field library string
---@field list Assumption[]
---@field by_id table<string, Assumption>
local Assumptions = {}
Assumptions.__index = Assumptions

local EXIT_FAILED = 2

---@param library string
---@param list Assumption[]
---@return Assumptions
function assumptions.declare(library, list)
  local by_id = {}
  for _, one in ipairs(list) do
    assert(not by_id[one.id], "two assumptions have the id " .. one.id)
    assert((one.check == nil) ~= (one.needs_change == nil), one.id .. " needs either check or needs_change")
    by_id[one.id] = one
  end
  return setmetatable({ library = library, list = list, by_id = by_id }, Assumptions)
end

-- By the first part of an error's code. ops.try would need all of these modules to be loaded.
local SITE_ERRORS = { ssh = true, docker = true, mysql = true, zk = true, k8s = true, http = true, keepalived = true,
  service = true, ["local"] = true, data = true }

---@param failure any
---@return string? message nil: it is no error of a binding
local function site_error(failure)
  local code = type(failure) == "table" and failure.code
  for _, item in ipairs(code == "group.failed" and failure.detail.items or {}) do
    if item.error then return site_error { code = item.code, message = item.error } end
  end
  return code and SITE_ERRORS[code:match("^[^.]*")] and failure.message or nil
end

--- An error of a binding, such as a refused login, is a result here. Mistakes in scripts and interruptions are not.
---@param fn function
---@return any[]? results
---@return string? message
local function attempt(fn)
  local ok, results = pcall(function() return { fn() } end)
  if ok then return results end
  return nil, site_error(results) or error(results, 0)
end

---@param one Assumption
---@param site any
---@return AssumptionRow[]
local function rows_of(one, site)
  local function row(where, verdict, seen)
    return { id = one.id, where = where, verdict = verdict, seen = seen or "",
      setting = verdict ~= "confirmed" and one.setting or nil }
  end
  local function checked(subject, where)
    local results, message = attempt(function() return one.check(subject, site) end)
    if not results then return row(where, "unknown", message) end
    local holds = results[1]
    return row(where, holds == true and "confirmed" or holds == false and "differs" or "unknown", results[2])
  end
  if one.needs_change then return { row("", "needs a change", one.needs_change) } end
  if not one.subjects then return { checked(site, "") } end
  local listed, message = attempt(function() return one.subjects(site) end)
  if not listed then return { row("", "unknown", message) } end
  local rows = {}
  for i, result in ipairs(ops.each(listed[1], {}, function(subject) return checked(subject, subject.name) end)) do
    rows[i] = result.value
  end
  return rows
end

--- Checks the assumptions with these ids; default: all. One without subjects on this site has no row.
---@param site any what the library's checks take
---@param ids? string[]
---@return AssumptionRow[]
function Assumptions:check(site, ids)
  local rows, is_blocked = {}, nil
  for _, item in ipairs(ids or self.list) do
    local one = ids and assert(self.by_id[item], "no assumption has the id " .. tostring(item)) or item
    for _, row in ipairs(rows_of(one --[[@as Assumption]], site)) do
      rows[#rows + 1] = row
      is_blocked = is_blocked or one.is_prerequisite and row.verdict == "differs"
    end
    if is_blocked then
      rows[#rows + 1] = { id = "the rest", where = "", verdict = "unknown", seen = "not checked without " .. one.id }
      break
    end
  end
  return rows
end

---@param rows AssumptionRow[]
---@return string[] one text for each row that differs or is unknown
local function problems_in(rows)
  local texts = {}
  for _, row in ipairs(rows) do
    if row.verdict == "differs" or row.verdict == "unknown" then
      texts[#texts + 1] = ("%s%s %s: %s%s"):format(row.id, row.where ~= "" and " on " .. row.where or "",
        row.verdict == "differs" and "differs" or "is unknown", row.seen,
        row.setting and " (change " .. row.setting .. ")" or "")
    end
  end
  return texts
end

--- A precondition for the start of a procedure. A run from before this check meets it when it is resumed, so name only
--- assumptions that also hold in the middle of the procedure.
---@param ctx any
---@param site any
---@param ids string[]
function Assumptions:require(ctx, site, ids)
  ctx:require("the site is as the library assumes", function()
    local problems = problems_in(self:check(site, ids))
    if #problems == 0 then return true, table.concat(ids, ", ") end
    return false, ("%s; %s.doctor shows all assumptions"):format(table.concat(problems, "; "), self.library)
  end)
end

--- The body of a library's doctor: prints a row for each assumption and subject, and then the problems in full. Exits
--- with 2 if there are any.
---@param site any
function Assumptions:doctor(site)
  local rows, shown = self:check(site), {}
  for i, row in ipairs(rows) do
    shown[i] = { assumption = row.id, where = row.where, result = row.verdict, seen = row.seen }
  end
  ops.print(shown, { columns = { "assumption", "where", "result", "seen" } })
  local problems = problems_in(rows)
  if #problems == 0 then
    print "\nAll assumptions that can be checked without a change are confirmed."
    return
  end
  print "\nNot confirmed:"
  -- A host's control characters must not reach the terminal.
  for _, text in ipairs(problems) do print("- " .. text:gsub("%c", " ")) end
  os.exit(EXIT_FAILED)
end

--- The table for the library's page.
---@return string
function Assumptions:markdown()
  local lines = { "| id | assumption | source | if it differs, change |", "| --- | --- | --- | --- |" }
  for _, one in ipairs(self.list) do
    local text = one.text .. (one.needs_change and " Not checked: " .. one.needs_change .. "." or "")
    local cells = { one.id, text, one.source, one.setting or "" }
    for i, cell in ipairs(cells) do cells[i] = cell:gsub("|", "\\|") end
    lines[#lines + 1] = "| " .. table.concat(cells, " | ") .. " |"
  end
  return table.concat(lines, "\n")
end

return assumptions
