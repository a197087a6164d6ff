-- A stand-in for the probes that the library runs on a member's host, for offline tests of procedures that use it.
local library, t = require "ops.library", require "ops.test"

--- How each probe's script can be recognised, and what it prints if it finds no problem.
local PROBES = {
  ["echo listed"] = "listed\n",  -- lib/process.lua: the servers' processes
  ["/net/tcp6\"; :"] = "",  -- lib/process.lua: the listeners of a port
  ["room data "] = "data 52428800\nlog 52428800\nend\n",  -- lib/survey/disk.lua
  ["setpriv "] = "checked\n",  -- lib/checks/access.lua
  ["/dev/tcp/"] = "",  -- shared/lib/zookeeper_links.lua
  ["finder=$3; "] = "",  -- shared/lib/server/log.lua
}

return library.fn {
  name = "testing.host", arguments = { "host" },
  doc = [[
Answer the library's probes on `host`, which is a `site:host` with a zoo.cfg. They find no problem: the disk has room,
the server's user can write, and the peers' ports are reachable. The test answers `zk.ask` itself.]],
  example = [[require "zookeeper.testing.host"(site:host "zk1")]],
  run = function(host)
    for pattern, stdout in pairs(PROBES) do host:allow("read", t.like("^sh %-c .*" .. pattern), { stdout = stdout }) end
  end,
}
