-- Remarks of a plan that have a kind and fields. plan/remarks.lua puts them on the page.
local native = ...

--- What an entry of the plan is about, so that the page need not read its text.
---@class plan.EntryNote
---@field kind "assumed"|"batches"|"cursor"|"directory"|"download"|"stale value"|"unchecked"|"unmet"
---@field reason string?  of the unknown, if a check or a value is "unchecked"
---@field replaces boolean?  a "download" replaces a file

local plan_remarks = {
  ---@type table<integer, plan.EntryNote>  by the position of the entry
  notes = {},
}

--- Adds a remark that the page shows in a way of its own. See native.plan_remark.
---@param note plan.EntryNote
---@param path string
---@param said string
---@param behind integer?
function plan_remarks.add(note, path, said, behind)
  native.plan_remark(path, said, behind)
  plan_remarks.notes[native.planned_entries()] = note
end

return plan_remarks
