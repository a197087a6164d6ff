-- Decides which errors of a plan no earlier change can cure. Such a plan fails and is not saved (verdict.lua). In doubt
-- an error is not certain: the plan lists that part as "not planned", and continues.
local native = ...

local text = native.internal("front/text")

local certain = {
  --- The messages of certain errors after which the plan has continued.
  ---@type string[]
  passed = {},
  --- True once a download has a destination whose content only the run will have.
  has_unknown_downloads = false,
}

local MISTAKES = { ["secret.placeholder"] = true, ["secret.exposed"] = true }
for name in ("definition outside name path_used step_in_step step_in_look not_boolean not_data secret no_value"
  .. " value_too_long"):gmatch("%S+") do
  MISTAKES["procedure." .. name] = true
end
--- These are decisions of the operator.
local REFUSALS = { ["gate.observe_only"] = true, ["gate.not_confirmed"] = true, ["gate.not_planned"] = true }
--- Programs that write files without naming them.
local GENERATORS = { "git", "hg", "svn", "make", "unzip", "patch" }

--- The messages of the errors that are certain for another reason than their code.
---@type table<string, true?>
local marked = {}
--- By the path of a missing file: the first planned change that may write it. Each host may ask for the same file.
---@type table<string, integer?>
local written = {}

--- True for a mistake in the script, which does not depend on the state of the systems.
---@param code string
---@return boolean
function certain.is_mistake(code)
  local family, name = code:match("^([^.]+)%.(.+)$")
  return MISTAKES[code] or family == "usage" or family == "gate" or family == "ops"
    or family == "script" and name ~= "error"
end

---@param failure any
function certain.mark(failure) marked[native.to_error(failure).message] = true end

--- True if the run may have another text in this file of this machine. Any command could write any file, but only one
--- that names the file or its folder, or that generates files, is likely to.
---@param file string
---@return boolean
local function may_be_rewritten(file)
  local path = native.absolute_path(file)
  for _, change in ipairs(native.changes_of_local_file(file)) do
    if not change.command or change.command:find('%f[%w]tar[ ",]+%-*%a-x') then return true end
    for word in change.command:gsub("\\.", " "):gmatch("[^%s\"',;|&<>()%[%]{}=]+") do
      local name, place = word:match("[^/]*$"), native.absolute_path(word):gsub("/+%.?$", "")
      if name == path:match("[^/]*$") or text.find(GENERATORS, name) or text.starts(path, place .. "/") then
        return true
      end
    end
  end
  return false
end

--- True if the script has a value that may be another one in the run, so that it may pass other arguments there.
---@param path string?  the current step, whose own reads count too
---@return boolean
local function has_stale_values(path)
  if native.internal("plan/notes").has_stale_value then return true end
  for _, entry in ipairs(native.plan_table().entries) do
    local is_used = entry.kind == "read" and (entry.path == nil or entry.path == path)
    if is_used and (not entry.local_file or may_be_rewritten(entry.local_file)) then return true end
  end
  return false
end

--- Notes a file that opshost itself writes in the run, without a planned change.
---@param file string
function certain.expect_file(file) written[file] = 0 end

--- True if the run may have this file of this machine, although it is missing now.
---@param file string
---@param before integer?  only the changes before this one count
---@return boolean
function certain.may_be_created(file, before)
  written[file] = written[file] or (native.changes_of_local_file(file)[1] or {}).number
  if written[file] and written[file] < (before or math.huge) then return true end
  for _, entry in ipairs(native.plan_table().entries) do
    if before and entry.number == before then break end
    -- A person, or a part that is not planned, may do anything.
    if entry.kind == "manual" or entry.kind == "unknown" then return true end
  end
  return certain.has_unknown_downloads or has_stale_values(native.step_path())
end

--- Calls a read of a file of this machine. After a planned change a plan gives an unknown for a missing file. Here the
--- read fails as in the run, unless something may create the file.
---@param is_source boolean  false: the script reads it, and that error keeps its exit code if no command precedes it
---@param read fun(path: string, ...): any
---@param path string
---@param ... any
---@return any
function certain.read_local(is_source, read, path, ...)
  if not native.is_plan() or native.is_unknown(path) or type(path) ~= "string" then return read(path, ...) end
  if written[path] then return read(path, ...) end
  native.push_scope { caught = { "local.not_found" } }
  local ok, result = native.pcall(read, path, ...)
  native.pop_scope()
  if ok then return result end
  if native.is_error(result) and result.code == "local.not_found" then
    if native.planned_changes() > 0 and certain.may_be_created(path) then return read(path, ...) end
    if is_source or text.find(native.plan_table().entries, true, "is_opaque") then certain.mark(result) end
  end
  error(result, 0)
end

--- After a planned `put`: raises the error of the run if the file is missing, and nothing may create it.
---@param file string
function certain.check_upload(file)
  local number = native.change_without_file()
  if not number or certain.may_be_created(file, number) then return end
  local failure = native.new_error("ssh.local_file",
    ("cannot copy %s: it is missing on this machine"):format(native.describe(file)))
  certain.mark(failure)
  error(failure, 0)
end

--- Marks the refusal of a source file, unless the run may find another file there.
---@param failure table
---@param file string
function certain.of_source(failure, file)
  if not certain.may_be_created(file) then certain.mark(failure) end
end

--- Marks the error of a template, unless the run may have another template or other variables.
---@param failure table
---@param file string?  the source of a ready step; nil: the script has passed the text
---@param has_variables boolean?  the script has passed some
function certain.of_template(failure, file, has_variables)
  if file and (may_be_rewritten(file) or certain.has_unknown_downloads) then return end
  -- The reads of a `done` or a guard are not listed one by one.
  if not file and native.is_read_only() then return end
  local depends_on_script = not file or has_variables and failure.code ~= "template.syntax"
  if not (depends_on_script and has_stale_values(not file and native.step_path() or nil)) then certain.mark(failure) end
end

--- A mistake within a fan-out. Before a change, a read often finds nothing, and the script passes that on.
---@param code string
---@param message string
---@return boolean
local function is_mistake_of_item(code, message)
  if not certain.is_mistake(code) or REFUSALS[code] then return false end
  local lacks_value = code == "usage.argument" and native.internal("front/message_words").lacks_value(message)
  return not (lacks_value and has_stale_values())
end

--- True for the error of an item of a fan-out.
---@param failure table
---@return boolean
function certain.is_of_item(failure)
  if marked[failure.message] then return true end
  if not text.starts(failure.code, "group.") then return is_mistake_of_item(failure.code, failure.message) end
  local is_certain = failure.cause ~= nil and certain.is_of_item(failure.cause)
  for _, item in ipairs(not failure.cause and (failure.detail or {}).items or {}) do
    is_certain = is_certain or item.code ~= nil and is_mistake_of_item(item.code, item.error)
  end
  for message in pairs(marked) do
    is_certain = is_certain or failure.message:find(message:match("[^\n]*"), 1, true) ~= nil
  end
  -- The command gets only the code and the message.
  marked[failure.message] = is_certain or nil
  return is_certain
end

---@param failure table  an error, or its code and message
---@return boolean
function certain.is(failure)
  return certain.is_mistake(failure.code) and not REFUSALS[failure.code] or certain.is_of_item(failure)
end

--- Notes an error after which the plan continues, as the run would: that of a clean-up, or of a host within max_fail.
---@param path string
---@param failure table
local function note_passed(path, failure)
  table.insert(certain.passed, text.join(": ", path, not failure.message:find(failure.at or "", 1, true) and failure.at,
    failure.message))
end

---@param path string
---@param failure table
function certain.note_tolerated(path, failure)
  if certain.is_of_item(failure) then note_passed(path, failure) end
end

--- An error of Lua counts too, if the clean-up has all values that it has in the run.
---@param path string
---@param failure table
function certain.note_cleanup(path, failure)
  local is_of_lua = failure.code == "script.error" and not has_stale_values(path)
    and not text.find(native.plan_table().entries, "unknown", "kind")
  if is_of_lua or certain.is_of_item(failure) then note_passed(path, failure) end
end

return certain
