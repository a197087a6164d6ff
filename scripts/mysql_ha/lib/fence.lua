-- Keeps a failed primary from acknowledging writes, even if it thaws or its host reboots.
local ops, service, ssh = require "ops", require "ops.service", require "ssh"
local boot, clients = require "mysql_ha.lib.boot", require "mysql_ha.lib.clients"
local container, library = require "mysql_ha.lib.container", require "mysql_ha.library"
local probe, settings = require "mysql_ha.lib.evidence.probe", library.settings
local start_watch = require "mysql_ha.lib.server.start_watch"

local fence = {}

-- The scripts get the service and the port. A clean shutdown would wait for a frozen server, and would acknowledge the
-- commits that wait for a replica. Unlike `systemctl mask`, the drop-in also works for a unit whose file is in /etc.
-- With a third argument, KILL does not keep the server from starting.
-- Without systemd, KILL ends mysqld_safe first, because that would restart the server.
local FILES = 'set -e; block=/etc/systemd/system/${1%.service}.service.d/opshost-fence.conf script=/etc/init.d/$1\n'
local KILL = boot.FIND_SERVER .. FILES .. [[
if [ -d /run/systemd/system ]; then
  systemctl cat -- "$1" >/dev/null
  if [ -z "$3" ]; then
    mkdir -p "${block%/*}"
    printf '%s\n' '# mysql_ha.rejoin removes this fence.' '[Unit]' 'AssertPathExists=!/' >"$block"
    sync "$block" "${block%/*}"
    systemctl daemon-reload
  fi
  ! systemctl is-active --quiet -- "$1" || systemctl kill --signal=KILL -- "$1"
  exec systemctl stop -- "$1"
fi
for pid in $(servers "$@"); do
  parent=$(awk '/^PPid:/ { print $2 }' "/proc/$pid/status")
  ! grep -qaE '(mysqld_|mariadbd-)safe' "/proc/$parent/cmdline" || kill -KILL "$parent"
  kill -KILL "$pid"
done
while [ -n "$(servers "$@")" ]; do sleep 0.1; done
for _ in 1 2 3 4 5 6 7 8 9 10; do
  if [ ! -x "$script" ] || ! "$script" status >/dev/null; then
    [ -z "$3" ] || exit 0
    chmod a-x "$script"
    exec sync "$script"
  fi
  sleep 0.2
done
echo "$1 still runs, and not on the port $2" >&2
exit 1]]
--- A shell function that succeeds if the service $1 is fenced.
fence.IS_RAISED = "is_fenced() (\n" .. FILES .. [[
if [ -d /run/systemd/system ]; then [ -e "$block" ]; else [ -e "$script" ] && [ ! -x "$script" ]; fi
)
]]
local START = FILES .. [[
if [ ! -d /run/systemd/system ]; then chmod a+x "$script"; exec service "$1" start; fi
rm -f "$block"
systemctl daemon-reload
! systemctl is-failed --quiet -- "$1" || systemctl reset-failed -- "$1"
systemctl start -- "$1"]]

---@param server mysql_ha.Server
---@param script string
---@param timeout number
---@param argument string?
local function run(server, script, timeout, argument)
  server:host():run({ "sh", "-c", script, "sh", server.service, tostring(server.own_port), argument },
    { timeout = timeout })
end

---@param server mysql_ha.Server
---@return table
local function hook_arguments(server) return { server = server.name, address = server.address, port = server.port } end

--- Whether its host shows a fence.
---@param server mysql_ha.Server
---@return boolean
function fence.is_raised(server)
  if server.container then return server:host():read(container.probe(server, {})).stdout:find("^fenced\n") ~= nil end
  return server.service ~= nil and server:host():read({ "sh", "-c", fence.IS_RAISED .. 'is_fenced "$1"', "sh",
    server.service }, { accept = { 0, 1 } }).exit_code == 0
end

--- Steps that fence a server: by the site's hook, else by ssh, else by the operator. The site's own stop command is no
--- fence: it may shut down cleanly, and opshost cannot keep a cluster manager from starting the server again.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
function fence.raise(ctx, server)
  if not clients.hook(ctx, "fence", hook_arguments(server)) then
    local is_killed, failure
    local name = server.service or server.container and "the container " .. server.container
    if name then
      is_killed, failure = ctx:try("fence by ssh", function()
        ctx:step("kill", {
          title = ("kill %s on %s, and keep it from starting"):format(name, server.name), repeatable = true,
          run = function()
            probe.require_host(server)
            if server.container then
              container.raise_fence(ctx, server, settings.times.statement)
            else
              run(server, KILL, settings.times.statement)
            end
            -- Otherwise the virtual address could stay on the host of the killed server.
            if settings.keepalived then service.stop(server:host(), "keepalived") end
          end,
        })
        return true
      end, { "ssh.*", "service.*" })
    end
    if not is_killed then
      ctx:manual("fence", { answer = "fenced", text = ("%sPower off %s, or kill its server with SIGKILL. It must not "
        .. "continue later, as a frozen or disconnected server would.")
        :format(failure and failure.message .. ". " or "", server.name) })
    end
  end
  -- A hook or the operator may report a fence that has not worked. A promotion would then give two primaries.
  ctx:wait(server.name .. " takes no writes", function()
    local is_writable = probe.is_writable(server)
    return not is_writable, is_writable and server.name .. " is still writable" or "it is down or read-only"
  end, { timeout = settings.times.attach })
end

--- The site's hook may power the host off, and its binary log with it. So these steps first kill the server by ssh,
--- and the caller raises the fence when it has read the log.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@return boolean  false: nothing was killed, and the fence is needed now
function fence.kill_before_hook(ctx, server)
  if not library:hook("mysql_ha.fence") or not server.service then return false end
  local _, failure = ctx:try("kill before the hook", function()
    ctx:step("kill", { title = ("kill %s on %s"):format(server.service, server.name), repeatable = true,
      run = function() run(server, KILL, settings.times.statement, "only") end })
  end, { "ssh.*" })
  return not failure
end

--- Steps that fence further servers, which do not answer and may be writable.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param names string[]?
function fence.raise_all(ctx, group, names)
  for _, name in ipairs(names or {}) do
    ctx:group("fence " .. name, function() fence.raise(ctx, group:get(name)) end)
  end
end

--- Waits inside the step that starts the server, so that a resume starts it again if it has exited.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param send fun(control: shared.Service)
local function start_and_wait(ctx, server, send)
  local watch = start_watch(ctx, server)
  watch:send(function() send(watch.control) end)
  if not watch:is_watching() then return end
  ops.wait_until(watch:checking(function() return server:answers() end),
    { timeout = settings.times.start, every = "200ms", what = "the start of " .. server.name })
end

--- The options of a stopped container, or of the site's command, may be unknown. Then a person has to vouch for them,
--- which --yes does not: a former primary that starts writable takes writes beside the new one.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
local function start_without_service(ctx, server)
  local unknown = ctx:fact("options of " .. server.name, function()
    local is_read_only, seen = boot.is_read_only(server)
    return is_read_only == nil and seen
  end)
  if unknown then
    ctx:manual("read_only of " .. server.name, { answer = "read-only", text = ("The options of %s cannot be read: %s. "
      .. "Make sure that it starts with read_only = ON."):format(server.name, unknown) })
  end
  ctx:step("start " .. server.name, { repeatable = true,
    title = server.container and "lift the fence, and start the container " .. server.container or nil,
    run = function()
      start_and_wait(ctx, server, function(control)
        if server.container then return container.lift_fence(server, settings.times.start) end
        control:start(settings.times.start)
      end)
    end })
end

--- Steps that start a server which does not answer, also a fenced one.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param before function?  steps just before the start, so that a refusal has changed nothing
---@param is_only_killed boolean?  true: its host runs, and the site's fence may never have been raised. The hook, which
---  may only power the host on, is then not enough
function fence.lift(ctx, server, before, is_only_killed)
  if ctx:fact(server.name .. " answers", function() return (server:answers()) end) then return end
  if before and library:hook("mysql_ha.unfence") then before() end
  if not clients.hook(ctx, "unfence", hook_arguments(server)) or is_only_killed then
    -- A former primary that starts writable would take writes beside the new one.
    ctx:require(server.name .. " can start read-only", function()
      if not server.runner then
        return server:answers(), "it does not answer, and opshost has no ssh to it. Start it with --read-only, then "
          .. "run this command again"
      end
      if not server:host():alive() then return false, "its host is down. Boot it, then run this command again" end
      local is_read_only, seen = boot.is_read_only(server)
      return is_read_only == true or is_read_only == nil and not server.service or server:answers(),
        seen .. ". Add read_only to its option file, or start it yourself with --read-only; then run this command again"
    end)
    if before then before() end
    if server.service then
      ctx:step("start " .. server.name, { repeatable = true, title = "lift the fence, and start " .. server.service,
        run = function()
          start_and_wait(ctx, server, function()
            service.with_log(server:host(), server.service, function() run(server, START, settings.times.start) end)
          end)
        end })
    elseif server.runner then
      start_without_service(ctx, server)
    end
  end
  ctx:wait(server.name .. " has started", function() return server:answers() end,
    { timeout = settings.times.start, every = "200ms" })
end

--- A step that starts keepalived again on a former primary. Call it when the server is a replica.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
function fence.restore_keepalived(ctx, server)
  if not settings.keepalived then return end
  local host = ssh.connect { host = server.name, as_user = "root" }
  ctx:step("start keepalived", { repeatable = true, run = function()
    if host:exists("/etc/keepalived/keepalived.conf") then service.start(host, "keepalived") end
  end })
end

return fence
