-- Calls mysql_ha.lib.salvage as a failover does, and prints the results.
local procedure = require "ops.procedure"
local groups, member = require "mysql_ha.lib.group", require "mysql_ha.lib.member"
local salvage = require "mysql_ha.lib.salvage"
local param = procedure.param

local function attempt(ctx, name, fn)
  local _, failure = ctx:try(name, function() ctx:step(name, { repeatable = true, run = fn }) end,
    { "mysql.*", "ssh.*", "local.*" })
  if failure then ctx:fail("caught " .. failure.code .. ": " .. failure.message) end
end

return procedure.define {
  summary = "Inspect, save and apply", uses = groups.USES,
  params = {
    inspect = param.string { optional = true }, log_name = param.string { optional = true },
    from = param.string { optional = true }, log = param.string { default = "binary" },
    wanted = param.string { default = "" }, has = param.string { default = "" },
    to = param.string { optional = true }, seconds = param.integer { default = 120 },
  },
  run = function(ctx, p)
    local group = groups.open { "db1", "db2", "db3" }
    if p.inspect then
      local log = salvage.inspect(group:get(p.inspect), { log_name = p.log_name, timeout = p.seconds })
      for name, value in pairs(log) do print(name .. "=" .. tostring(value)) end
    end
    if p.from then
      attempt(ctx, "save", function()
        local saved = salvage.save(group:get(p.from),
          { log = p.log, wanted = p.wanted, has = p.has, path = "saved.sql", timeout = p.seconds })
        print("saved=" .. tostring(saved))
      end)
    end
    if p.to then
      member.as_administrator(ctx, group:get(p.to), "as administrator", function()
        attempt(ctx, "apply", function()
          salvage.apply(group:get(p.to), { path = "saved.sql", timeout = p.seconds })
        end)
      end)
    end
  end,
}
