-- Restarts members one at a time: observers, followers, and the leader last.
local ensure, list, procedure = require "ops.ensure", require "ops.list", require "ops.procedure"
local service = require "ops.service"
local files, health = require "zookeeper.lib.files", require "zookeeper.lib.health"
local times = require("zookeeper.library").settings.times

local rolling = {
  SET = procedure.param.strings { optional = true, doc = "settings of zoo.cfg to change first: NAME=VALUE" },
  UNSET = procedure.param.strings { optional = true, doc = "settings of zoo.cfg to remove first" },
}

-- These change the membership, or where the library finds a member and its data.
local FIXED = { "^server%.", "^group%.", "^weight%.", "^peerType$", "^dynamicConfigFile$", "^dataDir$", "^dataLogDir$",
  "^clientPort$" }

--- Checks --set and --unset, and returns a function that makes their steps for one member.
---@param ctx any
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
    if edit.name == "4lw.commands.whitelist" and edit.value
      and not (edit.value:find("srvr") or edit.value:find("%*")) then
      ctx:refuse('4lw.commands.whitelist must contain "srvr", by which this library checks the quorum', edit.value)
    end
  end
  return function(member)
    for _, edit in ipairs(edits) do
      ensure.on(ctx, member.host):setting(member.config, edit.name, edit.value,
        { format = "properties", absent = edit.value == nil })
    end
  end
end

---@class zookeeper.Turn
---@field name string
---@field version string?
---@field process string?  before its restart

--- Checks the ensemble, and records the order of the restarts.
---@param ctx any
---@param group zookeeper.Group
---@param target string?  only this member, which need not be healthy
---@return zookeeper.Turn[]
function rolling.turns(ctx, group, target)
  local members = target and { group:named(ctx, target) } or group.members
  return ctx:fact("order", function()
    local survey, turns = health.survey(group), {}
    for _, mode in ipairs { "observer", "other", "leader" } do
      for _, member in ipairs(members) do
        local state = survey.by_name[member.name]
        if mode == ((state.mode == "observer" or state.mode == "leader") and state.mode or "other") then
          local problem = member.layout.error or not target and state.problem
          if problem then
            ctx:refuse(("%s is not healthy: %s. See `%s`"):format(member.name, problem, group:command("status")))
          end
          local votes, seen = health.votes(group, survey, member)
          if votes < health.majority(group) and not (member:is_down() and files.has_log(member)) then
            ctx:refuse(("the others have no quorum without %s. See `%s`"):format(member.name, group:command("status")),
              seen)
          end
          local process, status = member:process(), service.status(member.host, member.service)
          if state.zxid and not (process and status.state == "running") then
            ctx:refuse(("ZooKeeper serves on %s, but not as the running service %s with a socket on port %d. Check"
              .. " settings.zookeeper.service"):format(member.name, member.service, member.port), status.seen)
          end
          turns[#turns + 1] = { name = member.name, version = state.version, process = process }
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

---@param ctx any
---@param group zookeeper.Group
---@param turn zookeeper.Turn
---@param how zookeeper.Restart
local function restart_one(ctx, group, turn, how)
  local member = assert(group:get(turn.name))
  local function restart() service.restart(member.host, member.service, { timeout = times.start }) end
  local function is_back() return health.stay_in_sync(group, { member }, how.version) end
  local impact = "its clients reconnect; the leader's restart pauses writes for an election"
  -- A member that is down may start without the others' quorum, unless it has no data: two empty members would elect
  -- one of themselves.
  health.guard(ctx, group, member, function()
    local handled = ctx:handler("restart with the changes", { run = restart, verify = is_back, undo = restart,
      verify_undo = function() return health.stay_in_sync(group, { member }) end, timeout = times.start, every = 0.5,
      impact = impact }, function() how.change(member, turn) end)
    if handled.changed or how.version and how.version == turn.version then return end
    ctx:step("restart", { run = restart, repeatable = true, timeout = times.start, every = 0.5, impact = impact,
      done = function()
        if turn.process and member:process() == turn.process then return false, "the old process still runs" end
        local status = service.status(member.host, member.service)
        return status.state == "running" and (turn.process ~= nil or health.state_of(member).zxid ~= nil), status.seen
      end })
    ctx:wait("in sync", is_back, { timeout = times.start, every = 0.5 })
  end, files.has_log)
end

---@param ctx any
---@param group zookeeper.Group
---@param turns zookeeper.Turn[]
---@param how zookeeper.Restart
function rolling.restart(ctx, group, turns, how)
  ctx:rolling(list.map(turns, function(turn) return turn.name end), { serial = 1 }, function(name)
    if how.last and name == turns[#turns].name then how.last() end
    restart_one(ctx, group, list.filter(turns, function(turn) return turn.name == name end)[1], how)
  end)
end

return rolling
