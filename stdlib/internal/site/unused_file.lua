-- Warns of a site.lua in the working directory that opshost does not use: a run would silently lack its hooks and
-- settings. The directory is never searched by itself, because anybody's file could be there. validation.lua
-- refuses a procedure for which the file has hooks.
local native = ...

local names = native.internal("names")
local registry = native.internal("library/registry")
local text = native.internal("front/text")

local LARGEST = 1024 * 1024

---@return nil
return function()
  local directory, path = native.real_path("."), native.real_path("site.lua")
  local used = native.find_script("site")
  if not directory or not path or used and native.real_path(used.file) == path then return end
  -- front/project.lua warns if the project itself leaves out the file beside it.
  local project = native.project or {}
  local is_beside = project.file and native.real_path(project.file:match("^.*/")) == directory
  local first = text.map(project.scripts or {}, function(folder) return native.real_path(folder .. "/site.lua") end)[1]
  if is_beside and first ~= path then return end
  local content = native.file_bytes(path, 0, LARGEST)
  -- A procedure or a plain script can have this name, and so can the settings file of a library.
  if not content or names.kind_of(content) ~= "library" and not content:find("%f[%w]return%s*{")
    or names.kind_of(content) == "procedure" or registry.section_of(directory:match("[^/]*$") .. ".site") then
    return
  end
  local advice = used and ("%s is found first; merge the two files"):format(used.file)
    or ("To use it, put `--scripts %s` directly after the command, or create an empty opshost.toml beside it")
      :format(native.shell_word(directory))
  native.internal("site/file").unused = { path = directory .. "/site.lua", content = content, advice = advice }
  native.warn(("%s/site.lua is not used, so its settings and hooks do not apply. %s"):format(directory, advice))
end
