-- The obstacles that the refusals of a run's rollback have shown to its operator.
local native = ...

local text = native.internal("front/text")

--- Beside the journal, to which a refusal with several reasons writes nothing (all_reasons.lua).
local FILE = "/listed-obstacles"
local MOST_BYTES = 16 * 1024 * 1024

local listed_obstacles = {}

--- By the path of their step.
---@return table<string, true?>
function listed_obstacles.read()
  local folder, is_listed = native.run_folder(), {}
  local stored = native.parse_json(native.file_bytes(folder.path .. FILE, 0, MOST_BYTES) or "[]")
  for _, step in ipairs(type(stored) == "table" and stored or {}) do is_listed[step] = true end
  for _, session in ipairs(native.internal("journal/run").read(folder, 0).sessions) do
    local detail = session.result and (session.result.error or {}).detail
    local listed = type(detail) == "table" and detail.obstacles
    for _, one in ipairs(type(listed) == "table" and listed or {}) do is_listed[one.step or ""] = true end
  end
  return is_listed
end

--- For a refusal that the journal does not get.
---@param obstacles { step: string? }[]
---@return string?  why they cannot be stored
function listed_obstacles.store(obstacles)
  local steps = text.map(obstacles, function(one) return native.redact_as_stored(one.step or "") end)
  return native.put_state_file(native.run_folder().path .. FILE, native.json_text(steps))
end

return listed_obstacles
