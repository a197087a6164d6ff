-- The parameters of ark.properties: finds their keys, and says what is missing or wrong, all of it at once.
local data = require "data"
local ipv4 = require "ark.lib.deployment.ipv4"
local lists = require "ark.lib.lists"
local ops = require "ops"
local secret = require "ops.secret"
local site = require "ark.deployment.site"
local version = require "ops.version"

local M = {}

local function fits(key, patterns)
  local plain = key:lower():gsub("[_%-.]", "")
  return lists.find(patterns, function(pattern) return plain:find(pattern) end) ~= nil
end

-- Forms of values. Each function returns what the value means, or nil and what is wrong with it.
local forms = {}

function forms.text(value) return value end

function forms.version(value)
  local read = ops.try(function() return version.parse(value) end, { "version.syntax" })
  return read, "it is not a version, such as 3.1.0"
end

function forms.address(value) return ipv4.number(value), "it is not an address, such as 10.0.0.1" end

function forms.host(value)
  if value:find("^[%d.]+$") then return forms.address(value) end
  return value:find("^[%w.-]+$") and value or nil, "it is neither an address nor a host name"
end

function forms.addresses(value)
  local list = {}
  for word in value:gsub("，", ","):gmatch("[^,%s]+") do
    list[#list + 1] = ipv4.number(word)
    if not list[#list] or value:find("，", 1, true) then
      return nil, value:find("，", 1, true) and "a full-width comma is not a separator; use ASCII commas"
        or word .. " is not an address"
    end
  end
  return #list > 0 and list or nil, "there is no address in it"
end

function forms.subnet(value) return ipv4.subnet(value) end

function forms.last_number(value)
  local number = value:find("^%d+$") and tonumber(value)
  if number and number <= 255 then return number end
  return nil, "it is not the last octet of an address; write 10 for 10.0.1.10"
end

function forms.port(value)
  local number = value:find("^%d+$") and tonumber(value)
  return number and number > 0 and number <= 65535 and number or nil, "it is not a port"
end

function forms.vlan(value)
  local number = tonumber(value:match("^vlan(%d+)$") or value:match("^%d+$"))
  return number and number > 0 and number < 4095 and number or nil, "it is not a VLAN ID (1 to 4094)"
end

function forms.folder(value)
  return value:find("^/.") and value or nil, "it is not an absolute path"
end

local ANSWERS = { yes = true, ["true"] = true, on = true, ["1"] = true, y = true,
  no = false, ["false"] = false, off = false, ["0"] = false, n = false }

function forms.yes_or_no(value)
  local answer = ANSWERS[value:lower()]
  if answer == nil then return nil, "it is neither true nor false" end
  return { yes = answer }
end

function forms.labels(value)
  local labels = ops.try(function() return data.from_json(value) end, { "data.*" })
  return type(labels) == "table" and labels or nil, 'they are not JSON, such as {"nodetype":"drds"}'
end

-- Keys that belong to a parameter by their whole names.
local function fixed_keys()
  local keys = {}
  for _, parameter in ipairs(site.parameters) do
    if parameter.key then keys[parameter.key] = true end
  end
  return keys
end

local function keys_of(parameter, file, taken)
  if parameter.key then return { file.by_name[parameter.key] } end
  local found, fixed = {}, fixed_keys()
  for _, property in ipairs(file.properties) do
    local name = property.name
    -- "internet_proxy_password" is no answer to whether there is outside access, and must not be shown as one.
    local may_be = parameter.secret or not (secret.classify(name) or fits(name, site.secret_keys))
    if may_be and not fixed[name] and not taken[name] and file.by_name[name] == property
      and fits(name, parameter.like) then
      found[#found + 1] = property
    end
  end
  return found
end

local function names_of(properties)
  local names = ops.list.map(properties, function(property) return property.name end)
  return table.concat(names, ", ")
end

local function why_missing(parameter)
  if parameter.key then return ("missing: add %s=..."):format(parameter.key) end
  return "missing: no key looks like it; if it has another name, set its `key` in ark.deployment.site"
end

-- One row of the result: {parameter, key, value, line, problem}, and the value as it is meant.
local function check(parameter, file, taken)
  local found = keys_of(parameter, file, taken)
  local row = { parameter = parameter.name }
  if #found > 1 then
    row.key = names_of(found)
    row.problem = "several keys look like it; set its `key` in ark.deployment.site"
    return row
  end
  local property = found[1]
  if not property then
    if not parameter.optional then row.problem = why_missing(parameter) end
    return row
  end
  taken[property.name] = true
  row.key, row.line = property.name, property.line
  local value = ops.text.trim(property.value)
  if value == "" then
    if not parameter.optional then row.problem = "it has no value" end
    return row
  end
  row.value = parameter.secret and "***" or value
  local meant, problem = forms[parameter.kind](value)
  if meant == nil then row.problem = problem end
  return row, meant
end

-- What must fit together. `values`: what is meant, by the name of the parameter; `wrong` adds a mistake to its row.
local function check_pool(values, wrong)
  local subnet, first, last = values.subnet, values["first address"], values["last address"]
  if not subnet then return end
  local pool, problem
  if first and last then pool, problem = ipv4.pool(subnet, first, last) end
  if problem then wrong(subnet.bits < 24 and "subnet" or "last address", problem) end
  local gateway = values.gateway
  if gateway and not ipv4.is_in(subnet, gateway) then
    wrong("gateway", "it is not in the subnet")
  elseif gateway and pool and ipv4.is_in(pool, gateway) then
    wrong("gateway", "it is between the first and the last address, and a container would get it")
  end
end

local function check_hosts(values, wrong)
  local hosts, client, subnet = values.hosts, values.client, values.subnet
  if not hosts then return end
  local known = {}
  for _, host in ipairs(hosts) do
    if known[host] then wrong("hosts", ipv4.text(host) .. " appears twice") end
    known[host] = true
    if subnet and ipv4.is_in(subnet, host) then
      wrong("hosts", ("%s is in the subnet of the containers, which needs a VLAN of its own"):format(ipv4.text(host)))
    end
  end
  if client and not known[client] then wrong("client", "it is not one of the hosts") end
end

-- Up to 3.0 the platform can bring its own database; from 3.1 on the customer does.
local function check_metadata(values, wrong)
  local release = values.version
  if not release then return end
  local in_container = values["metadata in a container"]
  local is_new = version.fits(release, ">= 3.1")
  if is_new and in_container and in_container.yes then
    wrong("metadata in a container", "from version 3.1 on the customer provides the database; set it to false")
  end
  if not is_new and (not in_container or in_container.yes) then return end
  for _, name in ipairs { "metadata address", "metadata port", "metadata user", "metadata password" } do
    if values[name] == nil then wrong(name, "missing: the customer's database is used", true) end
  end
end

--- Checks a file. `file`: as `ark.lib.deployment.properties_file` reads it. `mode`: "physical" or "virtual". Returns a
--- list of {parameter, key, value, line, problem}, and the values as they are meant, by the name of the parameter.
--- Secrets are shown as "***". Keys that are no parameter of the guide come without a value, which may be a secret,
--- too.
function M.check(file, mode)
  local rows, values, by_name, taken = {}, {}, {}, {}
  for _, parameter in ipairs(site.parameters) do
    if not parameter.mode or parameter.mode == mode then
      local row, meant = check(parameter, file, taken)
      rows[#rows + 1], by_name[parameter.name], values[parameter.name] = row, row, meant
    end
  end
  local function wrong(name, problem, only_if_silent)
    local row = by_name[name]
    if not row or only_if_silent and row.problem then return end
    row.problem = row.problem and row.problem .. "; " .. problem or problem
  end
  check_pool(values, wrong)
  check_hosts(values, wrong)
  check_metadata(values, wrong)
  for _, property in ipairs(file.properties) do
    if not taken[property.name] then
      rows[#rows + 1] = { key = property.name, line = property.line }
    end
  end
  return rows, values
end

return M
