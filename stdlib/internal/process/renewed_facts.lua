-- The facts that have got a new value in a resume. What has used the old value is outdated.
local native = ...

local frames = native.internal("process/frame")
local text = native.internal("front/text")

local renewed_facts = {}

--- The facts that the resume has passed -> the record at which they have got a new value.
---@type table<string, integer>
local fact_records, latest_fact = {}, 0

---@param path string
---@param record integer
function renewed_facts.add(path, record)
  fact_records[path], latest_fact = record, math.max(latest_fact, record)
end

--- A fact before a check or a step that has got a new value since this record.
---@param frame table  of the check or step
---@param record integer
---@return string?
function renewed_facts.after(frame, record)
  for _, path in ipairs(latest_fact > record and text.keys(fact_records) or {}) do
    if fact_records[path] > record and not frames.is_of_other_item(frame, path) then return path end
  end
  return nil
end

return renewed_facts
