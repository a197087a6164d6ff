-- The selected hosts of the inventory, as a saved plan has them. Variables are left out, because they may be secrets.
local native = ...

local text = native.internal("front/text")

---@return string[]  "web1 (10.0.0.7) in web"
return function()
  return text.map(native.chosen_inventory() and native.internal("inventory/chosen").packed() or {}, function(host)
    local groups = text.append({}, host.groups or {})
    table.sort(groups)
    local port = rawget(host, "port")
    return text.join(" ", host.name, host.address and ("(%s)"):format(text.join(":", host.address, port)),
      groups[1] and "in " .. table.concat(groups, ", "))
  end)
end
