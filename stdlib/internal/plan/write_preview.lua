-- The diff that a plan shows for `write_file` and `put`. The script has never seen the old text, so nobody has marked
-- its secrets: a private file gets no diff. The run of a saved plan makes the same diff, for the gate.
local native = ...

local classifier = native.internal("secrets/classifier")
local context_lines = native.internal("plan/context_lines")
local file_diff = native.internal("secrets/file_diff")
local file_effects = native.internal("file_effects")
local page_diff = native.internal("plan/page_diff")
local place = native.internal("place")
local planned_texts = native.internal("plan/texts")
local saved_diffs = native.internal("plan/saved_diffs")

local preview = {}

--- True from before the call of a write until its start: the caller shows a diff itself.
preview.skips_next = false

--- The actions that alter the text of a file, apart from an upload.
local ALTERS_TEXT = { run = true, write = true, append = true, rename = true, delete = true }

local LONGEST = 128 * 1024
-- A plan prints an argument of this size in full.
local SHOWN_IN_FULL = 80

---@class preview.File
---@field text string?  nil: too large, or not a regular file
---@field mode string?
---@field failure string?  the code of the error that reading it has raised
---@field stale integer?  the first planned change that may alter it
---@field is_planned boolean?  `text` is that of an earlier planned write

-- Targets that do not answer, with the error code. A plan waits for each only once.
local unreachable = setmetatable({}, { __mode = "k" })

--- Fills `file`; raises if the file cannot be read.
---@param file preview.File
---@param at any
---@param path string
---@param access table?
local function read_into(file, at, path, access)
  local info = place.call(at, "stat", path, access)
  file.mode = info.mode
  if info.type == "file" and info.size <= LONGEST then file.text = place.call(at, "read_file", path, access) end
end

--- Calls read_into. The reads are not the script's, so a step neither records nor replays them.
---@param file preview.File
---@param at any
---@param path string
---@param access table?
---@return boolean
---@return any  the error
local function try_to_read(file, at, path, access)
  local fiber, own = native.fiber(), native.reads_own_files
  local was_reading = own[fiber]
  own[fiber] = true
  local ok, failure = native.pcall(read_into, file, at, path, access)
  own[fiber] = was_reading
  return ok, failure
end

--- Raises every error but that of a missing file: without its diff, the write would be refused for a wrong reason.
---@param at any
---@param path string
---@param access table?
---@return preview.File
local function read_in_run(at, path, access)
  local file = {}
  local ok, failure = try_to_read(file, at, path, access)
  if ok then return file end
  if not (native.is_error(failure) and failure.code:find("%.not_found$")) then error(failure, 0) end
  return { failure = failure.code }
end

--- Reads a file without making the plan inexact: the script never gets the result.
---@param at any
---@param path string
---@param access table?
---@return preview.File
local function read(at, path, access)
  if not native.is_plan() then return read_in_run(at, path, access) end
  local file = { failure = unreachable[at] }
  if file.failure then return file end
  native.push_scope { watched = true, filled = { "preview" } }
  local ok, failure = try_to_read(file, at, path, access)
  file.stale = native.stale_read(native.look())
  native.pop_scope()
  if ok then return file end
  if not native.is_error(failure) or native.is_stop(failure) and failure.code ~= "plan.unknown" then
    error(failure, 0)
  end
  file.failure = failure.code
  if failure.retryable or failure.code == "ssh.auth" or failure.code == "ssh.as_user" then
    unreachable[at] = failure.code
  end
  return file
end

---@param file preview.File
---@return boolean
local function is_text(file) return file.text ~= nil and #file.text <= LONGEST and not file.text:find("%z") end

---@param file preview.File
---@return boolean
local function is_private(file) return file.mode ~= nil and classifier.is_private(file.mode) end

---@param path string
---@param old preview.File
---@param new preview.File
---@return string
---@return string?  the diff for the page
local function description(path, old, new)
  local is_new = old.failure and old.failure:find("%.not_found$")
  if is_new then old.text = "" end
  if old.failure and not is_new then return "no diff, because the file cannot be read now (" .. old.failure .. ")\n" end
  if not is_text(old) then return "no diff, because the current file is not a text of at most 128KiB\n" end
  local current = old.is_planned and "the file as planned above"
    or old.stale and ("the file before change " .. old.stale) or "the current file"
  if old.text == new.text then return is_new and "empty\n" or ("the same as " .. current .. "\n") end
  local made = not is_private(old) and not is_private(new) and file_diff.of(path, old.text, new.text, false)
  if not (made and made.is_shown) then
    local for_page = made and made.page or page_diff.of_certificates(path, old.text, new.text)
    return made and made.text:sub(#path + 3) or "no diff, because the file is private or may contain credentials\n",
      for_page and "compared with " .. current .. "\n" .. for_page
  end
  local lines, for_page = made.text, made.page
  if old.stale then lines = lines:gsub("[^\n]+", "  %0") end
  local caption = (is_new and not old.stale and "a new file" or ("compared with " .. current)) .. "\n"
  return caption .. lines, for_page and caption .. for_page
end

--- Plans or makes a write with its diff.
---@param write fun(): any
---@param at any
---@param path any
---@param options any
---@param source fun(): preview.File, boolean?  the new file, and whether the call itself shows all of its text
---@return any
local function planned(write, at, path, options, source)
  local has_own_diff = preview.skips_next
  preview.skips_next = false
  if native.is_unknown(path) or native.is_unknown(options) then return write() end
  if type(options) == "nil" then options = {} end
  if type(path) ~= "string" or type(options) ~= "table" or has_own_diff then return write() end
  local is_run = not native.is_plan()
  if is_run and not saved_diffs.has(path) then return write() end
  local new, is_shown = {}, nil
  if not native.in_sensitive_step() then new, is_shown = source() end
  if new.stale or not is_text(new) then
    if not is_run then planned_texts.set(at, path, options, {}) end
    return write()
  end
  if options.mode and not is_private(new) then new.mode = tostring(options.mode) end
  local old = read(at, path, options.as_user ~= nil
    and { as_user = options.as_user, as_user_password = options.as_user_password } or nil)
  if is_run then
    local _, for_page = description(path, old, new)
    saved_diffs.note(path, old.text ~= new.text and for_page and "content: " .. for_page)
    return write()
  end
  local earlier = planned_texts.find(at, path, options)
  if earlier then
    old = { text = earlier.text, mode = earlier.mode or old.mode, stale = old.stale, is_planned = true }
  end
  -- The list of calls has a short text already, and gets its diff only if it replaces several lines.
  local is_redundant = is_shown and (old.failure or old.stale or old.text and not old.text:find("\n."))
  local changes_before = native.planned_changes()
  local result = write()
  -- A resume answers a finished write from the journal, so that write has no planned change.
  if native.planned_changes() == changes_before then return result end
  local lines, for_page = description(path, old, new)
  local is_public = old.text == new.text or for_page and not context_lines.hides_change(for_page)
  planned_texts.set(at, path, options,
    { text = is_public and new.text or nil, mode = options.mode and tostring(options.mode):match("^[0-7]+$") })
  -- The list of calls hides a text only for its diff.
  is_redundant = is_redundant and not is_private(old) and not is_private(new)
    and not classifier.is_password_file(path, false) and classifier.mask(new.text, { random = true }) == new.text
  -- plan/model.lua knows a preview by this prefix.
  if not is_redundant then native.plan_diff("content: " .. lines) end
  native.internal("plan/notes").describe_change { is_uncertain = old.stale and (for_page or earlier) and true,
    file = for_page and path,
    diff = "content: " .. (for_page or lines:gsub("the file before change %d+", "the file before the run")) }
  return result
end

---@param content any
---@return fun(): preview.File, boolean?
local function given(content)
  local text = not native.is_unknown(content) and type(content) == "string" and content or nil
  return function() return { text = text }, text and #text <= SHOWN_IN_FULL end
end

--- Plans an append with its lines. The file is not read, so they are masked like those of a private file.
---@param append fun()
---@param path any
---@param content any
local function planned_append(append, path, content)
  local changes_before = native.planned_changes()
  append()
  local new = given(content)()
  if native.planned_changes() == changes_before or native.in_sensitive_step() then return end
  if native.is_unknown(path) or not is_text(new) or new.text == "" then return end
  local made = file_diff.of(path, "", new.text, true)
  local lines = made.is_shown and made.text:match("\n@@[^\n]*\n(.*)")
  native.plan_diff(lines and "content: appended\n" .. lines
    or "content: no diff, because the text may contain credentials\n")
end

--- Lets the other changes of a place invalidate the planned texts of the files that they name, and shows what
--- an append adds.
---@param functions table
---@param owner string  "local", or the type of the handle
local function watch_other_changes(functions, owner)
  for name, declared in pairs(native.is_plan() and file_effects.of_owner(owner) or {}) do
    local change = ALTERS_TEXT[declared.action] and name ~= "write_file" and rawget(functions, name)
    if change then
      functions[name] = function(...)
        local at, arguments = owner == "local" and functions or ..., { select(owner == "local" and 1 or 2, ...) }
        local first = arguments[declared.path or 1]
        if declared.source then planned_texts.forget(at, arguments[declared.source], {}) end
        -- Ready steps note their texts themselves.
        if not (type(first) == "table" and not native.is_unknown(first) and rawequal(first[4], "ops.ensure")) then
          planned_texts.forget(at, first, {})
        end
        if declared.action ~= "append" then return change(...) end
        local all, count = { ... }, select("#", ...)
        planned_append(function() change(unpack(all, 1, count)) end, first, arguments[declared.content])
      end
    end
  end
end

--- Adds the diff to `write_file` of the module `local`.
---@param machine table
function preview.add_to_module(machine)
  watch_other_changes(machine, "local")
  local write_file, read_file = machine.write_file, machine.read_file
  if native.is_plan() then
    rawset(machine, "read_file", function(...)
      if select("#", ...) == 0 then return read_file() end
      return native.internal("plan/certain").read_local(false, read_file, ...)
    end)
  end
  rawset(machine, "write_file", function(...)
    local arguments, count = { ... }, select("#", ...)
    local path, content, options = ...
    planned(function() write_file(unpack(arguments, 1, count)) end, machine, path, options, given(content))
  end)
end

preview.read, preview.planned, preview.given, preview.watch_other_changes = read, planned, given, watch_other_changes

return preview
