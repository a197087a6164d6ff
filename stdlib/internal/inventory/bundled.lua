-- An inventory without its secrets, for `opshost bundle`: bindings/data/inventory/bundled.hpp.
local native = ...

return function(path, variables)
  local inventory = native.globals.require("ops.inventory").load(path)
  -- A bundle would have the values that those files override.
  for _, host in ipairs(inventory:names()) do
    local problems = native.internal("inventory/skipped_files").of(inventory, host)
    local name = native.internal("names").sorted(problems)[1]
    if name then error(native.new_error("inventory.value", problems[name], { target = host }), 0) end
  end
  return native.hidden("ops.inventory")["Inventory:bundled"](inventory, variables)
end
