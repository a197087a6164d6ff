-- The older name of ops.doctor, which also takes assumptions with further fields.
local doctor = require "ops.doctor"

local FIELDS = { "id", "text", "source", "setting", "subjects", "check", "is_prerequisite", "needs_change" }

local assumptions = {}

---@param library string
---@param list table[]
---@return any
function assumptions.declare(library, list)
  local known = {}
  for i, one in ipairs(list) do
    known[i] = {}
    for _, field in ipairs(FIELDS) do known[i][field] = one[field] end
  end
  return doctor.declare(library, known)
end

return assumptions
