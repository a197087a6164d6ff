-- opshost plan zookeeper.rebuild --target zk2
local ensure, ops, procedure = require "ops.ensure", require "ops", require "ops.procedure"
local service = require "ops.service"
local files, group = require "zookeeper.lib.files", require "zookeeper.lib.group"
local health, layout = require "zookeeper.lib.health", require "zookeeper.lib.layout"
local settings = require("zookeeper.library").settings

return procedure.define {
  summary = "Replace the damaged or lost data of one member with the leader's", api = 1,
  forbid_skips = "the ensemble could lose its quorum or its data",
  params = { servers = group.PARAM, target = procedure.param.string { doc = "the member" } },
  uses = { ssh = "change", zk = "observe" },
  run = function(ctx, p)
    local ensemble = layout.require(ctx, group.open(p.servers))
    local member = ensemble:named(ctx, p.target)
    if member.layout.error then ctx:refuse("the files of " .. member.name .. " cannot be read", member.layout.error) end
    ctx:require("the others have a quorum", function()
      local holds, seen = health.has_quorum(ensemble, member)
      if holds then return true, seen end
      return false, ("%s. %s may have the only copy of some writes; see `%s`"):format(seen, member.name,
        ensemble:command("status"))
    end)
    ctx:require("the disk has room beside the old files", function()
      local free = files.free(member)
      return not free or free >= settings.min_free, ("%s MiB are free, and settings.zookeeper.min_free is %s"):format(
        free and math.floor(free / 2 ^ 20) or "unknown", ops.size_text(settings.min_free))
    end)
    local old = files.name_for_old(ctx, { member })

    -- Without the others' quorum, a rollback may still give a stopped member its old files and start it. It must not
    -- replace a log that the member has written since.
    health.guard(ctx, ensemble, member, function()
      ensure.on(ctx, member.host):service(member.service,
        { state = "stopped", name = "stop", timeout = settings.times.start })
    end, function() return true end)
    health.guard(ctx, ensemble, member, function() files.set_aside(ctx, member, old) end,
      function() return not files.has_log(member) end)

    ctx:point_of_no_return("start empty", member.name .. " then acknowledges writes that its old files lack")
    health.guard(ctx, ensemble, member, function()
      ctx:step("start", { repeatable = true, timeout = settings.times.start, every = 0.5,
        run = function() service.start(member.host, member.service, { timeout = settings.times.start }) end,
        verify = function() return health.stay_in_sync(ensemble, { member }) end })
    end)
    if not ctx.planning then
      ctx:log(("the old files of %s are in %s/%s"):format(member.name, member.layout.data_dir, old))
    end
  end,
}
