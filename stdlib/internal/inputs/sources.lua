-- Records the sources of steps: the local files behind templates, copies and archives.
local native = ...

local edits = native.internal("inputs/edits")
local frames = native.internal("process/frame")
local run = native.internal("process/run")
local step_kind = native.internal("step_kind")

--- A `source` record of the journal. One with neither `path` nor `group` says that the operator accepted this version.
---@class inputs.Use
---@field file string  absolute
---@field version string  the SHA-256; for a file with a secret "modified TIME", because a hash would allow guessing it
---@field path string?  the step that has read the file
---@field group string?  instead: the group whose code has rendered it, so that any later step in it may use the text
---@field host string?

local sources = {
  --- file -> the latest content that this process has read
  ---@type table<string, { sha256: string, modified: number? }>
  latest = {},
  --- True if steps of the run may have used different versions of a file.
  may_differ = false,
  --- file -> SHA-256, for a saved plan
  ---@type table<string, string>
  planned = {},
}

--- The changes that are declared with SendsFile: the argument with the path, counted with self, and its field.
---@type table<string, { position: integer, field: string? }?>
sources.SENDING_CHANGES = {
  ["Host:put"] = { position = 2 },
  ["Engine:load_image"] = { position = 2 },
  ["Database:script"] = { position = 2, field = "file" },
  ["http.post"] = { position = 2, field = "body_file" },
  ["http.put"] = { position = 2, field = "body_file" },
  ["http.patch"] = { position = 2, field = "body_file" },
}

--- step or group, and file -> the version that this process has recorded
local recorded = {}
--- file and SHA-256 -> the result of has_secret
local is_secret = {}

--- A large file cannot be guessed.
---@param file ensure.Source
---@return boolean
local function has_secret(file)
  if not file.content then return false end
  -- "password = {{ name }}" is no secret, and a template is often private only because of the umask.
  local text, expressions = file.content:gsub("{{[^{}]*}}", "***")
  local classifier = native.internal("secrets/classifier")
  if expressions == 0 and (classifier.is_private(file.mode) or classifier.is_password_file(file.path, true)) then
    return true
  end
  if text:find("\0", 1, true) then return classifier.has_private_key(text) or native.redact_as_stored(text) ~= text end
  return classifier.find(text, {})[1] ~= nil or native.redact_as_stored(text) ~= text
end

sources.has_secret = has_secret

---@param file { sha256: string, modified: number? }
---@param by_time boolean?
---@return string
function sources.version(file, by_time) return by_time and ("modified %.6f"):format(file.modified) or file.sha256 end

--- Where a recorded source is now.
---@param path string
---@return string
function sources.here(path) return run.checkout and run.checkout.here(path) or path end

--- The file as it is now; nil: it cannot be read, so no further step can send another version.
---@param path string  absolute
---@return ensure.Source?
function sources.read(path)
  local ok, result = native.pcall(native.internal("ensure/content/source").open, path, true)
  if ok then return result end
  if native.is_stop(result) or not native.is_error(result) then error(result, 0) end
  if result.code ~= "local.not_found" then native.warn("cannot check a source for edits: " .. result.message) end
end

--- Notes that a step or group has read a file.
---@param file ensure.Source
---@param use table  an inputs.Use without `file` and `version`
function sources.note(file, use)
  local content = file.path .. file.sha256
  if is_secret[content] == nil then is_secret[content] = has_secret(file) end
  local by_time = is_secret[content] or native.in_sensitive_step()
  if run.mode == "plan" and file.modified and not by_time then sources.planned[file.path] = file.sha256 end
  -- The files of a pod are copies with a time of their own.
  if run.mode ~= "run" or by_time and run.shard then return end
  edits.has_sources = true
  local earlier = sources.latest[file.path]
  sources.may_differ = sources.may_differ or earlier ~= nil and earlier.sha256 ~= file.sha256
  sources.latest[file.path] = { sha256 = file.sha256, modified = file.modified }
  use.file, use.version = file.path, sources.version(file, by_time)
  local key = (use.path or use.group .. "/") .. "\n" .. file.path
  if recorded[key] ~= use.version then native.append("source", use) end
  recorded[key] = use.version
end

--- Notes a template that the script has read and rendered itself.
---@param path string  absolute
---@param sha256 string
function sources.note_rendered(path, sha256)
  local step = native.step_path()
  if run.mode ~= "run" or step_kind.is_cleanup(step) then return end
  local file = sources.read(path)
  -- In a test the text may be the answer of a stub.
  if not file or file.sha256 ~= sha256 then return end
  sources.note(file, { path = step, group = not step and (native.frame() == 0 and "" or frames.current().path) or nil })
end

return sources
