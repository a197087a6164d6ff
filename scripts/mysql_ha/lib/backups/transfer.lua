-- Streams bytes between a database host and the repository or the target of a rebuild, over TLS with a key that only
-- this transfer uses. The database host listens on `backup_port`. If this machine cannot reach that port, it uses ssh.
local ops, tools = require "ops", require "shared.tools"
local settings, text = require("mysql_ha.library").settings, require "ops.text"

local transfer = {}

--- Bash functions for scripts that outlive a killed opshost, and may then hold a port or a lock of the server.
--- `end_earlier NAME` ends the script that has called `begin NAME`.
transfer.PROCESSES = [=[
state() { cut -d ' ' -f 3,5,22 "/proc/$1/stat" 2>/dev/null | grep -v '^Z' | cut -d ' ' -f 2-; }
end_earlier() {
  local pid known
  read -r pid known 2>/dev/null <"/run/opshost-$1" || return 0
  while [[ $(state "$pid") == "$known" ]]; do kill -- "-${known% *}" || true; sleep 0.1; done
  rm -f "/run/opshost-$1"
}
begin() { echo "$$ $(state $$)" >"/run/opshost-$1"; }
]=]

-- One end. Arguments: DIRECTION and those of the script. Reads the address of socat, the seconds to wait for the
-- other end, an optional input, and the key. The script begins only once there is a connection. Both ends print
-- "N bytes", because socat takes a cut stream for a complete one.
local END = [=[
set -euo pipefail
umask 077
export LC_ALL=C
folder=$(mktemp -d) link=
trap 'set +e; kill $link 2>/dev/null; sed -n "s/.*] E /socat: /p" "$folder/log" >&2; rm -rf "$folder" ${mark:-}' EXIT
key=$folder/key
read -r peer patience
cat >"$key"
sed -n 's/^> //p' "$key" >"$folder/input"
mkfifo "$folder/stream"
: >"$folder/log"
socat=(socat -d -d -lf "$folder/log" -b 262144) peer+=,cert=$key,cafile=$key,verify=1,commonname=opshost
if [[ $1 == sends ]]; then
  "${socat[@]}" -t 86400 - "$peer" <"$folder/stream" & link=$!
  exec 8>"$folder/stream"
else
  "${socat[@]}" -u "$peer" - >"$folder/stream" & link=$!
  exec 8<"$folder/stream"
fi
shift
SECONDS=0
while kill -0 $link 2>/dev/null && ! grep -q 'starting data transfer' "$folder/log"; do
  ((SECONDS <= patience)) || { echo "no connection" >&2; exit 1; }
  sleep 0.02
done
grep -q 'starting data transfer' "$folder/log"
rm "$key"
input() { cat "$folder/input"; }
send() { dd bs=1M >&8; }
receive() { dd bs=1M "$@" <&8; }
(
%s
)
exec 8>&-
wait $link
link=]=]
-- Arguments: NAME PORT, in hex. Prints nothing if another program than an earlier transfer listens there.
local NEW_KEY = [[
[ ! -e "/run/opshost-$0" ] && grep -qsE "^ *[0-9]+: [0-9A-F]+:$1 [0:]+ 0A " /proc/net/tcp /proc/net/tcp6 ||
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=opshost -keyout -]]
local COUNT = "\n(%d+) bytes? [^\n]*copied"
-- An end gives up after two minutes without an answer. The last option is TCP_USER_TIMEOUT, for an end that sends.
local KEEPALIVE = "keepalive,keepidle=30,keepintvl=10,setsockopt-int=6:18:120000"
-- Seconds to wait for a connection: if the tunnel remains to be tried, and if nothing does.
local FIRST_TRY, LAST_TRY = 1, 15
-- The servers whose port this machine has not reached.
local is_closed = {}

---@class mysql_ha.Transfer
---@field name string  a later transfer of this name on the database host ends this one
---@field on_server string[]  a bash script and its arguments; it calls `send` or `receive`
---@field in_repository string[]  the other end
---@field to_server boolean?  true: the repository sends
---@field input string?  what `input` prints in the repository

--- Why nothing can be streamed; nil: it can.
---@param server mysql_ha.Server
---@param repository mysql_ha.Repository
---@param programs string  further ones that the database host needs
---@return string?
function transfer.obstacle(server, repository, programs)
  local missing = tools.missing(server:host(), "bash flock openssl socat " .. programs)
  if missing then return ("programs on %s are %s"):format(server.name, missing) end
  missing = tools.problem(repository:read(tools.command "socat").stdout)
  return missing and ("programs on the machine of %s are %s"):format(repository.name, missing)
end

---@class mysql_ha.Peer  The end that connects. A repository is one.
---@field name string
---@field host any  an ssh connection; nil: this machine
---@field run fun(self: any, script: string, arguments: string[], stdin: any?, accept: "any"?): table

--- A script that first ends an earlier one of its name.
---@param script string
---@return string
local function marked(script)
  return transfer.PROCESSES .. 'end_earlier "$0"; begin "$0"; mark=/run/opshost-$0\n' .. script
end

--- A database host as one end.
---@param server mysql_ha.Server
---@param name string  a later script of this name ends an earlier one
---@return mysql_ha.Peer
function transfer.peer(server, name)
  local peer = { name = server.name, host = server:host() }
  function peer.run(_, script, arguments, stdin, accept)
    return peer.host:run({ "bash", "-c", marked(script), name, unpack(arguments) },
      { stdin = stdin, repeatable = true, tracked = false, timeout = settings.times.copy, accept = accept })
  end
  return peer
end

--- Ends the script of that name, if it has outlived its run.
---@param server mysql_ha.Server
---@param name string
function transfer.cancel(server, name)
  server:host():run({ "bash", "-c", transfer.PROCESSES .. 'end_earlier "$0"', name }, { repeatable = true })
end

--- Runs both ends once.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param repository mysql_ha.Repository|mysql_ha.Peer
---@param parts mysql_ha.Transfer
---@param is_tunnelled boolean
---@param patience integer
---@return table  the result on the database host; nil in a plan
---@return table  the one in the repository
local function attempt(ctx, server, repository, parts, is_tunnelled, patience)
  local host, port = server:host(), settings.backup_port
  local key = host:read({ "sh", "-c", NEW_KEY, parts.name, ("%04X"):format(port) }).stdout
  if key == "" and not ctx.planning then
    ctx:fail(("the port %d of %s is in use; `ss -ltnp` there shows by what. End that program and resume, or name a "
      .. "free port in settings.mysql_ha.backup_port"):format(port, server.name))
  end
  local tunnel = is_tunnelled and host:forward { host = "127.0.0.1", port = port } or nil
  -- A host may not know the address by which others reach it, so it listens on all.
  local address, option = server.address, ""
  if tunnel then
    address, option = "127.0.0.1", ",bind=127.0.0.1"
  elseif address:find(":") then
    address, option = "[" .. address .. "]", ",pf=ip6"
  end
  local listen = ("OPENSSL-LISTEN:%d%s,reuseaddr,%s %d\n"):format(port, option, KEEPALIVE, patience)
  local connect = ("OPENSSL:%s:%d,forever,interval=0.05,%s %d\n"):format(address, tunnel and tunnel:port() or port,
    KEEPALIVE, patience)
  ---@return table
  local function on_server()
    return transfer.peer(server, parts.name):run(END:format(parts.on_server[1]),
      { parts.to_server and "receives" or "sends", unpack(parts.on_server, 2) }, ops.secret.hide(listen .. key), "any")
  end
  ---@return table
  local function in_repository()
    return repository:run(END:format(parts.in_repository[1]),
      { parts.to_server and "sends" or "receives", unpack(parts.in_repository, 2) },
      ops.secret.hide(connect .. (parts.input or ""):gsub("[^\n]+", "> %0") .. key), "any")
  end
  local far, near
  if ctx.planning then
    -- The page of a plan would name the fibers.
    on_server()
    in_repository()
  else
    ops.group(function(fibers)
      fibers:spawn(function() far = on_server() end)
      fibers:spawn(function() near = in_repository() end)
    end)
  end
  if tunnel then tunnel:close() end
  return far, near
end

---@param name string
---@param result table
---@return string
local function complaint(name, result)
  if result.exit_code == 0 then return "" end
  local said = ("\n" .. result.stderr:sub(-600)):gsub("\n[%d+]+ records [^\n]*", ""):gsub(COUNT .. "[^\n]*", "")
    :gsub("[^\n]* Streaming [^\n]*\n", ""):gsub("[^\n]*%.%.%.done\n", ""):gsub("\a", "")
  return (" On %s (%s): %s."):format(name, result.exit_code and "exit code " .. result.exit_code or "killed",
    (text.trim(said):gsub("\n", "; ")))
end

---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param repository mysql_ha.Repository|mysql_ha.Peer
---@param parts mysql_ha.Transfer
---@return { stdout: string, stderr: string }?  the output is that of the database host; nil in a plan
function transfer.run(ctx, server, repository, parts)
  local port = settings.backup_port
  -- The tunnel encrypts everything again, which takes twice as long.
  local is_tunnelled = not repository.host and (server.route ~= nil or is_closed[server.name] == true)
  local is_last = is_tunnelled or repository.host ~= nil
  local far, near = attempt(ctx, server, repository, parts, is_tunnelled, is_last and LAST_TRY or FIRST_TRY)
  if ctx.planning then return nil end
  -- The tools log each table. Their verdict comes last.
  far.stderr, near.stderr = far.stderr_tail or far.stderr, near.stderr_tail or near.stderr
  local is_unconnected = far.stderr:find("^no connection") and near.stderr:find("^no connection")
  if not is_last and is_unconnected then
    is_closed[server.name] = true
    return transfer.run(ctx, server, repository, parts)
  end
  if is_unconnected then
    ctx:fail(("the machine of %s has not reached the port %d of %s within %d s. %s"):format(repository.name, port,
      server.name, LAST_TRY, is_tunnelled and "Allow TCP forwarding in its sshd, and resume"
      or "Open that port in the firewalls and resume, or name an open one in settings.mysql_ha.backup_port"))
  end
  local problems = complaint(repository.name, near) .. complaint(server.name, far)
  if problems ~= "" then
    ctx:fail(("the transfer between %s and %s has failed.%s %s, then resume"):format(server.name, repository.name,
      problems, problems:find("No space left") and "Free space there" or "Remove the cause"))
  end
  local here, there = ("\n" .. far.stderr):match(COUNT), ("\n" .. near.stderr):match(COUNT)
  if not here or here ~= there then
    ctx:fail(("the transfer was cut: %s has counted %s bytes, and %s %s. Check the network, then resume"):format(
      server.name, here or "no", repository.name, there or "none"))
  end
  return far
end

return transfer
