-- What the host of a server shows: whether the server runs, a fence, keepalived, and full disks.
local container, ops = require "mysql_ha.lib.container", require "ops"
local boot, fence = require "mysql_ha.lib.boot", require "mysql_ha.lib.fence"
local probe, settings = require "mysql_ha.lib.evidence.probe", require("mysql_ha.library").settings

-- Less than this does not hold the next extension of a tablespace.
local FULL_BELOW_KIB = 4096

local NO_ANSWER = { ["ssh.unreachable"] = true, ["ssh.lost"] = true, ["deadline.exceeded"] = true }

-- Arguments: SERVICE PORT DIRECTORY... A server works in its data directory, so that is known even if it hangs.
local PROBE = boot.FIND_SERVER .. boot.FIND_STARTING .. fence.IS_RAISED .. [[
[ -z "$(starting "$@")" ] || echo starts
pid=$(servers "$@" | head -n 1)
! is_fenced "$1" || echo fenced
shift 2
[ -z "$pid" ] || { echo runs; set -- "$@" "/proc/$pid/cwd"; }
[ ! -e /etc/keepalived/keepalived.conf ] || echo keepalived
[ $# -gt 0 ] || set -- /var/lib/mysql
for directory; do
  [ ! -d "$directory" ] || stat -f -c "disk %a %S %c %d $(readlink -f "$directory" | sed 's/%/%%/g')" "$directory"
done]]

---@param output string
---@return string?
local function full_disk(output)
  for blocks, size, inodes, free_inodes, directory in output:gmatch("disk (%d+) (%d+) (%d+) (%d+) ([^\n]*)") do
    local free = math.floor(blocks * size / 1024)
    if free < FULL_BELOW_KIB then return ("%s has %d KiB free"):format(directory, free) end
    if inodes ~= "0" and free_inodes == "0" then return directory .. " has no free inodes" end
  end
  return nil
end

--- Adds to the facts of a member.
---@param server mysql_ha.Server
---@param member mysql_ha.Member
---@param directories string[]  in which the server writes
return function(server, member, directories)
  local earlier = probe.take_failure(server)
  local result, failure = ops.try(function()
    -- A host whose server answers gets more time.
    if earlier and not (member.id and earlier.code == "deadline.exceeded") then error(earlier, 0) end
    return ops.deadline((member.id and 2 or 1) * settings.times.query, function()
      return server:host():read(server.container and container.probe(server, directories)
        or { "sh", "-c", PROBE, "sh", server.service or "", tostring(server.own_port), unpack(directories) })
    end)
  end, { "ssh.*", "deadline.exceeded" })
  -- An open connection to a host that is off ends with a timeout, as that to a frozen server does.
  if failure and member.state == "hanging" and not member.id then member.state = "down" end
  server.is_off = failure ~= nil and member.state == "down"
  member.is_unreachable = server.is_off and NO_ANSWER[failure.code] or nil
  if failure then
    member.unread = member.unread or ("the disks of %s cannot be checked, and opshost could not fence it: %s")
      :format(member.name, failure.message)
    return
  end
  local output = "\n" .. result.stdout
  local runs = output:find("\nruns\n", 1, true) ~= nil
  member.has_ssh = server.has_files or nil
  member.has_keepalived = output:find("\nkeepalived\n", 1, true) ~= nil
  member.is_fenced = output:find("\nfenced\n", 1, true) ~= nil
  member.disk = full_disk(output) or member.disk
  if member.state == "down" or member.state == "hanging" then
    -- A server that is starting may soon take writes, so a failover has to fence it.
    local starts = output:find("\nstarts\n", 1, true) ~= nil
    member.state, member.is_stopped = runs and "hanging" or "down", not runs and not starts
    member.is_starting = starts or nil
  end
end
