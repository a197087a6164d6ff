-- What the package steps tell about a transaction before they make it.
local native = ...

local model = native.internal("ensure/model")
local resource = native.internal("ensure/resource")

local package_plan = {}

---@param list string[]
---@return string
function package_plan.packages(list)
  return ("the package%s %s"):format(#list > 1 and "s" or "", table.concat(list, ", "))
end

--- The lines "KIND NAME" of a script, by kind. A sign is a kind without the space.
---@param output string
---@return table<string, string[]>
function package_plan.by_kind(output)
  local lists = setmetatable({}, { __index = function(known, kind)
    known[kind] = {}
    return known[kind]
  end })
  for line in output:gmatch("[^\n]+") do
    local kind, name = line:gsub("^[-+!=^~]", "%0 "):match("^(%S+) (%S+)$")
    if kind then table.insert(lists[kind], name) end
  end
  return lists
end

--- True if an earlier change of the plan edits the configuration of the package manager.
---@param target ensure.Target
---@return boolean
function package_plan.changes_repositories(target)
  for path in pairs(model.of(target).paths) do
    if path:find("^/etc/apt/") or path:find("^/etc/yum") or path:find("^/etc/dnf/") or path:find("^/etc/pki/") then
      return true
    end
  end
  return false
end

--- False if the run may find other packages or repositories than the plan does.
---@param target ensure.Target
---@param options table
---@return boolean
function package_plan.is_foreseeable(target, options)
  return not package_plan.changes_repositories(target) and model.is_complete()
    and (options.absent or not options.update)
end

--- " (also installs a, b)": what a transaction does besides the named packages.
---@param lists table<string, string[]>
---@param names string[]
---@param upgrades string  the verb for packages that get another version
---@return string
function package_plan.remark(lists, names, upgrades)
  local parts, is_named = {}, {}
  for _, name in ipairs(names) do is_named[name:match("^[^:]*")] = true end
  for _, part in ipairs { { "also installs", lists.new }, { upgrades, lists.upgrade }, { "replaces", lists.gone },
    { "may take files from", lists.overwritten } } do
    local others = native.internal("front/text").map(part[2], function(name) return not is_named[name] and name end)
    if others[1] then parts[#parts + 1] = part[1] .. " " .. resource.short_list(others) end
  end
  return parts[1] and " (" .. table.concat(parts, "; ") .. ")" or ""
end

--- Names what a rollback cannot restore.
---@param target ensure.Target
---@param own ensure.Step
---@param loss string
function package_plan.report_loss(target, own, loss)
  target:warn(loss)
  if native.is_plan() then native.internal("plan/notes").steps[own.path].irreversible = loss end
end

return package_plan
