local observe, service = require "observe", require "ops.service"
local show = observe.show

return observe.procedure(function(ctx, place, call, at)
  local on = require("ops.ensure").on(ctx, place)
  show("no service", service.status, place, "no-such-service")
  show("before", service.status, place, "contract")
  for round = 1, 2 do
    ctx:group("round " .. round, function()
      print(on:group("clerks", { gid = 4342 }).changed,
        on:user("teller", { uid = 4343, system = true, groups = { "clerks" } }).changed,
        on:file(at .. "/owned", "", { owner = "teller", group = "clerks" }).changed, on:package("bash").changed,
        on:sysctl("net.ipv4.tcp_fin_timeout", 43).changed, on:service("contract",
          { state = "running", enabled = true }).changed,
        on:rebooted({ if_exists = "/run/reboot-required" }).changed)
    end)
  end
  ctx:step("verbs", { run = function()
    local info = call("stat", at .. "/owned")
    print(info.uid, info.gid)
    for _, verb in ipairs { "stop", "reload", "start", "restart" } do show(verb, service[verb], place, "contract") end
  end })
end)
