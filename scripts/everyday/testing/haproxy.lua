-- A stand-in for HAProxy's admin socket, for offline tests of procedures that use everyday.haproxy.
local library, t = require "ops.library", require "ops.test"

local ADMIN_STATE = { ready = 0, maint = 1, drain = 8 }

---@param backends table<string, table<string, table>>
---@return string
local function report(backends)
  local rows, states = {}, {}
  for backend, servers in pairs(backends) do
    for name, server in pairs(servers) do
      local is_up = server.healthy and server.state ~= "maint"
      local status = server.state == "maint" and "MAINT" or not is_up and "DOWN" or server.state == "drain" and "DRAIN"
      local check = server.state == "maint" and "" or server.healthy and "L7OK" or "L4CON"
      rows[#rows + 1] = ("%s,%s,0,%d,%s,1,%d,,%s,%s,%d,\n"):format(backend, name, server.sessions, status or "UP",
        server.backup and 1 or 0, check, server.cookie or "", server.requests or 0)
      states[#states + 1] = ("1 %s 1 %s %s %d %d 1 1 0 6 3 4 6\n"):format(backend, name, server.address or "-",
        is_up and 2 or 0, ADMIN_STATE[server.state])
    end
  end
  table.sort(rows)
  table.sort(states)
  return "admin\n\n# pxname,svname,qcur,scur,status,weight,bck,tracked,check_status,cookie,stot,\n"
    .. table.concat(rows)
    .. "\n1\n# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state\n" .. table.concat(states) .. "\n"
end

return library.fn {
  name = "testing.haproxy", arguments = { "balancer", "options" },
  doc = [[
Answer the calls of `everyday.haproxy` on `balancer`, which is a `site:host` or a `site:at`. Returns a table of
backends, each a table of servers. The test can read and set a server's fields: `state` ("ready", "drain" or "maint"),
`healthy`, `sessions`, `backup`, `address`, `cookie`, and the counter `requests`.]],
  options = { backends = { type = "table<string, string[]>", doc = "the servers of each backend" } },
  example = [[
local pool = require "everyday.testing.haproxy"(site:host "lb1", { backends = { web = { "web1", "web2" } } }).web
pool.web2.healthy = false]],
  run = function(balancer, options)
    local backends = {}
    for backend, names in pairs(options.backends) do
      backends[backend] = {}
      for _, name in ipairs(names) do backends[backend][name] = { state = "ready", healthy = true, sessions = 0 } end
    end
    local socat = t.like "^socat .* stdio [%l-]+:"
    balancer:allow("read", socat, function() return { stdout = report(backends) } end)
    -- It has no stick table, and no process from before a reload.
    balancer:allow("read", t.like '^sh %-c echo "show table" | socat ', {})
    balancer:allow("read", t.like '^sh %-c pid=$%(echo "show info" | socat ', {})
    balancer:allow("run", socat, function(_, how)
      local backend, name, setting, value = how.stdin:match("^set server (%S+)/(%S+) (%a+) (%a+)[;\n]")
      local server = (backends[backend] or {})[name]
      if not server then return { stdout = "No such server.\n\n" } end
      if setting == "state" then server.state = value end
      return { stdout = "\n" }
    end)
    return backends
  end,
}
