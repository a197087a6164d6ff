-- An ensemble for ops.test. zk1 leads at first. A member serves 10 seconds after its start, if a majority runs.
-- The answers are those of ZooKeeper 3.8; the lab's tests run the library's shell scripts, which this model only
-- imitates.
local samples, t = require "products.zookeeper.samples", require "ops.test"

local model = { CONFIG = "/etc/zookeeper/conf/zoo.cfg", DATA = "/var/lib/zookeeper",
  SITE = { inventory = "hosts.ini" } }
-- The log with which each member begins, and the one that an empty member gets from the leader.
model.LOG, model.NEW_LOG = samples.log("write", { 1, 1, 5 }), samples.log("synced", { 1, 1, 5 })
local SNAPSHOT = samples.snapshot "tree"
local CONFIG, DATA = model.CONFIG, model.DATA
local CURRENT = DATA .. "/version-2/"

local function move(host, from, to)
  local moved = {}
  for path, content in pairs(host.files) do
    if path:sub(1, #from) == from then moved[path] = content end
  end
  for path, content in pairs(moved) do host.files[path], host.files[to .. path:sub(#from + 1)] = nil, content end
end

local function dd(host)
  return function(argv) return { stdout = argv[4] == "skip=0" and host.files[argv[2]:sub(4)] or "" } end
end

local function run_script(member, argv)
  local host, script, old = member.host, argv[3], DATA .. "/" .. argv[#argv - 1]
  if script:find('mkdir -p -m 0700 "$1$3"', 1, true) then
    host.directories[argv[5] .. argv[7]] = true
    return {}
  end
  t.equal(host.services.zookeeper, "stopped")
  if script:find("touch ", 1, true) then
    move(host, CURRENT, old .. (host.files[old .. "/complete"] and "/version-2.2/" or "/version-2/"))
    host.files[old .. "/complete"], host.files[DATA .. "/myid"] = "", argv[7] .. "\n"
  elseif script:find("incoming", 1, true) then
    move(host, old .. ".incoming/", CURRENT)
  elseif host.files[old .. "/complete"] then
    move(host, CURRENT, old .. "/version-2.2/")
    move(host, old .. "/version-2/", CURRENT)
    host.files[old .. "/complete"] = nil
  end
  return {}
end

--- options: size (3), observers (a set of numbers), version ("3.8.4"). Tests may set these fields of a member: is_cut,
--- is_isolated (from its peers only), zxid, nodes, free, answer (of "srvr"), mntr, conf, and fails_with (a pattern of
--- zoo.cfg with which it does not start).
function model.ensemble(site, options)
  options = options or {}
  local size, observers, voters, lines = options.size or 3, options.observers or {}, 0, {}
  local state = { stops = {}, leader = 1 }
  for i = 1, size do
    lines[i] = ("server.%d=zk%d:2888:3888%s\n"):format(i, i, observers[i] and ":observer" or "")
    voters = voters + (observers[i] and 0 or 1)
  end
  state.config = "tickTime=2000\ndataDir=" .. DATA .. "\nclientPort=2181\n" .. table.concat(lines)

  local function is_up(i) return state[i].host.services.zookeeper == "running" and site:now() >= state[i].up_at end
  local function is_apart(i) return state[i].is_cut or state[i].is_isolated end
  local function has_quorum(without)
    local count = 0
    for i = 1, size do
      count = count + (i ~= without and not observers[i] and is_up(i) and not is_apart(i) and 1 or 0)
    end
    return count > voters / 2
  end
  local function srvr(i)
    local member = state[i]
    if not has_quorum() or member.is_isolated then
      return "This ZooKeeper instance is not currently serving requests\n"
    end
    while not is_up(state.leader) or is_apart(state.leader) or observers[state.leader] do
      state.leader = state.leader % size + 1
    end
    return ("Zookeeper version: %s-9316c2a, built on 2024-02-12 22:16 UTC\nLatency min/avg/max: 0/0.0/0\nReceived: 1\n"
      .. "Sent: 0\nConnections: 1\nOutstanding: 0\nZxid: %s\nMode: %s\nNode count: %d\n"):format(member.version,
      member.zxid, observers[i] and "observer" or state.leader == i and "leader" or "follower", member.nodes)
  end

  for i = 1, size do
    local name = "zk" .. i
    local host = site:host(name)
    local member = { host = host, up_at = 0, starts = 0, version = options.version or "3.8.4", zxid = "0x100000005",
      nodes = 20, free = 50 * 2 ^ 20, loaded = state.config, was_running = true }
    state[i] = member
    host.files[CONFIG], host.files[DATA .. "/myid"], host.services.zookeeper = state.config, i .. "\n", "running"
    host.files[CURRENT .. "log.100000001"], host.files[CURRENT .. "snapshot.0"] = model.LOG, SNAPSHOT
    local release = "/opt/zookeeper-" .. member.version
    host.links["/opt/zookeeper"], host.directories[release] = release, true

    function member.stop() host.services.zookeeper, member.was_running = "stopped", false end
    host.on_service = function(_, verb)
      if member.was_running and verb ~= "start" then
        t.truthy(state.is_restoring or has_quorum(i), "the quorum without " .. name)
        table.insert(state.stops, name)
      end
      if verb == "stop" or verb == "start" and member.was_running then
        member.was_running = verb ~= "stop"
        return
      end
      member.version = host.packages.zookeeper or host.links["/opt/zookeeper"]:match("[%d.]+$")
      member.loaded, member.starts, member.up_at = host.files[CONFIG], member.starts + 1, site:now() + 10
      local has_log, has_snapshot = host.files[CURRENT .. "log.100000001"], host.files[CURRENT .. "snapshot.0"]
      if not has_log then
        t.truthy(state.allows_empty or has_quorum(i), "a quorum that gives the empty member " .. name .. " its data")
        host.files[CURRENT .. "log.100000001"], host.files[CURRENT .. "snapshot.0"] = model.NEW_LOG, SNAPSHOT
      end
      member.was_running = not (member.fails_with and member.loaded:find(member.fails_with))
        and not (has_log and not has_snapshot and not member.version:find("^3%.4"))
      host.services.zookeeper = member.was_running and "running" or "failed"
      if state.on_start then state.on_start(i) end
    end

    site:at("zk"):allow("ask", name .. ":2181", function(_, word)
      if member.is_cut or not is_up(i) then return t.error "zk.unreachable" end
      if word == "srvr" then return member.answer or srvr(i) end
      return member[word] or t.error "zk.word_refused"
    end)
    require "zookeeper.testing.host"(host)
    host:allow("read", t.like "^sh %-c .*acceptedEpoch", function()
      local found = { "data " .. member.free, "log " .. (member.log_free or member.free) }
      for _, file in ipairs { "currentEpoch", "acceptedEpoch" } do
        found[#found + 1] = host.files[CURRENT .. file] and file .. " " .. host.files[CURRENT .. file]
      end
      return { stdout = table.concat(found, "\n") .. "\nend\n" }
    end)
    host:allow("read", t.like "^sh %-c df ", function() return { stdout = ("free %d\n"):format(member.free) } end)
    host:allow("read", t.like "^sh %-c .*/zookeeper%-%[0%-9%].*%.jar", {})
    host:allow("read", t.like "^tail ", function(argv) return { stdout = host.files[argv[5]]:sub(-5) } end)
    host:allow("read", t.like "^grep ", function()
      local socket = "   0: 00000000:0885 00000000:0000 0A 00000000:00000000 00:00000000 00000000   104        0 %d 1\n"
      return { stdout = "0b2e-44\n" .. (is_up(i) and socket:format(7000 + member.starts) or "") }
    end)
    host:allow("read", t.like "^df ", function()
      return { stdout = "Filesystem 1024-blocks Used Available Capacity Mounted on\n"
        .. ("/dev/a 9 1 %d 9%% /\n"):format(member.free) }
    end)
    host:allow("read", t.like "^stat ",
      function() return { stdout = "2049 directory\n" .. (member.stat or "2049 directory\n") } end)
    host:allow("read", t.like "^test %-L ", function(argv) return { exit_code = host.links[argv[3]] and 0 or 1 } end)
    host:allow("read", t.like "^readlink ",
      function(argv) return { stdout = (host.links[argv[4]] or argv[4]) .. "\n" } end)
    host:allow("read", t.like "^find ", function(argv)
      local jar = argv[2] .. "/lib/" .. argv[4]:gsub("%*", "")
      return { stdout = host.files[jar] and jar .. "\n" or "" }
    end)
    host:allow("read", t.like "^dd ", dd(host))
    host:allow("run", t.like "^sh %-e?c .*install %-d", function(argv) return run_script(member, argv) end)
    host:allow("run", t.like "^sh %-c .*clear_out", function(argv) return run_script(member, argv) end)
    host:allow("run", t.like "^rm %-rf ", function(argv)
      move(host, argv[4] .. "/", "/tmp/removed/")
      return {}
    end)
  end
  local here = site:host "local"
  here:allow("read", t.like "^dd ", dd(here))
  here:allow("read", t.like "^sh %-c tail %-c 18 ", function(argv) return { stdout = here.files[argv[5]]:sub(-18) } end)

  --- One field of all members.
  function state.all(field)
    local values = {}
    for i = 1, size do values[i] = state[i][field] end
    return values
  end
  return state
end

--- Runs a procedure that must refuse before its first change. Returns the message.
function model.refused(site, procedure, code)
  local result = site:run(procedure, { inventory = "hosts.ini", fails = code or "procedure.refused" })
  t.equal(result.changes, {})
  return result.error.message
end

function model.contains(text, part) t.truthy(text:find(part, 1, true), ("%q in %q"):format(part, text)) end

return model
