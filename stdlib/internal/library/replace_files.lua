-- Replaces several files of a directory, and keeps the former ones in a hidden directory there.
--
-- All new files are staged first. After a crash or an error, `finish` completes the replacement from that stage.
local native = ...

local machine = native.globals.require("local")
local overrides = native.internal("library/overrides")
local text = native.internal("front/text")

---@class library.NewFile
---@field relative string  to the directory
---@field text string?  nil: it is deleted
---@field like string?  a file whose mode it gets, if it is new

local replace_files = {}

local DRAFT, STAGE, BACKUP = ".migration-draft", overrides.UNFINISHED, ".before-migration-"
--- Inside the stage, beside the former files. An empty file in it stands for a deletion.
local NEW = "/.new/"

---@param prefix string
---@param relative string
local function delete_with_empty_parents(prefix, relative)
  if machine.exists(prefix .. relative) then machine.delete(prefix .. relative) end
  local parent = relative:match("^(.*)/")
  if parent and machine.exists(prefix .. parent) and not machine.list(prefix .. parent)[1] then
    delete_with_empty_parents(prefix, parent)
  end
end

---@param path string
---@return string?
local function content_of(path) return machine.exists(path) and machine.read_file(path) or nil end

---@param prefix string
---@param staged { name: string, path: string, mode: string }
local function install(prefix, staged)
  local path, wanted = prefix .. staged.name, machine.read_file(staged.path)
  local present = content_of(path)
  if present and present ~= wanted and present ~= content_of(prefix .. STAGE .. "/" .. staged.name) then
    text.fail("script.library", "%s has changed since the migration began. Move it away, and repeat its latest edits"
      .. " after the migration", path)
  elseif wanted == "" then
    delete_with_empty_parents(prefix, staged.name)
  else
    machine.write_file(path, wanted, { parents = true, mode = not present and staged.mode or nil })
  end
  machine.delete(staged.path)
end

--- Completes a replacement that has begun.
---@param prefix string  the directory, with a slash at its end
---@return string? backup  the directory of the former files; nil: none had begun
function replace_files.finish(prefix)
  local stage, number = prefix .. STAGE, 1
  if not machine.exists(stage) then return nil end
  if machine.exists(stage .. NEW) then
    for _, staged in ipairs(machine.list(stage .. NEW, { recursive = true })) do
      local ok, failure = true, nil
      if staged.type == "file" then ok, failure = native.pcall(install, prefix, staged) end
      if not ok and native.is_stop(failure) then error(failure, 0) end
      if not ok then
        text.fail("script.library", "%s. Until you repeat this command, the libraries refuse to run with %s",
          native.to_error(failure).message, prefix)
      end
    end
    machine.delete(stage .. NEW:sub(1, -2), { recursive = true })
  end
  while machine.exists(prefix .. BACKUP .. number) do number = number + 1 end
  machine.rename(stage, prefix .. BACKUP .. number)
  return prefix .. BACKUP .. number
end

---@param prefix string
---@param files library.NewFile[]
---@return string? backup
function replace_files.replace(prefix, files)
  local draft = prefix .. DRAFT
  if machine.exists(draft) then machine.delete(draft, { recursive = true }) end
  machine.mkdir(draft, { mode = "0700" })
  for _, file in ipairs(files) do
    local former = machine.exists(prefix .. file.relative)
    if former then
      local content = machine.read_file(former.path)
      machine.write_file(draft .. "/" .. file.relative, content, { parents = true, mode = former.mode })
    end
    machine.write_file(draft .. NEW .. file.relative, file.text or "",
      { parents = true, mode = file.like and machine.stat(file.like).mode })
  end
  machine.rename(draft, prefix .. STAGE)
  return replace_files.finish(prefix)
end

return replace_files
