-- Explains why a template in an inventory variable has no value, and how to get one.
local native = ...

local unrendered = {}

--- host -> variable -> why it was not rendered. Only for the hosts that this process has read from a file.
---@type table<string, table<string, string>?>
local problems = {}

---@param host string
---@param found table<string, string>  by variable
function unrendered.note(host, found) problems[host] = found end

--- The problem with its cure. `ansible-inventory --list` is no cure: it prints templates as they are written.
---@param host string
---@param name string  of the variable
---@param problem string?  default: the one that was noted
---@return string?
function unrendered.explain(host, name, problem)
  problem = problem or (problems[host] or {})[name]
  if not problem or problem:find("; ", 1, true) then return problem end
  if native.is_secret_name(name) then
    return problem .. "; encrypt the value with ansible-vault, or use a reference such as command:PROGRAM"
  end
  if not problem:find("is not supported$") then return problem .. "; write the value into the inventory" end
  local file = native.chosen_inventory()
  return ("%s; write the value into the inventory: `ansible %s%s -m debug -a var=%s` prints it"):format(problem,
    file and not file:find("ansible%.cfg$") and "-i " .. file:gsub(",", " -i ") .. " " or "", host, name)
end

--- The error for a variable whose value is needed.
---@param host string
---@param name string
---@param problem string?  default: the one that was noted
---@param place string?  "hosts.yml:3:5: "
---@return table?  nil: no problem is known
function unrendered.error(host, name, problem, place)
  local explained = unrendered.explain(host, name, problem)
  return explained and native.new_error("inventory.template", ("%s%s of %s cannot be evaluated: %s"):format(place or "",
    name, native.describe(host), explained), { target = host })
end

return unrendered
