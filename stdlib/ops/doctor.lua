-- What a library assumes about a site. One list serves its doctor, the checks before a procedure's first change, and
-- its page in the docs.
local native = ...

local ops = native.globals.require("ops")

local module = native.internal("declare").module("ops.doctor", "Assumptions about a site, and the checks of them", {
  doc = [[
A library lists what it assumes about a site, each with a function that only reads. Its doctor prints the result of
every check, and a procedure requires some of them before its first change. An error of a binding, such as a refused
login, is the result "unknown" and does not end the checks.]],
  example = [[
local machine = require "local"
local assumptions = require("ops.doctor").declare("shop", {
  { id = "shell", text = "The machine has a POSIX shell.", source = "the installation guide",
    check = function() return machine.exists("/bin/sh") ~= nil, "/bin/sh" end },
})
assumptions:doctor()]],
})

module.record("Assumption", "One thing that has to be true", {
  { "id", "string", 'short and stable: "sudo", "broker list"', required = true },
  { "text", "string", "one sentence: what has to be true", required = true },
  { "source", "string", "where it comes from, such as a section of a manual" },
  { "setting", "string", "what to change if the site differs" },
  { "subjects", "function", "called as subjects(site): a list of tables with a `name`, each of which gets a row;"
    .. " default: the site as a whole" },
  { "check", "function", "called as check(subject, site); only reads. Returns true, false or nil for unknown, and a"
    .. " text with what it has seen" },
  { "is_prerequisite", "boolean", "true: if it differs, the rest is not checked, because a wrong password could lock"
    .. " an account" },
  { "needs_change", "string", "instead of `check`: why only a change can show it" },
})
module.record("AssumptionRow", "The result of one check", {
  { "id", "string", "of the assumption", required = true },
  { "where", "string", "the name of the subject; empty for the whole site", required = true },
  { "verdict", '"confirmed"|"differs"|"unknown"|"needs a change"', "the result", required = true },
  { "seen", "string", "what the check has seen", required = true },
  { "setting", "string", "what to change, unless it is confirmed" },
})

---@class doctor.Assumptions
---@field library string
---@field list table[]  Assumption
---@field by_id table<string, table>

local handle = module.handle("Assumptions", "The assumptions of a library")

local EXIT_FAILED = 2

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
  local ok, results = native.globals.pcall(function() return { fn() } end)
  if ok then return results end
  return nil, site_error(results) or error(results, 0)
end

---@param one table  Assumption
---@param site any
---@return table[]  AssumptionRow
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

---@param self doctor.Assumptions
---@param site any
---@param ids string[]?
---@return table[]  AssumptionRow
local function check(self, site, ids)
  local rows, is_blocked = {}, nil
  for _, item in ipairs(ids or self.list) do
    local one = not ids and item or self.by_id[item] or error(native.new_error("usage.argument",
      ("no assumption of %s has the id %s"):format(self.library, native.describe(item))), 0)
    for _, row in ipairs(rows_of(one --[[@as table]], site)) do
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

---@param rows table[]  AssumptionRow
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

local SITE = { "site", "any?", "what the checks get, such as the hosts" }
local DECLARED = [[
local assumptions = require("ops.doctor").declare("shop", {
  { id = "shell", text = "It has a shell.", check = function() return require("local").exists("/bin/sh") ~= nil end } })
]]

handle.method { "check",
  params = { SITE, { "ids", "string[]?", "which ones; default: all" } },
  returns = "AssumptionRow[]", returns_doc = "an assumption without subjects on this site has no row",
  doc = "Check assumptions", example = DECLARED .. "print(assumptions:check()[1].verdict)",
  run = check }

handle.method { "require",
  params = { { "ctx", "any", "of the procedure" }, { "site", "any", SITE[3] },
    { "ids", "string[]", "which ones" } },
  raises = { "procedure.require" },
  doc = "Check assumptions as one precondition of a procedure",
  example = DECLARED .. [[
return require("ops.procedure").define { summary = "Check the site", uses = { ["local"] = "observe" },
  run = function(ctx) assumptions:require(ctx, {}, { "shell" }) end }]],
  run = function(self, ctx, site, ids)
    ctx:require("the site is as the library assumes", function()
      if native.is_plan() then native.internal("plan/notes").describe_precondition(ids) end
      local problems = problems_in(check(self, site, ids))
      if #problems == 0 then return true, table.concat(ids, ", ") end
      return false, ("%s; %s.doctor shows all assumptions"):format(table.concat(problems, "; "), self.library)
    end)
  end }

handle.method { "doctor",
  params = { SITE, { "notes", "function?", "called as notes(site): returns lines to print below the rows. An error of"
    .. " a binding becomes such a line" } },
  doc = "Print a row for each assumption and subject, and then the problems in full. Exit with 2 if there are any",
  example = DECLARED .. "assumptions:doctor()",
  run = function(self, site, notes)
    local rows, shown = check(self, site), {}
    for i, row in ipairs(rows) do
      shown[i] = { assumption = row.id, where = row.where, result = row.verdict, seen = row.seen }
    end
    ops.print(shown, { columns = { "assumption", "where", "result", "seen" } })
    if notes then
      local results, message = attempt(function() return notes(site) end)
      for i, line in ipairs(results and results[1] or { "Not checked: " .. message }) do
        native.write_text((i == 1 and "\n" or "") .. line:gsub("%c", " ") .. "\n")
      end
    end
    local problems = problems_in(rows)
    if #problems == 0 then
      return native.write_text("\nAll assumptions that can be checked without a change are confirmed.\n")
    end
    native.write_text("\nNot confirmed:\n")
    -- A host's control characters must not reach the terminal.
    for _, text in ipairs(problems) do native.write_text("- " .. text:gsub("%c", " ") .. "\n") end
    native.globals.os.exit(EXIT_FAILED)
  end }

handle.method { "markdown",
  params = {}, returns = "string", doc = "Make a table of the assumptions for the library's documentation",
  example = DECLARED .. "print(assumptions:markdown())",
  run = function(self)
    local lines = { "| id | assumption | source | if it differs, change |", "| --- | --- | --- | --- |" }
    for _, one in ipairs(self.list) do
      local text = one.text .. (one.needs_change and " Not checked: " .. one.needs_change .. "." or "")
      local cells = { one.id, text, one.source or "", one.setting or "" }
      for i, cell in ipairs(cells) do cells[i] = cell:gsub("|", "\\|") end
      lines[#lines + 1] = "| " .. table.concat(cells, " | ") .. " |"
    end
    return table.concat(lines, "\n")
  end }

module.fn { "declare",
  params = { { "library", "string", "its name; messages point to LIBRARY.doctor" },
    { "list", "Assumption[]", "in the order of the checks" } },
  returns = "Assumptions", doc = "Declare the assumptions of a library",
  example = DECLARED .. "print(#assumptions.list)",
  run = function(library, list)
    local self = { library = library, list = list, by_id = {} }
    for _, one in ipairs(list) do
      local problem = self.by_id[one.id] and "is there twice"
        or (one.check == nil) == (one.needs_change == nil) and "needs either `check` or `needs_change`"
      if problem then
        error(native.new_error("usage.argument", ("the assumption %q of %s %s"):format(one.id, library, problem)), 0)
      end
      self.by_id[one.id] = one
    end
    return handle.new(self, "assumptions of " .. library, self)
  end }

return module.seal()
