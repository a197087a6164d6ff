-- `edit` for all bindings with files: read, call the function, write if the text changed.
local native = ...

local place = native.internal("place")

local edit = {}

--- The results whose `diff` has lines of a private file, which the journal must not get.
---@type table<any, true?>
edit.has_private_diff = setmetatable({}, { __mode = "k" })

local function not_text(value)
  error(native.new_error("usage.argument",
    "edit: the function returned " .. type(value) .. ", not the file's new text (a missing return?)"), 0)
end

-- Whose permissions to use: only hosts have these options. Nothing without them, so that plans show no argument.
local function access(options)
  if options.as_user ~= nil then return { as_user = options.as_user, as_user_password = options.as_user_password } end
end

-- Copies the mode, and the owner where the place reports it.
local function as_private_as(info, options)
  return { mode = info.mode, owner = info.uid and tostring(info.uid), group = info.gid and tostring(info.gid),
    as_user = options.as_user, as_user_password = options.as_user_password }
end

--- The mode of the file, or the one that a planned change gives it; nil if it cannot be read.
function edit.mode_for_diff(at, path, options)
  local planned = native.is_plan() and native.internal("plan/texts").find(at, path, options)
  if planned and planned.mode then return planned.mode end
  -- The script never gets the result, so the plan stays exact.
  native.push_scope(native.is_plan() and { watched = true, filled = { "preview" } } or {})
  local ok, result = native.pcall(function() return place.call(at, "stat", path, access(options)).mode end)
  native.pop_scope()
  if ok then return result end
  if not native.is_error(result) or native.is_stop(result) and result.code ~= "plan.unknown" then error(result, 0) end
end

-- The diff for people; the one for a journal, if there is one; in a plan the one for its page; whether the old
-- text has nothing to hide; and whether the file is private.
local function diffs(at, path, options, before, after)
  if options.sensitive then return end
  local is_private = native.internal("secrets/classifier").is_private(edit.mode_for_diff(at, path, options))
  local made = native.internal("secrets/file_diff").of(path, before, after, is_private, options.mask)
  return made.text, native.keeps_diff() and made.kept or nil, made.page, made.is_plain, is_private
end

--- The result of the script's function. Recordings replace this function, and so get the path.
function edit.new_text(_, before, change)
  local after = change(before)
  if type(after) ~= "string" and not native.reveal(after) then not_text(after) end
  return after
end

-- A plan gets the diff from the edit, which knows the `mask`.
local function write_file(at, ...)
  local has_preview = native.is_plan() or native.internal("plan/saved_diffs").is_wanted
  local preview = has_preview and native.internal("plan/write_preview") or {}
  preview.skips_next = true
  local ok, failure = native.pcall(place.call, at, "write_file", ...)
  preview.skips_next = false
  return ok, failure
end

-- Records the write as unrepeatable: otherwise a resume would edit the edited text again. `diff` is for the journal.
local function write(at, path, text, options, diff)
  native.push_scope { edits = not options.repeatable, diff = diff, sensitive = options.sensitive }
  local ok, failure = write_file(at, path, text, access(options))
  native.pop_scope()
  if not ok then error(failure, 0) end
end

--- Edits a file of a place: the module `local`, a host or a container. `options` are EditOptions; a binding that knows
--- where secrets stand in the file adds `mask`, which returns the text without them: redaction by value misses secrets
--- below 6 characters.
function edit.apply(at, path, change, options)
  local planned_texts = native.is_plan() and not native.is_unknown(path) and native.internal("plan/texts")
  local function read() return place.call(at, "read_file", path, access(options)) end
  local before = planned_texts and planned_texts.read(at, path, options, read) or read()
  local after = edit.new_text(path, before, change)
  local secret_text = native.reveal(after)
  if (secret_text or after) == before then return { changed = false } end
  local diff, kept, for_page, is_plain, is_private = path .. ": the new text is a secret\n", nil, nil, nil, nil
  if not secret_text then diff, kept, for_page, is_plain, is_private = diffs(at, path, options, before, after) end
  if options.backup then
    local info = place.call(at, "stat", path, access(options))
    native.push_scope { sensitive = options.sensitive }
    local ok, failure = write_file(at, path .. options.backup, before, as_private_as(info, options))
    native.pop_scope()
    if not ok then error(failure, 0) end
    -- The list of calls hides a text only for its diff.
    if native.is_plan() and not is_plain then
      native.plan_diff("content: the current text of " .. tostring(path) .. "\n")
      native.internal("plan/notes").describe_change { diff = "" }
    end
  end
  native.internal("plan/saved_diffs").note(path, for_page)
  write(at, path, after, options, kept)
  if planned_texts then
    planned_texts.set(at, path, options, { text = not secret_text and not native.is_unknown(after) and after or nil })
  end
  if native.is_plan() and not options.repeatable then
    local notes = native.internal("plan/notes")
    notes.unrepeatable_edits = notes.unrepeatable_edits + 1
  end
  if diff and native.is_plan() then
    native.plan_diff(diff)
    if not native.in_sensitive_step() then
      native.internal("plan/notes").describe_change { diff = for_page, file = type(path) == "string" and path or nil }
    end
  elseif diff and not native.in_sensitive_step() then
    native.internal("live_diff")(at, diff)
  end
  local result = { changed = true, diff = diff }
  edit.has_private_diff[result] = is_private or nil
  return result
end

--- Declares the records of `edit` in a module. Returns the declaration of the function, with the fields of `more`.
--- `own_options`: fields that only this module's EditOptions has.
function edit.declaration(module, more, own_options)
  local options = {
    { "backup", "string", "suffix of a backup copy beside the file, with the same permissions: \".bak\"" },
    { "sensitive", "boolean", "true: plan, log, journal and result do not show the diff", default = false },
    { "repeatable", "boolean", "true: calling the function twice gives the same text, so a resume may repeat the edit",
      default = false },
  }
  for _, field in ipairs(own_options or {}) do options[#options + 1] = field end
  module.record("EditOptions", "How to edit a file", options)
  module.record("EditResult", "The result of an edit", {
    { "changed", "boolean", "false: the text was already right, nothing was written", required = true },
    { "diff", "string", "the diff in the format of `diff -u`; nil without differences, or with `sensitive`" },
  })
  local spec = { "edit",
    params = {
      { "path", "string", "the file" },
      { "change", "function", "called as change(text), returns the new text, or a secret with it" },
      { "options", "EditOptions?", "backup and other options" },
    },
    returns = "EditResult",
    effect = "change",
    waits = true,
    doc = "Edit a file with a function; the file is written only if the text changes",
    run = edit.apply,
  }
  for name, value in pairs(more) do spec[name] = value end
  return spec
end

return edit
