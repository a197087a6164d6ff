-- The containers that a plan has created. They do not exist, so the engine cannot look them up by name.
local M = {}

---@type table<table, table<string, any>>  by machine and name
local created = setmetatable({}, { __mode = "k" })

--- Notes the result of Engine:create in a plan, where it is an unknown value. A run must not call this.
---@param machine table
---@param name string  the final name of the container
---@param handle any
function M.add(machine, name, handle)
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
