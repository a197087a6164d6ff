-- `resume --edited --inventory FILE`: the run's hosts with the connection details of that inventory. Other variables
-- and groups stay as recorded, because they decide which steps follow and what finished steps have written.
local native = ...

local chosen = native.internal("inventory/chosen")
local host_details = native.internal("inputs/host_details")
local text = native.internal("front/text")

local FIELDS, is_for_connection = host_details.FIELDS, host_details.is_for_connection

--- The entries of `new` for connections, and the other ones of `old`; nil: there are none.
---@param old table?
---@param new table?
---@param name_of fun(key: any, value: any): string  the variable that an entry belongs to
---@return table?
local function merged(old, new, name_of)
  local result = {}
  for i, entries in ipairs { old or {}, new or {} } do
    for key, value in next, entries do
      if is_for_connection(name_of(key, value)) == (i == 2) then
        result[type(key) == "number" and #result + 1 or key] = value
      end
    end
  end
  return next(result) and result or nil
end

---@param old table
---@param new table
---@return table
local function corrected(old, new)
  local host = {}
  for field, value in next, old do host[field] = value end
  for _, field in ipairs(FIELDS) do host[field] = rawget(new, field) end
  host.vars = merged(old.vars, new.vars, tostring) or {}
  host.refused = merged(old.refused, new.refused, tostring)
  host.nulls = merged(old.nulls, new.nulls, function(_, name) return name end)
  host.places = merged(old.places, new.places, function(_, name) return name end)
  host.templates = merged(old.templates, new.templates, function(_, entry) return entry.variable end)
  return host
end

--- Shows the differences. Raises if the inventory lacks a host of the run.
---@return table[]
return function()
  local inventory, recorded, file = chosen.whole(), chosen.hosts(), chosen.file()
  local missing = text.map(recorded, function(host) return not inventory:find_host(host.name) and host.name end)
  if missing[1] then
    text.fail("procedure.refused", "the inventory %s lacks these hosts of the run: %s. A run keeps its hosts; add them"
      .. " again, or omit --inventory", file, table.concat(missing, ", "))
  end
  local lines, ignored = {}, {}
  local hosts = text.map(recorded, function(old)
    local new = inventory:host(old.name)
    local old_details, details = host_details.describe(old), host_details.describe(new)
    for _, name in ipairs(host_details.differing(old_details, details)) do
      lines[#lines + 1] = ("\n%s: %s %s -> %s"):format(old.name, name, old_details[name] or "unset",
        details[name] or "unset")
    end
    text.append(ignored, host_details.other_variables(old, new))
    return corrected(old, new)
  end)
  native.warn(lines[1] and ("the run takes these connection details from %s:%s"):format(file, table.concat(lines))
    or ("the inventory %s has no other connection details for the hosts of the run"):format(file))
  chosen.unused_variables = text.unique(ignored)
  return hosts
end
