-- An inventory without its secrets, for `opshost bundle`: bindings/data/inventory/bundled.hpp.
local native = ...

return function(path, variables)
  local inventory = native.globals.require("ops.inventory").load(path)
  return native.hidden("ops.inventory")["Inventory:bundled"](inventory, variables)
end
