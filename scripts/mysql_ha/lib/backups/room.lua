-- Makes room for a backup in a full repository. Only expired and partial files are deleted.
local data, history = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.backups.history"
local settings = require("mysql_ha.library").settings

local room = {}

local PARTIAL = [[
for folder in backups/*T*Z-*; do [ ! -e "$folder" ] || [ -e "$folder/manifest.json" ] || echo "$folder"; done
[ ! -d logs ] || find logs -name '*.part*' -mmin +10]]
-- The lock shows that no other backup is receiving its data.
local DELETE_PARTIAL = "exec 9>>backup.lock\nflock -w 60 9\n{ " .. PARTIAL .. "; } | xargs -d '\\n' rm -rf --"

---@param repository mysql_ha.Repository
---@return mysql_ha.Backup[]
---@return mysql_ha.ArchivedLog[]
local function expired(repository) return history.expired(repository:catalog(), os.time() - settings.backup.keep) end

--- Says so if the repository lacks the space.
---@param repository mysql_ha.Repository
---@param needed number  bytes
---@return string?
function room.shortage(repository, needed)
  local free = repository:free_space()
  if free >= needed then return nil end
  return ("the backup needs about %s in %s, where %s are free. Free space there, or shorten "
    .. "settings.mysql_ha.backup.keep"):format(data.text(needed), repository.name, data.text(free))
end

--- Whether there is anything to delete.
---@param repository mysql_ha.Repository
---@return boolean
function room.can_grow(repository)
  local backups, logs = expired(repository)
  if backups[1] or logs[1] then return true end
  return repository:read({ "sh", "-c", 'cd "$1" || exit 0\n' .. PARTIAL, "sh", repository.directory }).stdout ~= ""
end

---@param ctx ops.procedure.Context
---@param repository mysql_ha.Repository
---@param needed number  bytes
---@return string?  the shortage that remains
function room.make(ctx, repository, needed)
  return ctx:step("make room", {
    title = ("delete the expired and partial files in %s, and continue if %s are free then"):format(repository.name,
      data.text(needed)),
    repeatable = true, irreversible = "the deleted backups", needs_no_undo = true, assume = {},
    run = function()
      local backups, logs = expired(repository)
      if backups[1] or logs[1] then repository:delete(backups, logs) end
      repository:run(DELETE_PARTIAL, {})
      return { shortage = not ctx.planning and room.shortage(repository, needed) or nil }
    end,
  }).value.shortage
end

return room
