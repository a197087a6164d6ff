-- The probes of a broker's store of messages, and what its loss means for them.
local answers = require "ark.lib.answers"
local machine = require "local"
local ops = require "ops"
local settings = require "ark.recovery.settings"
local site = require "ark.site"

local M = {}

-- What happens to messages, by the role of the lost broker and the source of its store.
local LOSSES = {
  primary = {
    volume = "no message is lost", own = "no message is lost",
    peer = "the last messages before the loss may be lost: those that the replica had not copied yet",
    unfinished = "messages may be lost: those missing from the copy, which may be incomplete",
    nothing = "ALL unconsumed messages of the group are lost",
  },
  replica = {
    volume = "no message is lost", own = "no message is lost", peer = "no message is lost",
    unfinished = "no message is lost if the primary comes back; otherwise those missing from the copy are lost",
    nothing = "no message is lost if the primary comes back, from which it copies them; otherwise ALL messages of the "
      .. "group are lost",
  },
}

--- What a restored store means for the messages, as text. `source`: "volume", "own" (the old container), "peer",
--- "unfinished" (the new container of an earlier recovery) or "nothing".
function M.loss(role, source) return LOSSES[role][source] end

--- The options of a command on the store.
function M.as_root(options)
  options = options or {}
  options.as_user, options.timeout = site.docker.as_user, settings.times.store
  return options
end

-- An image may have an empty folder there, which is no store. The start of the archive is enough to see a first file.
local HAS_FILES = [[
test -n "$(docker cp "$0:$1" - 2>/dev/null | head -c 1048576 | tar -t -f - 2>/dev/null | sed -n 2p)"]]

-- That check also finds nothing if `docker cp` fails. This one fails then, unless the path is missing. It prints the
-- second entry of the store, if there is one after all.
local CONFIRM_EMPTY = [[
set -o pipefail
said=$({ docker cp "$1:$2" - | tar -t -f - | sed -n 2p; } 2>&1) && { echo "$said"; exit 0; }
case $said in *"No such container"* | *"Could not find the file"* | *lstat*"no such file"*) exit 0 ;; esac
echo "$said" >&2
exit 2]]

--- Whether a container, running or not, has a store with files. Raises if Docker cannot read it.
function M.is_in(on, container)
  local found = on.ssh:read({ "sh", "-c", HAS_FILES, container, settings.broker_store },
    M.as_root { accept = { 0, 1 } })
  return found.exit_code == 0 or on.ssh:read({ "bash", "-c", CONFIRM_EMPTY, "bash", container,
    settings.broker_store }, M.as_root()).stdout:find("%S") ~= nil
end

local COPY_SIZE = 'set -o pipefail; docker cp "$0:$1" - | wc -c'

-- Free bytes where a path is or will be. `read`: runs a command there.
local FREE = 'p=$0; while [ ! -e "$p" ]; do p=$(dirname "$p"); done; df -Pk "$p"'

local function free(read, path)
  local result = read({ "sh", "-c", FREE, path })
  return 1024 * (result.stdout:match("(%d+)%s+%d+%%%s") or error(answers.unexpected({ "df", "-Pk", path }, result), 0))
end

--- The copy is on the disk of the last broker that lives, on this machine and on the new one's.
function M.require_room(ctx, from, to, container, is_stopped)
  local seen = ctx:fact("room for the copy", function()
    local measure = is_stopped and { "bash", "-c", COPY_SIZE, container, settings.broker_store }
      or { "docker", "exec", container, "du", "-sk", settings.broker_store }
    local size = tonumber(from.ssh:read(measure, M.as_root()).stdout:match("%d+")) * (is_stopped and 1 or 1024)
    local least = math.huge
    for _, on in ipairs { from, to } do
      local function read(command) return on.ssh:read(command, M.as_root()) end
      least = math.min(least, free(read, settings.work_folder))
    end
    return { size = size, least = math.min(least, free(machine.read, os.getenv("TMPDIR") or "/tmp")) }
  end)
  -- Half of what is free stays, because the broker goes on writing.
  if seen.size * 2 > seen.least then
    ctx:fail(("the store of %s has %s, and %s, %s or this machine has only %s free"):format(container,
      ops.size_text(seen.size), from.name, to.name, ops.size_text(seen.least)))
  end
end

local FIRST_ENTRY = 'docker cp "$0:$1" - | head -c 10240 | tar -tv --numeric-owner -f - | head -n 1'

--- "UID:GID" of the store in a container, running or not; nil and the problem if that is unknown.
function M.owner_in(on, container)
  local result = on.ssh:read({ "sh", "-c", FIRST_ENTRY, container, settings.broker_store }, M.as_root())
  local user, group = result.stdout:match("^%S+ (%d+)/(%d+) ")
  if user then return user .. ":" .. group end
  return nil, ("the owner of the store in %s is unknown: %s"):format(container,
    answers.unexpected({ "docker", "cp" }, result))
end

return M
