-- Replaces several files of a directory, and keeps the former ones in a hidden directory there.
--
-- All new files are staged first. After a crash or an error, `finish` completes the replacement from that stage.
local native = ...

local machine = native.globals.require("local")

---@class library.NewFile
---@field relative string  to the directory
---@field text string?  nil: it is deleted
---@field like string?  a file whose mode it gets, if it is new

local replace_files = {}

local DRAFT, STAGE, BACKUP = ".migration-draft", ".unfinished-migration", ".before-migration-"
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

---@param prefix string
---@param staged { name: string, path: string, size: integer, mode: string }
local function install(prefix, staged)
  local path = prefix .. staged.name
  if staged.size == 0 then
    delete_with_empty_parents(prefix, staged.name)
  else
    local mode = not machine.exists(path) and staged.mode or nil
    machine.write_file(path, machine.read_file(staged.path), { parents = true, mode = mode })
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
      if staged.type == "file" then install(prefix, staged) end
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
