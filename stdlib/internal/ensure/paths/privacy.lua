-- Keeps secrets out of files that everybody can read, and their checksums out of plans and journals.
local native = ...

local classifier = native.internal("secrets/classifier")
local exposure = native.internal("ensure/exposure")
local run = native.internal("process/run")
local saved_changes = native.internal("plan/saved_changes")

local privacy = {}

--- A larger text is not searched for unlabelled secrets.
privacy.LARGEST = 64 * 1024

--- True for a text such as a password file, in which nothing marks the password.
---@param path string
---@param text string
---@return boolean
local function is_bare_secret(path, text)
  return text:find("^%S+%s*$") ~= nil or classifier.is_password_file(path, true)
end

--- What plans and journals get in place of the checksum of a private file; nil: the checksum allows no guessing.
---@param path string
---@param state ensure.State
---@return string?
function privacy.digest(path, state)
  local text = state.type == "file" and state.content
  if not text or text == "" or #text > privacy.LARGEST then return nil end
  local is_private = classifier.is_private(state.mode)
  if is_private and classifier.is_password_file(path, true) then return "secret" end
  local masked = native.redact_as_stored(text)
  if masked == text and state.is_secret then return "secret" end
  masked = is_private and classifier.mask(masked, {}) or masked
  if masked ~= text then return native.sha256(masked):sub(1, 16) end
  return is_private and is_bare_secret(path, text) and "secret" or nil
end

--- An argument of a script. A saved plan of an earlier release has the plain one.
---@param name string  "to="
---@param plain string
---@param hidden string?
---@return string
function privacy.argument(name, plain, hidden)
  local is_plain = not hidden or hidden == plain or saved_changes.has_word(name .. plain, native.step_path())
  return name .. (is_plain and plain or hidden)
end

--- The files of a fleet's pod are all private, whatever the modes of their originals are.
---@param source { mode: string? }?
---@return boolean
function privacy.is_private(source)
  return source ~= nil and source.mode ~= nil and not run.shard and classifier.is_private(source.mode)
end

--- Why a step without `mode` may not write this file; nil: it may.
---@param old ensure.State
---@param new ensure.Wanted  with its default mode
---@return string?
function privacy.refusal(old, new)
  if new.detail == old.detail or classifier.is_private(new.mode) or exposure.is_exempt() then return nil end
  local text, source = new.content, new.source
  if new.is_secret and not new.is_removal or text and exposure.adds_key(text, old.content) then
    return exposure.reason(new.mode, true)
  end
  if not source or not privacy.is_private(source) then return nil end
  -- A source is often private only because of the umask, and the existing file shows who needs to read it.
  if old.type == "file" and not (text and #text <= privacy.LARGEST
    and (is_bare_secret(source.path, text) or classifier.mask(text, { random = true }) ~= text)) then
    return nil
  end
  return ('its source %s is private (mode %s), but everybody could read the copy; give `mode`, such as "0600" or'
    .. ' "0644"'):format(source.path, source.mode)
end

return privacy
