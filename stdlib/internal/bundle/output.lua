-- Writes a bundle as a folder or an archive. It is made beside its target, so that half a bundle never has its name.
local native = ...

local machine = native.globals.require("local")
local text = native.internal("front/text")

local output = {}

---@param to string
---@return string  "north" for north.tar.gz, and for a folder north
function output.name_of(to)
  local name = to:match("[^/]*$")
  for _, ending in ipairs { ".tar", ".tar.gz", ".tgz", ".tar.xz", ".tar.zst", ".tar.bz2" } do
    if #name > #ending and name:sub(-#ending) == ending then return name:sub(1, -#ending - 1) end
  end
  return name
end

---@param path string
---@param failure string?
local function check(path, failure)
  if failure then text.fail("bundle.failed", "no bundle was made: %s: %s", path, failure) end
end

--- The modes do not depend on the umask.
---@param folder string
local function make_folders(folder)
  if native.real_path(folder) then return end
  make_folders(folder:match("^(.*)/"))
  machine.mkdir(folder, { mode = "0755" })
end

---@param files table<string, bundle.File>
---@param to string
---@param stage string
local function build(files, to, stage)
  local name, file_name = output.name_of(to), to:match("[^/]*$")
  local made = stage .. "/in/" .. name
  make_folders(made .. "/site")
  for relative, file in pairs(files) do
    local path = made .. "/" .. relative
    make_folders(path:match("^(.*)/"))
    if file.source then check(file.source, native.copy_file(file.source, path)) end
    if file.text then check(path, native.put_file(path, file.text, tonumber("600", 8), false)) end
    machine.chmod(path, file.mode)
  end
  if name ~= file_name then
    -- tar chooses the compression by the name. If root unpacks files with another uid, they could belong to anybody.
    made = stage .. "/" .. file_name
    local ok, failure = native.pcall(machine.run, { "tar", "--create", "--auto-compress", "--file", made, "--owner",
      "root:0", "--group", "root:0", "--directory", stage .. "/in", "--", name }, { timeout = "24h" })
    if not ok and native.is_stop(failure) then error(failure, 0) end
    if not ok then
      text.fail("bundle.failed", "tar could not write the archive (%s); correct that, or name a folder as the target",
        failure.detail and failure.detail.stderr or failure.message)
    end
  end
  check(to, native.move_path(made, to))
end

---@param files table<string, bundle.File>  by their paths in the bundle
---@param to string  absolute
function output.write(files, to)
  local parent = to:match("^(.*)/")
  local stage = parent .. "/.opshost-bundle-" .. native.sha256(to .. native.random() .. native.now()):sub(1, 12)
  local ok, failure = native.pcall(machine.mkdir, stage, { mode = "0700" })
  if not ok and not native.is_stop(failure) then
    text.fail("bundle.failed", "cannot write in %s (%s); give another path for the bundle", parent, failure.message)
  end
  if ok then ok, failure = native.pcall(build, files, to, stage) end
  local remains = native.remove_tree(stage)
  if remains then native.warn("cannot delete " .. native.printable(stage) .. ": " .. remains) end
  if not ok then error(failure, 0) end
end

return output
