-- Resolves selections such as "@web,!web3" in parameters of hosts, with the syntax of --limit. The run stores the
-- resulting names, so a resume uses the same hosts.
local native = ...

local host_selection = native.internal("inventory/selection")
local params = native.internal("library/params")

local function fail(text) error(native.new_error("usage.parameter", text), 0) end

local function selected(flag, names)
  local path, limit = native.chosen_inventory(), native.chosen_limit()
  local text = table.concat(names, ",")
  if not path then
    fail(flag .. ": " .. native.describe(text) .. " selects hosts of an inventory; give it with --inventory FILE")
  end
  local chosen, found = {}, {}
  for _, host in ipairs(native.internal("inventory/chosen").packed()) do chosen[host.name] = true end
  for _, name in ipairs(native.internal("inventory/chosen").whole():names(text)) do
    if chosen[name] then found[#found + 1] = name end
  end
  if #found > 0 then return found end
  fail(flag .. ": " .. native.describe(text) .. " selects none of the hosts of " .. path
    .. (limit and " that --limit " .. native.describe(limit) .. " leaves" or ""))
end

--- Replaces each selection in `p` by the names. Without an inventory a procedure that does not use ssh gets the text as
--- typed: it may resolve it itself.
return function(definition, p)
  if not native.chosen_inventory() and not definition.uses.ssh then return end
  for _, name in ipairs(params.names(definition)) do
    local flag = params.label(definition, name)
    if definition.params[name].kind == "hosts" and p[name] and host_selection.is_selection(p[name]) then
      p[name] = selected(flag, p[name])
    elseif definition.params[name].kind == "host" and p[name] and p[name]:find("^@") then
      local hosts = selected(flag, { p[name] })
      if #hosts > 1 then
        fail(("%s takes one host, but %s has %d; name one of them"):format(flag, p[name], #hosts))
      end
      p[name] = hosts[1]
    elseif definition.params[name].kind == "hosts" and not definition.uses.ssh then
      -- With ssh, host_names.lua looks the names up.
      for _, host in ipairs(p[name] or {}) do
        local hint = host_selection.group_hint(host)
        if hint then fail(("%s: the inventory has no host %s%s"):format(flag, host, hint)) end
      end
    end
  end
end
