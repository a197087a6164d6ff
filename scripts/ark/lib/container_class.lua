-- Determines the class of a container: part of the base, control database, broker, DRDS server, other middleware, or
-- unknown. The operator has to decide about unknown ones.
local container_types = require "ark.lib.containers.types"
local lists = require "ark.lib.lists"
local ops = require "ops"
local settings = require "ark.recovery.settings"
local site = require "ark.site"

local M = {}

-- Removes the registry from "registry.host:5000/path/name:tag", because its name says nothing about the image.
local function repository(image)
  local first, rest = image:match("^([^/]+)/(.+)$")
  local path = image
  if first and (first:find("[.:]") or first == "localhost") then path = rest end
  return (path:gsub("@.*$", ""):gsub(":[^:/]*$", ""))
end

--- Parses "task_7_g0_dbpaas-metadb_minidbpaas_2" to {task, group, component, product, number}; nil for other names.
function M.parse_name(name)
  local task, group, rest = name:match(site.container_name)
  if not task then return nil end
  local component, product, number = rest:match("^([^_]+)_([^_]+)_(%d+)$")
  if not component then component, product = rest:match("^([^_]+)_([^_]+)$") end
  if not component then return nil end
  return { task = task, group = group, component = component, product = product, number = tonumber(number) }
end

--- Why a container is part of the base: the matching word or name; nil if it is not. Checks name, image and command,
--- but not the name of its host.
function M.base_mark(container)
  if ops.list.contains(site.base.names, container.name) then return "its name is " .. container.name end
  local looked_at = { name = container.name, image = repository(container.image), command = container.command }
  for _, word in ipairs(site.base.words) do
    for _, what in ipairs { "image", "command", "name" } do
      if looked_at[what]:find(word, 1, true) then return "its " .. what .. " has " .. word .. " in it" end
    end
  end
  return nil
end

--- The name of the control database pair that a component belongs to; nil: none.
function M.database_of(component, product)
  for _, pair in ipairs(site.databases) do
    if pair.component == component and (pair.product == nil or pair.product == product) then return pair.name end
  end
  return nil
end

local function class_of_component(component, product)
  local pair = M.database_of(component, product)
  if pair then return "database", pair end
  if component == site.components.broker then return "broker" end
  if component == site.components.drds_server then return "drds_server" end
  return "middleware"
end

local function contradiction(labelled, named)
  for _, part in ipairs { "component", "product" } do
    if labelled[part] and named and named[part] ~= labelled[part] then
      return ("its label says the %s is %s, its name says %s"):format(part, labelled[part], named[part])
    end
  end
  return nil
end

-- Names of containers beside the real one: an old one that was kept when it was made anew, by a recovery or by
-- `Container:recreate`, and a new one that is not finished.
local BESIDE = { "%.old%-%x+$", "%.new$" }

local function is_beside(name) return lists.find(BESIDE, function(pattern) return name:find(pattern) end) end

local function class_of_site(container)
  local entry = site.classes[container.name]
  if not entry then return nil end
  if type(entry) ~= "table" then entry = { class = entry } end
  local named = M.parse_name(container.name) or {}
  local component = entry.component or container.labels[site.labels.component] or named.component
  local product = entry.product or container.labels[site.labels.product] or named.product
  local class = entry.class or class_of_component(component, product)
  local pair = class == "database" and M.database_of(component, product) or nil
  if class == "database" and not pair then
    return { class = "unknown",
      why = "it is not part of a pair; give it a component and a product in `classes` of ark.site" }
  end
  return { class = class, why = "set in ark.site", component = component, product = product, number = named.number,
    pair = pair }
end

-- The components that the guides find by a text anywhere in the line of `docker ps`: a list of {text, component,
-- product, is_database}. The more exact texts come first.
local function searched_texts()
  local list = {}
  for _, pair in ipairs(site.databases) do
    table.insert(list, 1, { text = pair.name, component = pair.component, product = pair.product, is_database = true })
    list[#list + 1] = { text = pair.component, component = pair.component, is_database = true }
  end
  local known = site.components
  for _, component in ipairs { known.broker, known.name_server, known.drds_server, known.drds_manager,
    known.zookeeper, settings.components.registrator } do
    list[#list + 1] = { text = component, component = component }
  end
  list[#list + 1] = { text = "zookeeper", component = known.zookeeper }
  return list
end

-- Whether a name is this text, apart from a prefix and a number: "adha-zookeeper-1", but not "zookeeper-exporter".
local function is_named_as(name, text) return name:find("%f[%w]" .. text:gsub("%p", "%%%0") .. "[-_.%d]*$") ~= nil end

-- The class of a container whose label names no component with steps of its own; nil: nothing suggests one. `from`:
-- {component, product} from its labels or its name, or empty. The second result is "name" or "image".
local function class_by_text(container, from)
  local texts = { name = from.component or container.name, image = repository(container.image) }
  local searched, doubt = searched_texts(), nil
  for _, where in ipairs { "name", "image" } do
    for _, one in ipairs(searched) do
      local product = one.product or from.product
      local class, pair = class_of_component(one.component, product)
      local why = ("its %s has %s in it"):format(where, one.text)
      if is_named_as(texts[where], one.text) and (pair or not one.is_database) then
        return { class = class, why = why, component = one.component, product = product, pair = pair }, where
      end
      if (one.is_database or class ~= "middleware") and texts[where]:find(one.text, 1, true) then doubt = why end
    end
  end
  return doubt and { class = "unknown", why = doubt .. "; set its class in `classes` of ark.site" }
end

local function has_recovery(component)
  return component
    and lists.find(settings.recoveries, function(entry) return ops.list.contains(entry.components or {}, component) end)
end

-- Anybody can start a container from a database's image. So without the platform's labels or name, the image alone
-- identifies only a registrator that takes none of the platform's addresses.
local function class_without_labels(container)
  local found, where = class_by_text(container, {})
  local is_registrator = found and found.component == settings.components.registrator
  for network in pairs(container.addresses or {}) do is_registrator = is_registrator and not network:find(site.vlan) end
  if where == "name" or is_registrator then return found end
  local declared = container_types.component_named(container.name)
  if declared then return { class = "middleware", why = "set in `container_types`", component = declared } end
  return { class = "unknown", why = "its labels, name and image match no rule",
    is_foreign = true }
end

--- Returns {class, why, component, product, number, pair, is_kept, is_foreign}. `class` is "base", "database",
--- "broker", "drds_server", "middleware" or "unknown"; `why` is the reason. `container` needs name (without its host),
--- image, command and labels.
function M.of(container)
  local decided = class_of_site(container)
  if decided then return decided end
  if is_beside(container.name) then
    return { class = "middleware", why = "it is a spare copy of the container with that name", is_kept = true }
  end
  local named = M.parse_name(container.name)
  local labelled = {
    component = container.labels[site.labels.component],
    product = container.labels[site.labels.product],
  }
  local wrong = contradiction(labelled, named)
  if wrong then return { class = "unknown", why = wrong } end
  local from = labelled.component and labelled or named
  if from then
    local class, pair = class_of_component(from.component, from.product)
    local found = class == "middleware" and not has_recovery(from.component) and class_by_text(container, from)
    if found and found.component ~= from.component then
      found.number = named and named.number
      return found
    end
    return {
      class = class,
      why = (labelled.component and "its label" or "its name") .. " says " .. from.component,
      component = from.component,
      product = from.product,
      number = named and named.number,
      pair = pair,
    }
  end
  local mark = M.base_mark(container)
  if mark then return { class = "base", why = mark } end
  return class_without_labels(container)
end

return M
