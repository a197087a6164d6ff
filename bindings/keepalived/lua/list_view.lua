-- The members of a cluster as a terminal shows them: with the state of each instance.
local native = ...

local text = native.internal("front/text")

---@param instance table
---@return string
local function state_text(instance) return ("%s %s"):format(instance.name, instance.state) end

---@param records table[]
---@return ListView?
return function(records)
  local rows, has_status = {}, false
  for i, member in ipairs(records) do
    local status, failure = rawget(member, "status"), rawget(member, "error")
    rows[i] = { name = rawget(member, "name"), error = failure and tostring(failure) }
    if type(status) == "table" and rawget(status, "instances") and rawget(status, "stale") then
      has_status = true
      rows[i].running, rows[i].version = status.running, status.version
      rows[i].states = table.concat(text.map(status.instances, state_text), ", ")
      rows[i].addresses = table.concat(status.addresses, ", ")
    elseif not failure then
      return nil
    end
  end
  local columns = text.words("name running states addresses version error")
  return has_status and { rows = rows, columns = columns, is_whole = true } or nil
end
