-- Drain a server in HAProxy while steps run, and return it to the load balancer when it is healthy.
local library, param = require "ops.library", require("ops.procedure").param
local hosts, socket = require "everyday.lib.hosts", require "everyday.lib.haproxy.socket"
local layout, states = require "everyday.lib.haproxy.layout", require "everyday.lib.haproxy.states"
local find, is_named, label, ops = layout.find, layout.is_named, layout.label, require "ops"
local list, warn_operator = require "ops.list", require "everyday.lib.warn_operator"

local haproxy = {}

local BACKEND = param.string { optional = true, doc = "the backend; default: every backend that has the server" }
local SOCKET = param.string { default = socket.DEFAULT,
  doc = "a `stats socket` with `level admin`: a path, or HOST:PORT. If the default is missing: that of haproxy.cfg" }
local WHOLE_HOST = param.boolean { default = false,
  doc = "true, for a reboot: drain every entry with the server's address, on any port. Not with `backend`" }

--- The servers that this process drains. Hosts of one batch all read the pool before the first of them is drained.
---@type table<string, boolean?>
local claimed = {}

--- The servers that the operator lets go, although no active server takes over.
---@type table<string, boolean?>
local accepted = {}

---@param balancer any  a handle, or a list of them
---@return any[]
local function list_of(balancer)
  if type(balancer) ~= "table" or getmetatable(balancer) then return { balancer } end
  return balancer[1] and balancer or error("haproxy: the list of balancers is empty", 0)
end

--- Refuses if no healthy server would take over the traffic. A backup server often has only an error page.
---@param ctx any
---@param balancer any
---@param server everyday.HaproxyServer
---@param pool everyday.HaproxyServer[]
---@param leaving table<string, boolean?>  by label
local function refuse_last(ctx, balancer, server, pool, leaving)
  if not server.has_traffic or accepted[label(balancer, server)] then return end
  local others = {}
  for _, other in ipairs(pool) do
    if other.backend == server.backend and other ~= server then
      local obstacle = not other.is_healthy and other.status or leaving[label(balancer, other)] and "in the same batch"
        or other.is_out and "DRAIN" or not other.has_traffic and "at weight 0"
        or other.is_backup and not server.is_backup and "a backup"
      if not obstacle then return end
      others[#others + 1] = other.name .. " is " .. obstacle
    end
  end
  local seen = others[1] and table.concat(others, ", ") or "the only one"
  ctx:refuse(("cannot drain %s, because it is the last healthy server (%s); return another server to the pool, or use"
    .. " smaller batches"):format(label(balancer, server), seen))
end

--- With the default, neither --yes nor a run without a terminal causes an outage.
---@param ctx any
---@param server string  its label
local function ask_about_last(ctx, server)
  if accepted[server] then return end
  local name = "last server " .. server
  local answer = ctx:choose(name, { choices = { "drain", "stop" }, default = "stop",
    text = server .. " is the only active server. Its requests will go to a backup server, or fail. Drain it?" })
  if answer == "stop" then
    ctx:refuse(("cannot drain %s, because it is the last healthy server, apart from backups; to accept that, answer"
      .. " the question %q with drain"):format(server, name))
  end
  accepted[server] = true
end

---@param balancer any
---@param server everyday.HaproxyServer
local function refuse_unchecked(balancer, server)
  if server.is_checked then return end
  error(label(balancer, server) .. " has no health check; add `check` to its `server` line", 0)
end

--- Such a server still answers health checks, so its error rate looks good with any release.
---@param ctx any
---@param balancer any
---@param server everyday.HaproxyServer
local function refuse_idle(ctx, balancer, server)
  local reason = server.is_out and "drained or in maintenance" or server.is_backup and "a backup"
    or server.is_healthy and not server.has_traffic and "at weight 0"
  if not reason then return end
  ctx:refuse(("the canary %s gets no traffic, because it is %s; choose another server")
    :format(label(balancer, server), reason))
end

haproxy.check = library.fn {
  name = "haproxy.check", arguments = { "ctx", "balancer", "options" },
  doc = [[
Check that `haproxy.drained` can drain each of these servers: the socket works, HAProxy knows and checks the server, and
another server is healthy. Call it before the first change, so that a wrong name does not stop the run halfway.]],
  options = { backend = BACKEND, socket = SOCKET, servers = { type = "string[]", doc = "their names" },
    whole_host = WHOLE_HOST,
    canary = param.string { optional = true, doc = "one of them that must get traffic, because you will judge by it" },
    repairs = param.boolean { default = false,
      doc = "true: a server that is down counts as healthy for later batches, because the run stops unless it is" },
    serial = param.integer { default = 1, doc = "how many of them are drained at a time, as in ctx:rolling" } },
  example = [[haproxy.check(ctx, balancer, { backend = "web", servers = { "web1", "web2" } })]],
  run = function(ctx, balancers, options)
    local of_backend = options.backend and " of " .. options.backend or ""
    local alone = ctx:fact("last servers" .. of_backend, function()
      local labels = {}
      for _, balancer in ipairs(list_of(balancers)) do
        for _, name in ipairs(options.servers) do
          local found, pool = layout.to_drain(balancer, options, name)
          for _, server in ipairs(found) do
            local is_last = server.has_traffic and layout.is_alone(server, pool, options.whole_host)
            if is_last then table.insert(labels, label(balancer, server)) end
          end
        end
      end
      return labels
    end, { if_unrecorded = {} })
    for _, server in ipairs(alone) do ask_about_last(ctx, server) end
    for _, balancer in ipairs(options.whole_host and list_of(balancers) or {}) do
      if list.contains(options.servers, hosts.name(balancer)) then
        warn_operator(ctx, ("%s runs HAProxy too. During its reboot, only another balancer can serve its clients")
          :format(hosts.name(balancer)))
      end
    end
    ctx:require("HAProxy can drain each server" .. of_backend, function()
      for _, balancer in ipairs(list_of(balancers)) do
        local batch, earlier = {}, {}
        for i, name in ipairs(options.servers) do
          if (i - 1) % options.serial == 0 then batch = {} end
          local found, pool = layout.to_drain(balancer, options, name)
          for _, other in ipairs(options.repairs and pool or {}) do
            local is_repaired = earlier[label(balancer, other)] and not other.is_healthy and not other.is_out
            if is_repaired then other.is_healthy, other.has_traffic = true, true end
          end
          for _, server in ipairs(found) do
            earlier[label(balancer, server)] = is_named(server, name)
            if is_named(server, name) then refuse_unchecked(balancer, server) end
            if is_named(server, name) and name == options.canary then refuse_idle(ctx, balancer, server) end
            refuse_last(ctx, balancer, server, pool, batch)
            batch[label(balancer, server)] = true
          end
        end
      end
      return true
    end, { recheck = false })  -- each drain has its own check, and this one would count the run's own drains
  end,
}

haproxy.requests = library.fn {
  name = "haproxy.requests", arguments = { "balancer", "options" },
  doc = "Count the requests that a server has got since HAProxy's last reload, without health checks. In TCP mode,"
    .. " count its connections.",
  options = { backend = BACKEND, socket = SOCKET,
    server = param.string { doc = "its name in HAProxy or in the inventory" } },
  example = [[print(haproxy.requests(balancer, { backend = "web", server = "web1" }))]],
  run = function(balancers, options)
    local count = 0
    for _, balancer in ipairs(list_of(balancers)) do
      local found = find(balancer, options.socket, options.backend, options.server)
      for _, server in ipairs(found) do count = count + server.requests end
    end
    return count
  end,
}

--- One backend of one balancer.
---@class everyday.HaproxyEntry
---@field balancer any
---@field name string  of its block
---@field needs_maint boolean?  a drain would not keep all clients away
---@field is_on_server boolean?  this HAProxy runs on the drained machine, so a reboot ends its drain
---@field was_down boolean?
---@field may_stay_down boolean?
---@field state_before string?
---@field read fun(): everyday.HaproxyServer, everyday.HaproxyServer[]

---@param ctx any
---@param balancers any[]
---@param options table
---@return everyday.HaproxyEntry[]
local function entries_of(ctx, balancers, options)
  local entries = {}
  for _, balancer in ipairs(balancers) do
    local on = balancers[2] and " on " .. hosts.name(balancer) or ""
    local backends = { options.backend }
    backends = backends[1] and backends or ctx:fact("backends of " .. options.server .. on, function()
      local names = {}
      for i, server in ipairs((layout.to_drain(balancer, options, options.server))) do
        names[i] = is_named(server, options.server) and server.backend or server.backend .. "/" .. server.name
      end
      return names
    end)
    for i, key in ipairs(backends) do
      local backend, alias = key:match("^(.-)/(.*)$")
      local entry = { balancer = balancer, name = "drained from " .. key:gsub("/", " as ") .. on }
      entry.is_on_server = options.whole_host and hosts.name(balancer) == options.server
      function entry.read()
        local found, pool = find(balancer, options.socket, backend or key, alias or options.server)
        return found[1], pool
      end
      local seen = ctx:fact(entry.name .. " (layout)", function()
        local server, pool = entry.read()
        return {
          needs_maint = options.maint or server.is_sticky or socket.has_stick_table(balancer, options.socket),
          state = server.state,
          was_down = server.status:find("^DOWN") ~= nil,
          last = server.has_traffic and layout.is_alone(server, pool, options.whole_host) and label(balancer, server),
          staying = i == 1 and layout.staying(balancer, options, server.name),
        }
      end, { if_unrecorded = {} })
      for _, other in ipairs(seen.staying or {}) do
        warn_operator(ctx, ("%s has the address of %s, and still gets requests. To drain it too, give `whole_host` and"
          .. " no `backend`"):format(other, options.server))
      end
      if seen.last then ask_about_last(ctx, seen.last) end
      entry.needs_maint, entry.state_before = seen.needs_maint, seen.state
      -- Under another name, it may be a service that has nothing to do with the body.
      entry.was_down, entry.may_stay_down = seen.was_down, options.may_stay_down or alias ~= nil
      table.insert(entries, entry)
    end
  end
  return entries
end

--- A condition that holds if `problem` returns nothing for each entry.
---@param entries everyday.HaproxyEntry[]
---@param problem fun(server: everyday.HaproxyServer, entry: everyday.HaproxyEntry): string|false
---@return fun(): boolean, string?
local function none_has(entries, problem)
  return function()
    for _, entry in ipairs(entries) do
      local server = entry.read()
      local seen = problem(server, entry)
      if seen then return false, label(entry.balancer, server) .. " " .. seen end
    end
    return true, nil
  end
end

---@param server everyday.HaproxyServer
---@return string|false
local function sessions(server) return server.sessions > 0 and ("has %d open sessions"):format(server.sessions) end

---@param server everyday.HaproxyServer
---@param entry everyday.HaproxyEntry
---@return string|false
local function lost_drain(server, entry)
  local is_out = server.in_maintenance or server.is_out and not entry.needs_maint
  return not is_out and "is no longer drained, perhaps after a reload of HAProxy; a resume drains it again"
end

--- A rollback cannot make a server healthier than it was, and HAProxy sends it no traffic while it is down. The flag
--- also applies to the wait in `leave`.
---@param server everyday.HaproxyServer
---@param entry everyday.HaproxyEntry
---@return string|false
local function failed_check_in_rollback(server, entry)
  entry.may_stay_down = true
  return states.failed_check(server, entry)
end

--- After a reboot, sshd may answer before HAProxy does.
---@param entry everyday.HaproxyEntry
---@param options table
local function await_socket(entry, options)
  ops.wait_until(function()
    local server, failure = ops.try(entry.read, { "ssh.exit" })
    return server ~= nil, not server and failure.message or nil
  end, { timeout = options.timeout, what = "HAProxy on " .. hosts.name(entry.balancer) })
end

---@param ctx any
---@param entries everyday.HaproxyEntry[]
---@param entry everyday.HaproxyEntry
---@param options table
---@return table  DuringOptions
local function drain(ctx, entries, entry, options)
  local function make_ready()
    local server = entry.read()
    local stays = server.state == "maint" and not (ctx.planning and entry.needs_maint)
    if not stays then socket.set(ctx, entry.balancer, options.socket, server, "state ready") end
    claimed[label(entry.balancer, server)] = nil
  end
  local function leave_maint(state_before, s)
    states.end_maint(ctx, entry, options, s.attempt)
    if state_before ~= "drain" then make_ready() end
  end
  local has_been_down = list.filter(entries, function(each) return each.was_down end)[1]
  return {
    repeatable = true, timeout = options.timeout,
    -- The body's own reboot ends this drain, which does not make the body's work outdated.
    recheck = not entry.is_on_server,
    active = function()
      local state = entry.read().state
      return state == "maint" or state == "drain" and not entry.needs_maint
    end,
    enter = function()
      -- All entries, so that a refusal leaves none of them drained.
      for _, each in ipairs(entries) do
        local server, pool = each.read()
        if is_named(server, options.server) then refuse_unchecked(each.balancer, server) end
        refuse_last(ctx, each.balancer, server, pool, claimed)
      end
      local server, pool = entry.read()
      refuse_last(ctx, entry.balancer, server, pool, claimed)
      claimed[label(entry.balancer, server)] = not ctx.planning
      -- A fact, because an `enter` that is repeated after a crash finds its own drain.
      local before = entry.needs_maint and ctx:fact("state before", function() return server.state end) or nil
      states.take_out(ctx, entry, server, options)
      return before
    end,
    find_value = entry.needs_maint and function() return entry.state_before end or nil,
    verify = none_has(entries, states.failed_check),
    verify_undo = has_been_down and none_has(entries, failed_check_in_rollback) or nil,
    leave = entry.needs_maint and leave_maint or make_ready,
  }
end

haproxy.drained = library.fn {
  name = "haproxy.drained", arguments = { "ctx", "balancer", "options", "body" },
  doc = [[
Drain a server, wait until its sessions have ended, and run the body. The server gets traffic again when HAProxy's
health check passes. After a failure it stays drained; `opshost help blocks` has the rules. `balancer` is a host with
socat, or a list of such hosts. The procedure needs `uses = { ssh = "change" }`.

- The last healthy server of a backend is refused. Backup servers, and servers that this run is draining, do not count.
  If the backend has no other active server at all, you are asked; `--yes` does not answer that.
  Two runs that drain at the same moment do not see each other.
- Without `backend`, entries with the same address and another name are drained too. A warning names those that stay.
- A name that HAProxy does not have is looked up in the inventory, and the server with that IP address is drained.
- A rollback needs no health check of a server that was down before.
- With `whole_host`, a HAProxy on the drained machine itself may forget the drain, as it does in a reboot.
- A server that somebody else has drained or put into maintenance stays so.
- If the body has changed something, the server is marked as down, so that only health checks after the change count.
- A reload of HAProxy ends a drain, unless HAProxy loads a `server-state-file`. The run then stops before its next
  change, and a resume drains the server again.
- Clients with a cookie or a stick table entry still reach a drained server. So the body runs in the state `maint` if
  the server has a cookie, has got such requests, or HAProxy has a stick table. A second `maint`, which a colleague sets
  meanwhile, cannot be detected.]],
  options = {
    backend = BACKEND, socket = SOCKET, server = param.string { doc = "its name in HAProxy or in the inventory" },
    whole_host = WHOLE_HOST,
    maint = param.boolean { default = false, doc = "true: always use the state `maint`, as `use-server` rules need" },
    may_stay_down = param.boolean { default = false,
      doc = "true: skip the health check where it was down before, as a replica is in the backend for the primary" },
    open_sessions = param.choice { choices = { "fail", "continue" }, default = "fail",
      doc = "what to do after `drain_timeout`; continue: for event streams and WebSockets" },
    drain_timeout = param.duration { default = "5m", doc = "how long its sessions may take to end" },
    timeout = param.duration { default = "2m", doc = "how long it may take to become healthy after the body" },
  },
  example = [[
local balancer = ssh.connect { host = "lb1", as_user = "root" }
haproxy.drained(ctx, balancer, { backend = "web", server = "web1" }, function()
  ctx:step("restart", function() service.restart(host, "shop") end)
end)]],
  run = function(ctx, balancers, options, body)
    local entries, result = entries_of(ctx, list_of(balancers), options), nil
    -- HAProxy's status can be older than the last change by several check intervals.
    local check_again = { repeatable = true, impact = "none", run = function()
      for _, entry in ipairs(entries) do
        if entry.is_on_server and not ctx.planning then await_socket(entry, options) end
        local server = entry.read()
        if server.check ~= "" and not server.in_maintenance and not entry.needs_maint then
          socket.set(ctx, entry.balancer, options.socket, server, "health down")
        end
      end
    end }
    -- Each entry has its own block, because a colleague may have drained only one of them.
    local function within(i)
      if entries[i] then
        return ctx:during(entries[i].name, drain(ctx, entries, entries[i], options), function() within(i + 1) end)
      end
      local awaited = options.open_sessions == "fail" and entries or {}
      ctx:wait("no open sessions", none_has(awaited, sessions), { timeout = options.drain_timeout })
      -- A plan has not drained the server, and must not report the drain as lost.
      local guarded = ctx.planning and {} or list.filter(entries, function(entry) return not entry.is_on_server end)
      ctx:guard(options.server .. " is drained", none_has(guarded, lost_drain), function()
        ctx:handler("restart the health check", check_again, function() result = body() end)
      end, { in_rollback = true })
    end
    within(1)
    return result
  end,
}

return haproxy
