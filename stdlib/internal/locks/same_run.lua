-- A procedure without a host parameter has no lock file. Its unfinished run locks it, with those parameters, once that
-- run has sent an unrepeatable change. The journals show this, whichever version has written them.
local native = ...

local index = native.internal("journal/index")
local run = native.internal("process/run")
local text = native.internal("front/text")

--- A value as a text that is the same in each checkout.
---@param value any
---@param checkout string?
---@return string
local function canonical(value, checkout)
  if type(value) == "table" then
    return "{" .. table.concat(text.map(text.keys(value), function(key)
      return ("%q=%s"):format(key, canonical(value[key], checkout))
    end), ",") .. "}"
  end
  local is_inside = type(value) == "string" and checkout and text.starts(value .. "/", checkout .. "/")
  return ("%q"):format(is_inside and "." .. value:sub(#checkout + 1) or tostring(value))
end

--- The inventory, --limit and the project choose the servers, so they count as parameters.
---@param start table  the first record of a run
---@param params table?
---@return string
local function identity(start, params)
  local inventory, setup = start.inventory or {}, start.setup or {}
  return canonical({ params = params or {}, inventory = inventory.file, limit = inventory.limit,
    project = setup.project }, setup.checkout)
end

--- The locks of its hosts protect the changes that a run has sent after it has taken them.
---@param old history.Run
---@return boolean
local function has_unprotected_change(old)
  local change, lock = old:unrepeatable_change(), old:records_of("target")[1]
  return change ~= nil and (not lock or change.record < lock.n)
end

--- The runs that lock this one, in the form of native.lock_holders.
---@param start table  the first record of this run
---@param params table
---@return procedure.Holder[]
return function(start, params)
  local holders = {}
  for folder in index.each { with = { "unfinished" }, without = { "script", "unreadable" } } do
    local summary = folder.id ~= run.id and index.summary(folder)
    local other = summary and summary.unfinished and summary.start
    if other and not other.replaceable and not (other.targets or {})[1]
      and native.internal("journal/footprint").relation(other, start) == "same"
      and identity(other, other.params and native.stored_value(folder.path, other.params)) == identity(start, params)
      and has_unprotected_change(native.internal("journal/run").read(folder)) then
      holders[#holders + 1] = { run = folder.id, is_shared = run.id ~= nil }
    end
  end
  return holders
end
