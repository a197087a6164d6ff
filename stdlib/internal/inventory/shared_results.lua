-- Computes a variable once for all hosts that have the same definitions of the variables that it reads. Most templates
-- of a large inventory are in group_vars, and give the same value on each host.
local native = ...

local evaluate = native.internal("inventory/evaluation").one

--- For each variable. A variable with more results depends on the host, so a longer search would be in vain.
local MOST_RESULTS = 16

---@class inventory.Result
---@field value any
---@field problem string?
---@field reads inventory.Reads
---@field written inventory.Written  of the host that it was computed for

---@param result inventory.Result
---@param written inventory.Written
---@return boolean
local function holds_for(result, written)
  local first = result.written
  if first.is_partial ~= written.is_partial then return false end
  if result.reads.has_file and first.file ~= written.file then return false end
  for name in pairs(result.reads.variables) do
    if first.origins[name] ~= written.origins[name] then return false end
  end
  return not result.reads.has_group_names or table.concat(first.groups, " ") == table.concat(written.groups, " ")
end

--- Like inventory/evaluation.lua. Callers must not modify the value.
---@param source inventory.Source
---@param host string
---@param name string
---@param mode "detect"|"reveal"|"mask"
---@return any, string?, inventory.Reads
return function(source, host, name, mode)
  local written, results = source.written(host), source.results[mode][name] or {}
  for _, result in ipairs(results) do
    if holds_for(result, written) then return result.value, result.problem, result.reads end
  end
  local value, problem, reads = evaluate(source, host, name, mode)
  if not reads.has_host_name then
    table.insert(results, 1, { value = value, problem = problem, reads = reads, written = written })
    results[MOST_RESULTS + 1], source.results[mode][name] = nil, results
  end
  return value, problem, reads
end
