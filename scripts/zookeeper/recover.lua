-- opshost plan zookeeper.recover
local closing, list, procedure = require "zookeeper.lib.checks.closing", require "ops.list", require "ops.procedure"
local diagnose, group = require "zookeeper.lib.diagnose", require "zookeeper.lib.group"
local health, layout = require "zookeeper.lib.health", require "zookeeper.lib.layout"
local fence, revival = require "zookeeper.lib.recovery.fence", require "zookeeper.lib.revival"
local param, times = procedure.param, require("zookeeper.library").settings.times

---@class zookeeper.Diagnosis: zookeeper.Recovery
---@field members table<string, zookeeper.MemberFacts>

---@param plan zookeeper.Recovery
---@param action string
---@return string
local function question(plan, action)
  return ("The data of %s ends at %s%s. %s the ensemble from that data?"):format(
    plan.source, health.zxid_text(plan.zxid), plan.risks[1] and ", and other writes may be lost: "
    .. table.concat(plan.risks, "; ") or ", and has every acknowledged write", action)
end

--- Stops the members, so that their files are final and no election happens. A rollback starts none of them: in another
--- order they could elect a stale one.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param first zookeeper.Diagnosis
---@param is_chosen boolean  the operator has chosen to replace a quorum
local function stop_all(ctx, ensemble, first, is_chosen)
  -- The quorum may have come back while the operator was deciding.
  ctx:guard("no quorum has formed", function()
    local leader = not is_chosen and health.survey(ensemble).leader
    return not leader, leader and ("%s leads one; see `%s`"):format(leader, ensemble:command("status")) or "none"
  end, function()
    local readable = list.filter(ensemble.members, function(one) return not first.members[one.name].error end)
    for _, member in ipairs(readable) do
      local hangs = first.members[member.name].state == "hanging"
      -- No `done`: a member in a crash loop is down between two attempts, and only a stop ends those.
      ctx:step("stop " .. member.name, { repeatable = true, timeout = times.start, every = 0.5,
        title = hangs and ("kill %s, which does not answer"):format(member.name) or nil,
        impact = not is_chosen and "none" or nil, verify = function() return member:is_down() end,
        run = function() if hangs then member:kill() else member:stop() end end })
    end
  end, { in_rollback = false })
end

return procedure.define {
  summary = "Bring back a lost quorum from the newest data that is left",
  command_timeout = "60s",
  forbid_skips = "a member with old data or none could take over the ensemble",
  params = {
    servers = group.PARAM,
    accept_loss = param.boolean { default = false, doc = "also if acknowledged writes may be lost" },
    from = param.string { optional = true,
      doc = "the member whose data counts, even against a serving quorum; default: the one with the newest data" },
  },
  uses = { ssh = "change", zk = "observe", ["local"] = "observe" },
  run = function(ctx, p)
    local ensemble = layout.require(ctx, group.open(p.servers))
    if p.from then ensemble:named(ctx, p.from) end
    local first = ctx:fact("diagnosis", function()
      return diagnose(ctx, ensemble, p, ctx.planning and 0 or times.election)
    end)
    if first.has_quorum then
      ctx:log(("the ensemble has a quorum; `%s` shows its members"):format(ensemble:command("status")))
      return
    end
    ctx:confirm("recover", { text = question(first, "Stop the members that run, and start") })
    for _, name in ipairs(first.fence) do fence(ctx, assert(ensemble:get(name))) end
    stop_all(ctx, ensemble, first, p.from ~= nil)

    -- A member that hung may have written since the diagnosis, and another one may have failed.
    local plan = ctx:fact("roles", function()
      local final = ctx.planning and first or diagnose(ctx, ensemble, p, 0, first)
      for _, name in ipairs(final.fence or {}) do
        if not list.contains(first.fence, name) then
          ctx:refuse(("%s cannot be read any more, and is not fenced. See `%s`"):format(name,
            ensemble:command("status")))
        end
      end
      return final
    end, { recheck = true })
    if plan.has_quorum then
      ctx:found(("the members have started by themselves, and have a quorum. See `%s`"):format(
        ensemble:command("status")))
      return
    end
    if plan.has_changed then
      ctx:confirm("recover after the stop", { text = "The files have changed since the first question. "
        .. question(plan, "Start") })
    end
    closing.check(ctx, ensemble, { revival.run(ctx, ensemble, plan, p) })
    return { source = plan.source, zxid = health.zxid_text(plan.zxid), risks = plan.risks }
  end,
}
