-- The messages of a broker whose disk is lost: where a copy comes from, what that means for them, and the steps that
-- put it into the new container.
local answers = require "ark.lib.answers"
local machine = require "local"
local ops = require "ops"
local planned_containers = require "ark.lib.planned_containers"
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

local function as_root(options)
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
  local found = on.ssh:read({ "sh", "-c", HAS_FILES, container, settings.broker_store }, as_root({ accept = { 0, 1 } }))
  return found.exit_code == 0 or on.ssh:read({ "bash", "-c", CONFIRM_EMPTY, "bash", container,
    settings.broker_store }, as_root()).stdout:find("%S") ~= nil
end

-- Everything but the lock; the log of messages last, because the rest must not be ahead of it. tar ends with 1 if a
-- file changed meanwhile.
local PACK = 'cd "$0/.." && name=$(basename "$0") && { tar -c $(ls -d $name/* | grep -v -e "/lock$" -e "/commitlog$") '
  .. '$(ls -d $name/commitlog 2>/dev/null) || test $? = 1; }'

-- Complete under its name, or not there.
local PACK_HERE = [[
umask 077; mkdir -p "$(dirname "$0")" && docker exec "$1" sh -c "$2" "$3" >"$0.part" && mv "$0.part" "$0"]]

-- The same for a container that did not run, and may have been started since. `docker cp` would copy the files of a
-- running broker in the wrong order.
local COPY_HERE = [[
set -e; umask 077; mkdir -p "$(dirname "$0")"
state() { docker inspect -f '{{.State.Status}} {{.State.StartedAt}}' "$1"; }
before=$(state "$1")
if [ "${before%% *}" = running ]; then
  docker exec "$1" sh -c "$2" "$3" >"$0.part"
else
  docker cp "$1:$3" - >"$0.part"
  [ "$(state "$1")" = "$before" ] || { echo "$1 was started during the copy; repeat the recovery" >&2; exit 1; }
fi
mv "$0.part" "$0"]]
local COPY_SIZE = 'set -o pipefail; docker cp "$0:$1" - | wc -c'

-- Free bytes where a path is or will be. `read`: runs a command there.
local FREE = 'p=$0; while [ ! -e "$p" ]; do p=$(dirname "$p"); done; df -Pk "$p"'

local function free(read, path)
  local result = read({ "sh", "-c", FREE, path })
  return 1024 * (result.stdout:match("(%d+)%s+%d+%%%s") or error(answers.unexpected({ "df", "-Pk", path }, result), 0))
end

-- The copy is on the disk of the last broker that lives, on this machine and on the new one's.
local function require_room(ctx, from, to, container, is_stopped)
  local seen = ctx:fact("room for the copy", function()
    local measure = is_stopped and { "bash", "-c", COPY_SIZE, container, settings.broker_store }
      or { "docker", "exec", container, "du", "-sk", settings.broker_store }
    local size = tonumber(from.ssh:read(measure, as_root()).stdout:match("%d+")) * (is_stopped and 1 or 1024)
    local least = math.huge
    for _, on in ipairs { from, to } do
      least = math.min(least, free(function(command) return on.ssh:read(command, as_root()) end, settings.work_folder))
    end
    return { size = size, least = math.min(least, free(machine.read, os.getenv("TMPDIR") or "/tmp")) }
  end)
  -- Half of what is free stays, because the broker goes on writing.
  if seen.size * 2 > seen.least then
    ctx:fail(("the store of %s has %s, and %s, %s or this machine has only %s free"):format(container,
      ops.size_text(seen.size), from.name, to.name, ops.size_text(seen.least)))
  end
end

--- Copies the store of a broker to the machine of the new container, and returns the path of the copy. `from`, `to`:
--- their machines; `peer`: the name of that broker. The copies are deleted at the end, whatever happens.
function M.fetch(ctx, from, to, peer, is_stopped)
  -- Another run may have left an older copy.
  local file = ctx:fact("file for the copy", function()
    return ("%s/%s-%d.tar"):format(settings.work_folder, peer, os.time())
  end)
  require_room(ctx, from, to, peer, is_stopped)
  ctx:cleanup("delete the copies of the store", function()
    for _, on in ipairs { from, to } do
      on.ssh:run({ "rm", "-f", file, file .. ".part" }, { as_user = site.docker.as_user, repeatable = true })
    end
  end, { title = "delete the archive of the message store" })
  ctx:step("copy the store of " .. peer, {
    host = from.name,
    title = "archive the message store of " .. peer,
    trust_done = true,
    done = function()
      return from.ssh:exists(file, { as_user = site.docker.as_user }) ~= nil, file
    end,
    run = function()
      from.ssh:run({ "sh", "-c", is_stopped and COPY_HERE or PACK_HERE, file, peer, PACK, settings.broker_store },
        as_root({ repeatable = true }))
    end,
    timeout = settings.times.store,
  })
  if from.name == to.name then return file end
  ctx:step(("bring the copy from %s to %s"):format(from.name, to.name), {
    host = to.name,
    title = ("copy the archive from %s to %s"):format(from.name, to.name),
    trust_done = true,
    done = function()
      local there = to.ssh:exists(file, { as_user = site.docker.as_user })
      if not there then return false, "it is not there" end
      local same = to.ssh:checksum(file, as_root()) == from.ssh:checksum(file, as_root())
      return same, same and "it is there" or "it is incomplete"
    end,
    run = function()
      local passing = machine.temp({ type = "directory" }) .. "/store.tar"
      -- A plan has not made the archive. A saved plan accepts any content for a file that does not exist yet.
      if not ctx.planning then from.ssh:get(file, passing, as_root()) end
      to.ssh:mkdir(settings.work_folder, { mode = "0700", parents = true, as_user = site.docker.as_user })
      to.ssh:put(passing, file, as_root({ mode = "0600" }))
    end,
    timeout = settings.times.store,
  })
  return file
end

--- Puts a store into the new container, which has not started yet. `container`: its name later, `name()`: its present
--- one; `source`: {old}, the name of its old container, or {copy}, a path from M.fetch.
function M.restore(ctx, to, container, name, source)
  local into = settings.broker_store:match("^(.*)/")
  ctx:step("restore the store in " .. container, {
    host = to.name, subject = container,
    title = "restore the message store in " .. container,
    impact = "messages that only the lost broker had are missing",
    run = function()
      local command = source.old
        and { "bash", "-c", 'set -o pipefail; docker cp "$0:$1" - | docker cp - "$2:$3"', source.old,
          settings.broker_store, name(), into }
        or { "sh", "-c", 'docker cp - "$1:$2" <"$0"', source.copy, name(), into }
      to.ssh:run(command, as_root({ repeatable = true }))
    end,
    repeatable = true,
    timeout = settings.times.store,
  })
end

local FIRST_ENTRY = 'docker cp "$0:$1" - | head -c 10240 | tar -tv --numeric-owner -f - | head -n 1'

--- "UID:GID" of the store in a container, running or not; nil and the problem if that is unknown.
function M.owner_in(on, container)
  local result = on.ssh:read({ "sh", "-c", FIRST_ENTRY, container, settings.broker_store }, as_root())
  local user, group = result.stdout:match("^%S+ (%d+)/(%d+) ")
  if user then return user .. ":" .. group end
  return nil, ("the owner of the store in %s is unknown: %s"):format(container,
    answers.unexpected({ "docker", "cp" }, result))
end

--- Gives the store to `owner`, because `docker cp` may have given its files to root. `on_host`: its path in a volume;
--- nil: it is in the container, which has to run.
function M.give_to(ctx, on, container, owner, on_host)
  ctx:step("set the owner of the store in " .. container, {
    host = on.name, subject = container,
    title = "set the owner of the message store in " .. container,
    run = function()
      local command = { "chown", "-R", owner, on_host or settings.broker_store }
      if on_host then
        on.ssh:run(command, as_root({ repeatable = true }))
      else
        planned_containers.handle(on, container):run(command,
          { as_user = "0", repeatable = true, timeout = settings.times.store })
      end
    end,
    repeatable = true,
    timeout = settings.times.store,
  })
end

return M
