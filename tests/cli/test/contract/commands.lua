local observe = require "observe"
local show = observe.show

return observe.procedure(function(ctx, place, call)
  if getmetatable(place) == "Host" then print(place) end
  local FAILS = { "sh", "-c", "printf 'a\\nb'; exit 3" }
  local function seen(result) return { result.exit_code, result.stdout, result.stderr, result.stdout_dropped } end
  show("exit code", call, "read", FAILS)
  show("detail", seen, select(2, pcall(call, "read", FAILS)).detail)
  show("accepted", seen, call("read", FAILS, { accept = { 3 }, on_line = print }))
  local cut = call("read", FAILS, { accept = "any", max_output = 2 })
  show("cut", seen, cut)
  show("tail", function() return { cut.stdout_tail, cut.stdout_dropped } end)
  show("stdin", seen, call("read", require("ops").shell "cat >&2", { stdin = "in" }))
  show("timeout", call, "read", { "sleep", "600" }, { timeout = "1s" })
  show("deadline", require("ops").deadline, "500ms", function() call("read", { "sleep", "601" }) end)
  ctx:step("change", { run = function() show("failed change", call, "run", FAILS) end })
end)
