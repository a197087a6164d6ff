-- opshost inventory [HOSTS]: how each host would be reached, and where each value comes from.
local native = ...

local chosen = native.internal("inventory/chosen")
local masking = native.internal("inventory/masking")
local page = native.internal("inventory/page")
local shown_route = native.internal("inventory/shown_route")
local text = native.internal("front/text")

---@class inventory.ShownHost
---@field name string
---@field groups string[]
---@field settings inventory.ShownSetting[]  empty with a problem
---@field problem string?  why it cannot be reached
---@field vars inventory.ShownVariable[]?

--- The problem of one host must not hide the others.
---@param inventory table
---@param name string
---@param with_vars boolean?
---@return inventory.ShownHost
local function shown_host(inventory, name, with_vars)
  local sources = native.hidden("ops.inventory")["Inventory:sources"](inventory, name)
  local shown = { name = name, settings = {} }
  local ok, failure = native.pcall(function()
    local host = inventory:host(name)
    shown.groups = host.groups
    shown.settings = shown_route(inventory, host, sources)
  end)
  if not ok and (native.is_stop(failure) or not native.is_error(failure)) then error(failure, 0) end
  shown.problem = not ok and masking.text(failure.message) or nil
  shown.groups = shown.groups or native.hidden("ops.inventory")["Inventory:written"](inventory, name).groups
  shown.vars = with_vars and native.internal("inventory/shown_variables")(inventory, name, sources.variables) or nil
  return shown
end

---@param entries (inventory.ShownSetting|inventory.ShownVariable)[]
---@return string  an object by name
local function entries_json(entries)
  return "{" .. table.concat(text.map(entries, function(entry)
    return native.json_text(entry.name) .. ":" .. text.json_object(entry, { "value", "source", "line", "problem" })
  end), ",") .. "}"
end

--- JSON allows C1 controls and the marks that reorder a line, but a terminal obeys them.
---@param json string
---@return string
local function without_controls(json)
  return (json:gsub("\194([\128-\159])", function(last) return ("\\u%04x"):format(last:byte()) end)
    :gsub("\226\128([\168-\174])", function(last) return ("\\u20%02x"):format(last:byte() - 128) end)
    :gsub("\226\129([\166-\169])", function(last) return ("\\u20%02x"):format(last:byte() - 64) end))
end

---@param host inventory.ShownHost
---@return string
local function host_json(host)
  return text.json_object(host, { "name", "groups", "problem" }):sub(1, -2) .. ',"settings":'
    .. entries_json(host.settings) .. (host.vars and ',"vars":' .. entries_json(host.vars) or "") .. "}"
end

---@param inventory table
---@param selection string?
---@return string[]
local function selected_names(inventory, selection)
  local names = chosen.names()
  if not selection then return names end
  local is_selected = {}
  for _, name in ipairs(inventory:names(selection)) do is_selected[name] = true end
  names = text.map(names, function(name) return is_selected[name] and name end)
  if not names[1] then text.fail("inventory.limit", '"%s" selects no host', selection) end
  return names
end

---@param arguments string[]
---@param options { vars: boolean?, json: boolean? }
---@return integer
return function(arguments, options)
  if not chosen.file() then
    text.fail("usage.option", "no inventory was given; name it with -i FILE, or with `inventory` in opshost.toml")
  end
  local inventory, hosts, failed = chosen.whole(), {}, 0
  local names = selected_names(inventory, arguments[1] and table.concat(arguments, ","))
  -- The values are masked already, and a second pass could break the JSON.
  local write = native.write_verbatim
  for i, name in ipairs(names) do
    local host = shown_host(inventory, name, options.vars)
    failed = failed + (host.problem and 1 or 0)
    if options.json then
      write((i == 1 and "[" or ",") .. without_controls(host_json(host)) .. (i == #names and "]\n" or ""))
    elseif options.vars then
      write((i == 1 and "" or "\n") .. page.host(host))
    else
      hosts[i] = host
    end
  end
  if hosts[1] then write(page.hosts(hosts)) end
  if failed == 0 then return 0 end
  native.say(("opshost: %d of %s cannot be reached with these settings\n"):format(failed, text.counted(#names, "host")))
  return 1
end
