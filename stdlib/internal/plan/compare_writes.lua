-- Called when a run is held to a saved plan (host/cli/plan/saved_plan.cpp). If the plan has diffs, `write_file` and
-- `put` make theirs again, as they do in a plan.
local native = ...

local saved_diffs = native.internal("plan/saved_diffs")

return function()
  if saved_diffs.is_wanted or not native.files_with_diffs()[1] then return end
  saved_diffs.is_wanted = true
  native.internal("plan/write_preview").add_to_module(native.globals.require("local"))
  for module, handle in pairs { ssh = "Host", docker = "Container" } do
    native.globals.require(module)
    native.internal("plan/preview_methods")(native.methods(module, handle), handle)
  end
end
