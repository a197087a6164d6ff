-- The order of the parts of a maintenance stop or start, and which orders can work.
local ops = require "ops"
local site = require "ark.site"

local M = {}

---@alias ark.OrderSetting "stop_order"|"start_order"

local DEFAULTS = {
  stop_order = { "DRDS", "brokers", "middleware", "databases", "base", "Docker" },
  start_order = { "Docker", "base", "middleware", "brokers", "DRDS", "databases" },
}

-- Middleware that a stop order may name as a part of its own: part -> its key in `site.components`.
local SEPARABLE = { ["DRDS-Manager"] = "drds_manager", ["name servers"] = "name_server" }

-- {part, the part that has to run meanwhile, why}. A stop takes them in this order, and a start in the reverse order.
local NEEDS = {
  { "DRDS", "DRDS-Manager", "only the DRDS-Manager can remove and add a DRDS node" },
  { "brokers", "name servers", "only a name server shows whether a broker serves" },
  { "base", "Docker", "containers need Docker" },
}
for _, part in ipairs { "DRDS", "brokers", "middleware", "databases", "DRDS-Manager", "name servers" } do
  NEEDS[#NEEDS + 1] = { part, "base", "the base provides the network of the containers" }
end

--- Unknown, repeated and missing parts.
---@param setting ark.OrderSetting
---@return string[] problems
---@return table<string, integer> positions
local function read_parts(setting)
  local problems, positions, known = {}, {}, { unpack(DEFAULTS[setting]) }
  for _, part in ipairs(setting == "stop_order" and ops.table.keys(SEPARABLE) or {}) do known[#known + 1] = part end
  for position, part in ipairs(site[setting]) do
    if not ops.list.contains(known, part) then
      problems[#problems + 1] = ('has the unknown part "%s"; the parts are %s'):format(part, table.concat(known, ", "))
    elseif positions[part] then
      problems[#problems + 1] = ('has "%s" twice; remove one'):format(part)
    end
    positions[part] = position
  end
  for _, part in ipairs(DEFAULTS[setting]) do
    if not positions[part] then problems[#problems + 1] = ('lacks "%s"; add it'):format(part) end
  end
  return problems, positions
end

--- Parts that would run without a part that they need.
---@param is_stop boolean
---@param positions table<string, integer>
---@return string[]
local function unmet_needs(is_stop, positions)
  local problems = {}
  for _, need in ipairs(NEEDS) do
    local part, needed, reason = need[1], need[2], need[3]
    local provider = positions[needed] and needed or "middleware"
    if positions[part] and (positions[part] < positions[provider]) ~= is_stop then
      local first, second = is_stop and provider or part, is_stop and part or provider
      problems[#problems + 1] = ('has "%s" before "%s", but %s. Move "%s" after "%s"%s'):format(first, second, reason,
        first, second, is_stop and provider ~= needed and (', or add the part "%s" there'):format(needed) or "")
    end
  end
  return problems
end

--- Why the order in a setting cannot work; empty if it can.
---@param setting ark.OrderSetting
---@return string[]
function M.problems(setting)
  local problems, positions = read_parts(setting)
  if not problems[1] then problems = unmet_needs(setting == "stop_order", positions) end
  for index, problem in ipairs(problems) do problems[index] = ('the setting "%s" %s'):format(setting, problem) end
  return problems
end

--- The order of this run. It is recorded, so that a resume finds each container in the part where the run left it.
---@param ctx any
---@param setting ark.OrderSetting
---@return string[]
function M.of_run(ctx, setting)
  local order = ctx:fact("order", function()
    local problems = M.problems(setting)
    if problems[1] then ctx:refuse(table.concat(problems, "; ")) end
    return site[setting]
  end)
  local text = table.concat(order, ", ")
  if text ~= table.concat(site[setting], ", ") then
    ctx:log(("%s has changed, but this run keeps the order with which it began: %s"):format(setting, text))
  end
  return order
end

--- The part of a stop that stops a middleware container.
---@param order string[]
---@param container table
---@return string
function M.part_of(order, container)
  for _, part in ipairs(order) do
    if SEPARABLE[part] and site.components[SEPARABLE[part]] == container.component then return part end
  end
  return "middleware"
end

return M
