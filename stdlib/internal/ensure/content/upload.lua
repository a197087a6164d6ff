-- Brings files of this machine into the backup of a step, where its script reads them.
local native = ...

local backups = native.internal("ensure/paths/backups")
local model = native.internal("ensure/model")

local upload = {}

local RECEIVE = backups.OPEN .. 'IFS= read -r name; cat >"$backup/$name"'

--- True if the target can read the file at its path.
---@param target ensure.Target
---@param file ensure.Source
---@return boolean
function upload.is_in_reach(target, file)
  return file.host ~= nil or target.kind == "local" and not (file.is_temporary and target.options.as_user)
end

---@param target ensure.Target
---@param bytes string
---@param backup string
---@param name string
---@param timeout number
---@return string  the path on the target
function upload.bytes(target, bytes, backup, name, timeout)
  target:change { script = RECEIVE, args = { "receive" }, stdin = ("%s\n%s\n"):format(backup, name) .. bytes,
    what = "upload files", touches = "/var/lib/opshost-backups", note = { is_transfer = true }, timeout = timeout }
  return backup .. "/" .. name
end

---@param target ensure.Target
---@param file ensure.Source
---@param backup string
---@param name string
---@param timeout number
---@return string  the path on the target
function upload.file(target, file, backup, name, timeout)
  if upload.is_in_reach(target, file) then return file.path end
  if target.kind ~= "Host" then
    return upload.bytes(target, native.internal("ensure/content/source").content(file), backup, name, timeout)
  end
  target:change { script = backups.OPEN, args = { "prepare" }, stdin = backup .. "\n",
    what = "create a directory for the upload", touches = "/var/lib/opshost-backups", note = { is_transfer = true } }
  local path = (native.is_plan() and "/" or "") .. backup .. "/" .. name
  -- Saved plans of `copy` and `archive` have the options of this call, without `on_progress`.
  local report = file.url and native.internal("ensure/content/fetch").progress("upload", native.step_path()) or nil
  target.place:put(file.path, path, { as_user = target.options.as_user, timeout = timeout, on_progress = report })
  model.count_change()
  native.internal("plan/notes").describe_change { is_transfer = true }
  return path
end

return upload
