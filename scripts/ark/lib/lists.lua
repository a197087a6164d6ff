-- What ops.list lacks.
local M = {}

--- The first element for which `test` holds; nil: none.
---@param list any[]
---@param test fun(element: any): any
---@return any
function M.find(list, test)
  for _, element in ipairs(list) do
    if test(element) then return element end
  end
  return nil
end

--- The results of `fn` for all elements, without nil and false.
---@param list any[]
---@param fn fun(element: any): any
---@return any[]
function M.collect(list, fn)
  local results = {}
  for _, element in ipairs(list) do results[#results + 1] = fn(element) or nil end
  return results
end

--- A new list with more elements at its end, such as the arguments of a command.
---@param list any[]
---@param ... any
---@return any[]
function M.with(list, ...)
  local longer = { unpack(list) }
  for _, element in ipairs { ... } do longer[#longer + 1] = element end
  return longer
end

--- Lists of the elements with the same key, in the order of their first elements. Each list has its `key`.
---@param list any[]
---@param key_of fun(element: any): any
---@return any[]
function M.groups(list, key_of)
  local groups, by_key = {}, {}
  for _, element in ipairs(list) do
    local key = key_of(element)
    if not by_key[key] then
      by_key[key] = { key = key }
      groups[#groups + 1] = by_key[key]
    end
    table.insert(by_key[key], element)
  end
  return groups
end

--- The list with each element once.
---@param list any[]
---@return any[]
function M.unique(list)
  return M.collect(M.groups(list, function(element) return element end), function(group) return group.key end)
end

return M
