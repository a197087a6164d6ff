-- The containers that a plan has created. They do not exist, so the engine cannot look them up by name.
local M = {}

---@type table<table, table<string, any>>  by machine and name
local created = setmetatable({}, { __mode = "k" })

--- Notes the result of Engine:create. It is kept only in a plan, where it is an unknown value.
---@param machine table
---@param name string  the final name of the container
---@param handle any
function M.add(machine, name, handle)
  -- An unknown has the type of the real value. Only its text differs: "<result of change 3>".
  if not tostring(handle):find(" of change %d+>$") then return end
  created[machine] = created[machine] or {}
  created[machine][name] = handle
end

---@param machine table
---@param name string
---@return any  nil in a run, and for a container that the plan has not created
function M.find(machine, name) return (created[machine] or {})[name] end

--- The handle to send a change to: the planned container, or the existing one.
---@param machine table
---@param name string
---@return any
function M.handle(machine, name) return M.find(machine, name) or machine:container(name) end

return M
