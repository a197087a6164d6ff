-- The directory on the target in which a step keeps what its undo needs: BASE/RUN/NAME. NAME is the run's nonce
-- followed by the hash of the step, because a run in another state directory can have the same id and the same step.
local native = ...

local connections = native.internal("connections")
local facts = native.internal("process/step_facts")

local backups = {}

--- prune.lua finds the facts with the first name.
local ELSEWHERE, WITH_JOURNAL = "ops.ensure backup", "backup"

--- Reads $backup from stdin, creates it and locks it: the script of a killed run may still be at work.
backups.OPEN = [[
IFS= read -r backup; base=${backup%/*/*}; mask=$(umask); umask 077
[ -d "$base" ] || mkdir -p "$base"
[ -O "$base" ] && [ ! -L "$base" ] ||
  fail 74 "the backup directory $base is a link or belongs to another user; choose another with the option backups"
[ -d "$backup" ] || mkdir -p "$backup"
exec 9>>"$backup/lock"; if has flock; then flock 9; fi
]]

--- Waits for the lock of the backup $1, and sets $access to an ensure.BackupAccess.
backups.INSPECT = [[
if [ -w "$1/lock" ]; then access=readable; if has flock; then exec 9>>"$1/lock"; flock 9; fi
elif [ -e "$1/lock" ] || denied "$1/lock"; then access=denied
else access=missing; fi
]]

---@alias ensure.BackupAccess "readable"|"denied"|"missing"

--- The staging directory of a step. Its name is the same in a resume, which removes what a killed script has left.
---@param top string
---@param backup string
---@return string
function backups.stage(top, backup) return top .. "/.opshost-" .. native.sha256(backup):sub(1, 16) end

--- True if an attempt of the step is known to have made its change.
---@param step ensure.Step
---@return boolean
function backups.was_used(step)
  local record = native.step_state(step.path)
  return record.acted or record.was_done or record.state == "done"
end

--- The reason of an ensure.no_backup.
---@param backup string
---@param access ensure.BackupAccess?
---@return string
function backups.problem(backup, access)
  return "the backup " .. backup .. (access == "denied" and " is not accessible to this user (permission denied)"
    or access == "readable" and " is incomplete" or " is missing")
end

--- The options of ssh.connect without secrets.
---@param options table?
---@return table?
function backups.login_of(options)
  return options and { host = options.host, port = options.port, user = options.user, identity = options.key,
    known_hosts = options.known_hosts, fingerprint = options.host_key, options = options.options,
    config = options.config, agent = options.agent, as_user_method = options.as_user_method,
    via = backups.login_of(options.via) } or nil
end

--- The directory and its target, as `choose` has recorded them.
---@param path string  of a step
---@return table?  nil: the step has not begun its change
function backups.fact(path) return facts.read(path, ELSEWHERE) or facts.read(path, WITH_JOURNAL) end

---@param step { path: string }
---@return string?  nil: the step has not begun its change
function backups.recorded(step) return (backups.fact(step.path) or {}).path end

--- Chooses the directory and records it.
---@param target ensure.Target
---@param step ensure.Step
---@param uid string  of the user that runs the scripts
---@return string
function backups.choose(target, step, uid)
  if native.is_plan() then return tostring(native.unknown("backup")) end
  local run, options = native.run_folder(), target.options
  local own = "/" .. run.id:gsub("[^%w.-]", "_") .. "/" .. run.nonce .. native.internal("step_kind").id_of(step.path)
  if target.kind == "local" and not options.as_user and not options.backups then
    return step:remember(WITH_JOURNAL, { path = native.absolute_path(run.path) .. "/backups-" .. uid .. own }).path
  end
  local base = options.backups and options.backups:gsub("/+$", "")
    or uid == "0" and "/var/lib/opshost-backups" or "/var/tmp/opshost-backups-" .. uid
  return step:remember(ELSEWHERE, { path = base .. own, kind = target.kind, name = target.name,
    as_user = options.as_user or nil, container = options.container,
    login = backups.login_of(connections[target.place]) }).path
end

return backups
