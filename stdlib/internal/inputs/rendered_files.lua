-- Finds the local file whose text a script passes to ops.template.render, by the checksums of its reads.
local native = ...

local rendered_files = {}

local LARGEST_TEMPLATE = 1024 * 1024

--- path -> the SHA-256 of its last text
---@type table<string, string>
local checksums = {}
--- The same for the files that were rendered before the run began; nil once it has.
---@type table<string, string>?
local early = {}
---@type fun(path: string, sha256: string)
local note_source

--- Called with each result of local.read_file.
---@param path string
---@param text string
function rendered_files.note_read(path, text)
  if #text > LARGEST_TEMPLATE or not (text:find("{{", 1, true) or text:find("{%", 1, true)) then return end
  checksums[native.absolute_path(path)] = native.sha256(text)
end

---@param files table<string, string>
local function record(files)
  for path, sha256 in pairs(files) do note_source(path, sha256) end
end

---@param text string  a template
function rendered_files.note_render(text)
  local files, wanted = early or {}, next(checksums) and native.sha256(text)
  for path, sha256 in pairs(checksums) do
    if sha256 == wanted then files[path] = sha256 end
  end
  if not early and native.frame() ~= 0 then record(files) end
end

--- Called with the files that a template has read: its role's variables, includes and lookups.
---@param sources ensure.Source[]
function rendered_files.note_role(sources)
  local files = early or {}
  for _, source in ipairs(sources) do files[source.path] = source.sha256 end
  if not early and native.frame() ~= 0 then record(files) end
end

--- Called when a run has its journal.
---@param note fun(path: string, sha256: string)  records a rendered file
function rendered_files.begin(note)
  local files = early or {}
  early, note_source = nil, note
  record(files)
end

return rendered_files
