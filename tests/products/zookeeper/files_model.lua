-- Gives the members of model.lua epoch files and logs of a test's choice, and the faults that lib/survey looks for.
local model, samples = require "products.zookeeper.model", require "products.zookeeper.samples"
local t = require "ops.test"

local files_model = { CURRENT = model.DATA .. "/version-2/" }
local CURRENT = files_model.CURRENT

--- Replaces a member's files. Each log is a list of { epoch, first, last }; log.100000001 is the model's mark for
--- "has data", so it is always the first.
function files_model.give(member, epoch, ...)
  local files = member.host.files
  for path in pairs(files) do
    if path:sub(1, #CURRENT) == CURRENT then files[path] = nil end
  end
  if epoch == 0 then return end
  files[CURRENT .. "snapshot.0"] = samples.snapshot "tree"
  files[CURRENT .. "currentEpoch"], files[CURRENT .. "acceptedEpoch"] = tostring(epoch), tostring(epoch)
  for _, ranges in ipairs { ... } do
    files[("%slog.%x%08x"):format(CURRENT, ranges[1][1], ranges[1][2])] = samples.log("write", unpack(ranges))
  end
end

--- The server's user, its peers' ports, and its log.
local function answer_probes(state, member)
  local host = member.host
  host:allow("read", t.like "^sh %-c .*setpriv", function(argv)
    local source = (host.services.zookeeper == "running" or argv[9] ~= "") and "process" or "guess"
    return { stdout = ("user 104:110 %s\n%schecked\n"):format(source,
      member.is_denied and "denied " .. model.DATA .. "/version-2\n" or "") }
  end)
  host:allow("run", t.like "^sh %-c .*is_certain", function(argv)
    member.is_denied, member.owner = false, argv[5]
    return {}
  end)
  host:allow("read", t.like "^sh %-c .*/dev/tcp/", function(argv)
    local lines = {}
    for i = 5, #argv, 2 do
      local peer = state[tonumber(argv[i]:sub(3))]
      local listens = peer.host.services.zookeeper == "running"
        and (argv[i + 1] == "3888" or peer == state[state.leader])
      lines[#lines + 1] = ("%d %s\n"):format((i - 3) / 2,
        listens and not (member.is_isolated or peer.is_isolated or member.rejects == peer) and "0 "
        or "1 Connection refused")
    end
    return { stdout = table.concat(lines) }
  end)
  host:allow("read", t.like "^sh %-c .*mark=%$%(cat%)", function()
    return { stdout = member.log and "source /var/log/zookeeper.log\n" .. member.log:gsub("[^\n]+", "| %0") or "" }
  end)
  host:allow("read", t.like "^sh %-c .*%-cnewer", function() return { stdout = member.changed or "" } end)
end

--- All members have the transactions up to 0x100000005. `state.starts` lists the starts, and `state.copies` the
--- members whose logs were copied. Tests may set `is_denied` (its directory belongs to root) and `log` of a member.
function files_model.ensemble(site, options)
  local state = model.ensemble(site, options)
  state.starts, state.copies, state.killed = {}, {}, {}
  function state.on_start(i)
    table.insert(state.starts, "zk" .. i)
    if state[i].host.files[CURRENT .. "log.100000001"] == model.NEW_LOG then
      files_model.give(state[i], state.epoch or 1, { { 1, 1, 5 } })
    end
  end
  for i, member in ipairs(state) do
    local host, files = member.host, member.host.files
    files_model.give(member, 1, { { 1, 1, 5 } })
    answer_probes(state, member)
    host:allow("read", t.like "^sh %-c .*/net/tcp.* self 0B48$", function()
      return { stdout = state.leader == i and "   1: 00000000:0B48 00000000:0000 0A\n" or "" }
    end)
    host:allow("run", t.like "^sh %-c .*cp %-p", function(argv)
      state.copies["zk" .. i], host.directories[argv[5] .. "/" .. argv[6]] = argv[6], true
      if argv[7] ~= "" then files[CURRENT .. argv[7]] = nil end
      return {}
    end)
    host:allow("run", t.like "^sh %-c .*acceptedEpoch", function(argv)
      t.equal(host.services.zookeeper, "stopped")
      files[CURRENT .. "currentEpoch"], files[CURRENT .. "acceptedEpoch"] = argv[8] and argv[7] or argv[6],
        argv[8] or argv[6]
      state.epoch = tonumber(files[CURRENT .. "currentEpoch"])
      return {}
    end)
    host:allow("run", t.like "^sh %-c .*empty%.opshost", function()
      t.equal(host.services.zookeeper, "stopped")
      member.may_vote_empty = true
      return {}
    end)
    host:allow("run", t.like "^sh %-c .*systemctl %-%-no%-block stop", {})
    host:allow("run", t.like "^sh %-c .*kill %-KILL", function()
      state.killed["zk" .. i], member.is_cut, member.was_running, member.up_at = true, false, false, math.huge
      return {}
    end)
  end
  return state
end

--- zk1 is stale and down, zk2 runs without data, and zk3 has the newest data and is down.
function files_model.lost_quorum(site)
  local state = files_model.ensemble(site)
  state.is_restoring = true
  files_model.give(state[1], 1, { { 1, 1, 2 } })
  files_model.give(state[2], 0)
  state[1].stop()
  state[3].stop()
  return state
end

return files_model
