-- The recorded result of the last comparison (ensure/resume/comparison.lua).
local native = ...

local text = native.internal("front/text")

---@class history.ComparedSubject
---@field path string  of the step
---@field subject string
---@field host string?
---@field seen string?  of a difference
---@field after string?  the later command that may have made the difference
---@field reason string?  why it is not checked
---@field is_warning boolean

---@class history.Comparison
---@field differences history.ComparedSubject[]
---@field not_checked history.ComparedSubject[]

local comparison = {}

---@param entry history.ComparedSubject
---@return string
function comparison.line(entry)
  local function lacks(part) return part and not entry.path:find(part, 1, true) end
  local place = text.join(" ", lacks(entry.subject) and entry.subject, lacks(entry.host) and "on " .. entry.host)
  return ("%s%s: %s%s"):format(entry.path, place ~= "" and " (" .. place .. ")" or "", entry.seen or entry.reason,
    entry.after and ("; %s ran later, and may have changed it"):format(entry.after) or "")
end

return comparison
