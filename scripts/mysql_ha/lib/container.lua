-- The fence and the options of a server in a Docker container.
local container = {}

-- A fence renames the container to NAME-opshost-fence-POLICY. Then `docker start NAME` fails, and the name keeps the
-- restart policy for the rejoin. This sets $name to the name that the container $1 has now.
local FIND = [[
set -e
names=$(docker ps --all --format '{{.Names}}') fenced=$1-opshost-fence- name=
for one in $names; do
  case $one in "$1") name=$one; break ;; "$fenced"*) name=$one ;; esac
done
[ -n "$name" ] || { echo "the host has no container $1" >&2; exit 1; }
show() { docker inspect --type container --format "$1" -- "$name"; }
]]
local CAN_RAISE = [[
owner=$(show '{{index .Config.Labels "com.docker.swarm.task.id"}}{{index .Config.Labels "io.kubernetes.pod.name"}}')
[ -z "$owner" ] || { echo "Swarm or Kubernetes would replace the container $1" >&2; exit 1; }
removes=$(show '{{.HostConfig.AutoRemove}}')
[ "$removes" = false ] || { echo "the container $1 has --rm, so a kill would delete it and its volumes" >&2; exit 1; }
]]
-- `docker stop` would send SIGTERM first, and a clean shutdown acknowledges the commits that wait for a replica.
-- Docker cannot rename a container that waits for its restart, so that one is killed first.
local RAISE = FIND .. [[
halt() { docker kill -- "$name" || [ "$(show '{{.State.Running}}')" = false ]; docker wait -- "$name"; }
]] .. CAN_RAISE .. [[
if [ "$name" = "$1" ]; then
  policy=$(show '{{or .HostConfig.RestartPolicy.Name "no"}}.{{.HostConfig.RestartPolicy.MaximumRetryCount}}')
  docker rename -- "$1" "$fenced${policy%.0}" || { halt; docker rename -- "$1" "$fenced${policy%.0}"; }
  name=$fenced${policy%.0}
fi
docker update --restart=no -- "$name"
halt]]
local LIFT = FIND .. [[
if [ "$name" != "$1" ]; then
  docker update --restart="$(printf %s "${name#"$fenced"}" | tr . :)" -- "$name"
  docker rename -- "$name" "$1"
fi
docker start -- "$1"]]
local COMPOSE_PROJECT = FIND .. [[show '{{index .Config.Labels "com.docker.compose.project"}}']]
-- Further arguments: directories of the container. The output is that of the probe of a host.
local PROBE = FIND .. [[
[ "$name" = "$1" ] || echo fenced
state=$(show '{{.State.Pid}} {{.State.Status}}')
pid=${state% *}
[ "${state#* }" != restarting ] || echo starts
[ ! -e /etc/keepalived/keepalived.conf ] || echo keepalived
[ "$pid" != 0 ] || exit 0
echo runs
shift
[ $# -gt 0 ] || set -- /var/lib/mysql
for directory; do
  [ ! -d "/proc/$pid/root$directory" ] ||
    printf '%s %s\n' "$(stat -f -c 'disk %a %S %c %d' "/proc/$pid/root$directory")" "$directory"
done]]
-- A further argument: a script that prints the options of the command line in $line. The option files of a stopped
-- container cannot be evaluated, but its command line overrides them.
local OPTIONS = FIND .. [[
if [ "$(show '{{.State.Status}}')" = running ]; then
  exec docker exec -- "$name" sh -c 'file=$(grep -lszE "(^|/)(mysqld|mariadbd)$" /proc/[0-9]*/cmdline | tail -n 1)
    line=$(tr "\0" " " <"${file:-/dev/null}")
    eval "$1"' sh "$2"
fi
show '{{range .Args}}{{println .}}{{end}}' | grep -iE '^--[a-z_-]*read.only' ||
  { echo "its container does not run, and has no --read-only on its command line" >&2; exit 1; }]]

---@param server mysql_ha.Server
---@param script string
---@param ... string
---@return string[]
local function command(server, script, ...) return { "sh", "-c", script, "sh", server.container, ... } end

--- Kills the server, and keeps Docker from starting it.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param timeout number
function container.raise_fence(ctx, server, timeout)
  local project = server:host():read(command(server, COMPOSE_PROJECT), { timeout = timeout }).stdout:match("%S+")
  server:host():run(command(server, RAISE), { timeout = timeout })
  if project then
    ctx:log(("Warning: the fence of %s does not stop Compose, which finds the container %s by its labels. Until the "
      .. "rejoin, nobody may run `docker compose up`, `start` or `restart` for the project %s there.")
      :format(server.name, server.container, project))
  end
end

--- Why `raise_fence` would fail; nil: it would not.
---@param server mysql_ha.Server
---@return string?
function container.obstacle_to_fence(server)
  local result = server:host():read(command(server, FIND .. CAN_RAISE), { accept = "any" })
  return result.exit_code ~= 0 and (result.stderr:gsub("%s+$", "")) or nil
end

--- Lifts the fence if there is one, and starts the server.
---@param server mysql_ha.Server
---@param timeout number
function container.lift_fence(server, timeout) server:host():run(command(server, LIFT), { timeout = timeout }) end

--- The command that prints "fenced", "keepalived", "starts", "runs" and the free space, each on a line.
---@param server mysql_ha.Server
---@param directories string[]
---@return string[]
function container.probe(server, directories) return command(server, PROBE, unpack(directories)) end

--- The command that prints the read_only options.
---@param server mysql_ha.Server
---@param script string
---@return string[]
function container.options(server, script) return command(server, OPTIONS, script) end

return container
