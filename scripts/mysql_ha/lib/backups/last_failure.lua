-- The mark of a failed archive_logs, for mysql_ha.status. It is an empty file, which a full disk still accepts.
local last_failure = {}

local FILE = "archive.failed"

---@param repository mysql_ha.Repository
---@return boolean
function last_failure.exists(repository)
  return repository:read({ "sh", "-c", '[ ! -e "$1" ] || echo archive failed', "sh", repository:path(FILE) })
    .stdout ~= ""
end

---@param repository mysql_ha.Repository
---@param has_failed boolean
function last_failure.note(repository, has_failed)
  if has_failed == last_failure.exists(repository) then return end
  repository:run(has_failed and 'touch "$1"' or 'rm -f "$1"', { FILE })
end

return last_failure
