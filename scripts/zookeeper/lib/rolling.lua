-- Restarts members one at a time: observers, followers, and the leader last, so that only one election pauses writes.
local ensure, list, procedure = require "ops.ensure", require "ops.list", require "ops.procedure"
local decision, guard = require "zookeeper.lib.decision", require "zookeeper.lib.guard"
local files, health = require "zookeeper.lib.files", require "zookeeper.lib.health"
local closing, survey = require "zookeeper.lib.checks.closing", require "zookeeper.lib.survey"
local times = require("zookeeper.library").settings.times

local rolling = {
  SET = procedure.param.strings { optional = true, doc = "settings of zoo.cfg to change first: NAME=VALUE" },
  UNSET = procedure.param.strings { optional = true, doc = "settings of zoo.cfg to remove first" },
}

-- These change the membership, or where the library finds a member and its data. The guard would count the wrong
-- voters, the member would start without its data, or the run would never see it return.
local FIXED = { "^server%.", "^group%.", "^weight%.", "^peerType$", "^dynamicConfigFile$", "^dataDir$", "^dataLogDir$",
  "^clientPort$" }

-- ZooKeeper turns a name in zoo.cfg that it does not know into the Java property zookeeper.NAME. It reads these
-- properties without that prefix, so they work only as options of the JVM. A name with the prefix gets it twice.
local JVM_ONLY = { "^jute%.maxbuffer$", "^readonlymode%.enabled$", "^leader%.nodelay$", "^follower%.nodelay$",
  "^java%.", "^javax%.", "^jdk%.", "^sun%.", "^com%.sun%.", "^%-[DX]" }

--- Why a line of zoo.cfg with this name would do nothing; nil: it has an effect, as far as is known.
---@param name string
---@param value string
---@return string?
local function without_effect(name, value)
  local own = name:match("^zookeeper%.(.+)")
  if list.filter(JVM_ONLY, function(pattern) return (own or name):find(pattern) end)[1] then
    local option = name:find("^%-") and name or "-D" .. (own or name)
    return ("%s has no effect in zoo.cfg. Add %s=%s to the options of each server's JVM, such as SERVER_JVMFLAGS, and"
      .. " then restart without --set"):format(name, option, value)
  end
  return own and ("%s has no effect in zoo.cfg, because ZooKeeper adds the prefix itself. Use --set %s=%s"):format(name,
    own, value)
end

--- Checks --set and --unset, and returns a function that makes their steps for one member.
---@param ctx ops.procedure.Context
---@param p { set: string[]?, unset: string[]? }
---@return fun(member: zookeeper.Member)
function rolling.edits(ctx, p)
  local edits, named = {}, {}
  for _, word in ipairs(p.set or {}) do
    local name, value = word:match("^([%w_.-]+)=(.*)$")
    -- The command line splits "4lw.commands.whitelist=srvr,mntr" at its comma.
    if not name and not edits[1] then ctx:refuse("--set takes NAME=VALUE", word) end
    if name then
      edits[#edits + 1] = { name = name, value = value }
    else
      edits[#edits].value = edits[#edits].value .. "," .. word
    end
  end
  for _, name in ipairs(p.unset or {}) do edits[#edits + 1] = { name = name } end
  for _, edit in ipairs(edits) do
    if named[edit.name] then ctx:refuse("--set and --unset name " .. edit.name .. " twice") end
    named[edit.name] = true
    if list.filter(FIXED, function(pattern) return edit.name:find(pattern) end)[1] then
      ctx:refuse(edit.name .. " cannot be changed by a rolling restart: the membership, the data directories and the"
        .. " client port must stay as they are")
    end
    local useless = edit.value and without_effect(edit.name, edit.value)
    if useless then ctx:refuse(useless) end
  end
  return function(member)
    for _, edit in ipairs(edits) do
      ensure.on(ctx, member.host):setting(member.layout.config or member.config, edit.name, edit.value,
        { format = "properties", absent = edit.value == nil })
    end
  end
end

--- Refuses an edit of the port on which opshost queries a member with TLS. The run would never see it return.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param p { set: string[]?, unset: string[]? }
function rolling.keep_tls_port(ctx, ensemble, p)
  local member = list.filter(ensemble.members, function(one) return one.layout.has_tls end)[1]
  for _, words in ipairs(member and { p.set or {}, p.unset or {} } or {}) do
    if list.filter(words, function(word) return word:match("^[^=]*") == "secureClientPort" end)[1] then
      ctx:refuse(("secureClientPort cannot be changed while opshost queries %s with TLS. If the members have a "
        .. "clientPort too, set the host variable zk_tls=False for this run"):format(member.name))
    end
  end
end

---@class zookeeper.Turn
---@field name string
---@field version string?
---@field process string?  before its restart
---@field hangs boolean?  it does not answer, so it is killed
---@field doomed zookeeper.Disk?  its files, if the start will truncate them
---@field is_alone boolean?  too few members run for a quorum, so it cannot get in sync

--- Refuses the run unless the decision allows the member's restart.
---@param ctx ops.procedure.Context
---@param group zookeeper.Group
---@param facts zookeeper.Facts
---@param own zookeeper.MemberFacts
---@param is_rolling boolean
---@return zookeeper.Turn
local function turn_of(ctx, group, facts, own, is_rolling)
  local verdict = decision.decide(facts, { action = "restart", target = own.name, is_rolling = is_rolling })
  if verdict.refusal then
    ctx:refuse(("%s. See `%s`"):format(verdict.refusal, group:command("status")), verdict.seen)
  end
  local member = assert(group:get(own.name))
  local process, state, seen = member:process(), member:service_state()
  -- The restart would not reach this server, and could start a second one on the same data.
  if own.zxid and not (process and state == "running") then
    ctx:refuse(("ZooKeeper serves on %s, but not as the running service %s with a socket on port %d. Check"
      .. " settings.zookeeper.service"):format(member.name, member.control.name, member.port), seen)
  end
  return { name = own.name, version = own.version, process = process, is_alone = verdict.is_alone or nil,
    hangs = own.state == "hanging" and process ~= nil or nil, doomed = verdict.saves_logs and own.disk or nil }
end

--- Checks the ensemble, and records the order of the restarts.
---@param ctx ops.procedure.Context
---@param group zookeeper.Group
---@param target string?  only this member, which need not be healthy
---@return zookeeper.Turn[]
function rolling.turns(ctx, group, target)
  local only = target and group:named(ctx, target)
  return ctx:fact("order", function()
    local facts, turns = survey.read(group, only), {}
    for _, mode in ipairs { "observer", "other", "leader" } do
      for _, own in ipairs(facts.members) do
        local place = (own.mode == "observer" or own.mode == "leader") and own.mode or "other"
        if place == mode and own.name == (target or own.name) then
          turns[#turns + 1] = turn_of(ctx, group, facts, own, target == nil)
        end
      end
    end
    return turns
  end)
end

---@class zookeeper.Restart
---@field change fun(member: zookeeper.Member, turn: zookeeper.Turn)  the steps before a member's restart
---@field version string?  what it runs afterwards. A member that has it, and no change, is not restarted
---@field last (fun())?  called before the steps of the last member

---@param ctx ops.procedure.Context
---@param group zookeeper.Group
---@param turn zookeeper.Turn
---@param how zookeeper.Restart
local function restart_one(ctx, group, turn, how)
  local member = assert(group:get(turn.name))
  local watch = member:watch(ctx)
  local function restart()
    -- A server that hangs may ignore the signal of a clean stop.
    if not (turn.hangs and member:process() == turn.process) then return watch:restart(times.start) end
    member:kill()
    watch:start(times.start)
  end
  local function answers()
    local state = health.state_of(member)
    return state.zxid ~= nil or state.mode == "not_serving", state.problem or state.mode
  end
  local function is_back()
    if turn.is_alone then return answers() end
    return health.stay_in_sync(group, { member }, how.version, true)
  end
  local function was_back()
    if turn.is_alone then return answers() end
    return health.stay_in_sync(group, { member })
  end
  local impact = "its clients reconnect; the leader's restart pauses writes for an election"
  guard.around(ctx, group, member, { action = "restart" }, function()
    if turn.doomed then files.copy_logs(ctx, member, turn.doomed, health.zxid_text(turn.doomed.zxid)) end
    local handled = ctx:handler("restart with the changes", { run = restart, verify = watch:checking(is_back),
      undo = restart, verify_undo = watch:checking(was_back), timeout = times.start, every = 0.5, impact = impact },
      function() how.change(member, turn) end)
    if handled.changed or how.version and how.version == turn.version then return end
    ctx:step("restart", { run = restart, repeatable = true, timeout = times.start, every = 0.5, impact = impact,
      trust_done = true,
      done = watch:checking(function()
        if turn.process and member:process() == turn.process then return false, "the old process still runs" end
        -- A server that exits has to fail this step, which a resume repeats, and not the wait that follows.
        if watch:is_watching() and not turn.is_alone then
          local own = health.survey(group).by_name[member.name]
          if not own.zxid then return false, ("%s %s; see ZooKeeper's log there"):format(member.name, own.problem) end
        end
        local state, seen = member:service_state()
        return state == "running" and (turn.process ~= nil or (answers())), seen
      end) })
    ctx:wait("in sync", watch:checking(is_back), { timeout = times.start, every = 0.5, recheck = false })
  end)
  if turn.is_alone then
    ctx:found(("%s runs, but too few members do for a quorum. `%s` starts the others"):format(member.name,
      group:command("recover")))
  end
end

---@param ctx ops.procedure.Context
---@param group zookeeper.Group
---@param turns zookeeper.Turn[]
---@param how zookeeper.Restart
function rolling.restart(ctx, group, turns, how)
  ctx:rolling(list.map(turns, function(turn) return turn.name end), { serial = 1 }, function(name)
    if how.last and name == turns[#turns].name then how.last() end
    restart_one(ctx, group, list.filter(turns, function(turn) return turn.name == name end)[1], how)
  end)
  local joined = list.filter(turns, function(turn) return not turn.is_alone end)
  closing.check(ctx, group, list.map(joined, function(turn) return group:get(turn.name) end))
end

return rolling
