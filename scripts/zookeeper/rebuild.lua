-- opshost plan zookeeper.rebuild --target zk2
local closing, procedure = require "zookeeper.lib.checks.closing", require "ops.procedure"
local decision, files = require "zookeeper.lib.decision", require "zookeeper.lib.files"
local group, guard = require "zookeeper.lib.group", require "zookeeper.lib.guard"
local health, layout = require "zookeeper.lib.health", require "zookeeper.lib.layout"
local survey = require "zookeeper.lib.survey"
local param, settings = procedure.param, require("zookeeper.library").settings

--- One precondition for each kind of refusal. Returns the member's facts, unless the journal has all three.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param member zookeeper.Member
---@param accept_loss boolean
---@return zookeeper.MemberFacts?
local function check(ctx, ensemble, member, accept_loss)
  local verdict, found
  local function holds(...)
    if not verdict then
      local facts = survey.read(ensemble, member)
      for _, own in ipairs(facts.members) do found = own.name == member.name and own or found end
      found.free = found.free or not found.error and files.free(member) or nil
      verdict = decision.decide(facts, { action = "rebuild", target = member.name, accept_loss = accept_loss })
    end
    for _, rule in ipairs { ... } do
      if verdict.rule == rule then
        local reason = rule == "quorum" and member.name .. " may have the only copy of some writes" or verdict.refusal
        return false, ("%s. %s; see `%s`"):format(verdict.seen, reason, ensemble:command("status"))
      end
    end
    return true, verdict.seen
  end
  ctx:require("the others have a quorum", function() return holds("quorum", "links", "files", "health") end,
    { recheck = false })
  ctx:require("the leader has all writes", function() return holds("copy") end, { recheck = false })
  ctx:require("the disk has room beside the old files", function() return holds("room") end)
  return found
end

return procedure.define {
  summary = "Replace the damaged or lost data of one member with the leader's",
  command_timeout = "60s",
  forbid_skips = "the ensemble could lose its quorum or its data",
  params = {
    servers = group.PARAM, target = param.string { doc = "the member" },
    accept_loss = param.boolean { default = false, doc = "also if the member may have writes that the leader lacks" },
  },
  uses = { ssh = "change", zk = "observe" },
  run = function(ctx, p)
    local ensemble = layout.require(ctx, group.open(p.servers), { controls = { p.target } })
    local member = ensemble:named(ctx, p.target)
    if member.layout.error then ctx:refuse("the files of " .. member.name .. " cannot be read", member.layout.error) end
    local found = check(ctx, ensemble, member, p.accept_loss)
    local old = files.name_for_old(ctx, { member })
    local hangs = ctx:fact("hangs", function() return found ~= nil and found.state == "hanging" end)
    -- A stopped server no longer shows its user.
    local user = ctx:fact("user", function()
      return found and found.access and found.access.source == "process" and found.access.user or false
    end)

    -- Between an interruption and its resume, stale and empty members can form a quorum. So the guards apply all rules
    -- of a rebuild until the files are moved.
    local rebuild = { action = "rebuild", accept_loss = p.accept_loss }
    local function restart(facts) return decision.decide(facts, { action = "restart", target = member.name }) end
    -- If the others lose their quorum, the guards must not block a rollback. It may start the stopped member if the
    -- rules of a restart allow that. It may move the old files back only if the member has no new log, which could
    -- contain acknowledged writes, and no snapshot with the only copy of a write.
    guard.around(ctx, ensemble, member, rebuild, function()
      if hangs then
        ctx:step("kill", { title = "kill the server, which does not answer", repeatable = true, impact = "none",
          run = function() member:kill() end, undo = function() member:start() end })
      end
      member:ensure_stopped(ctx)
    end, function(_, facts) return not restart(facts).refusal end)
    guard.around(ctx, ensemble, member, rebuild, function() files.set_aside(ctx, member, old, false, user or nil) end,
      function(_, facts) return not files.has_log(member) and restart(facts).rule ~= "copy" end)

    ctx:point_of_no_return("start empty", member.name .. " then acknowledges writes that its old files lack")
    guard.around(ctx, ensemble, member, { action = "stop" }, function()
      local watch = member:watch(ctx)
      ctx:step("start", { repeatable = true, timeout = settings.times.start, every = 0.5,
        run = function() watch:start(settings.times.start) end,
        verify = watch:checking(function() return health.stay_in_sync(ensemble, { member }) end) })
    end)
    if not ctx.planning then
      ctx:log(("the old files of %s are in %s/%s"):format(member.name, member.layout.data_dir, old))
    end
    closing.check(ctx, ensemble, { member })
  end,
}
