-- How the undos of containers, packages, services, accounts and other resources report to
-- process/obstacles.lua.
local native = ...

local obstacles = native.internal("process/obstacles")
local waiting = native.internal("waiting")

local resource_obstacles = {}

---@param target ensure.Target
---@param subject string  "the user shop"
---@return string
function resource_obstacles.what(target, subject) return subject .. (target.name and " on " .. target.name or "") end

--- True if the operator wants it restored anyway; false: the undo leaves it. Raises if nobody has decided.
---@param target ensure.Target
---@param subject string
---@param code string  of the error
---@param obstacle { reason: string, can_restore: boolean?, is_in_effect: boolean? }
---@return boolean
function resource_obstacles.meet(target, subject, code, obstacle)
  local _, failure = native.pcall(target.fail, target, code, "restore " .. subject, obstacle.reason)
  return obstacles.meet { what = resource_obstacles.what(target, subject), reason = obstacle.reason, error = failure,
    can_restore = obstacle.can_restore or nil, is_in_effect = obstacle.is_in_effect or nil } == "restore"
end

--- Calls fn(). An error with one of these codes is an obstacle that can only be kept; then the result is false.
---@param target ensure.Target
---@param subject string
---@param codes string[]
---@param fn function
---@return boolean
function resource_obstacles.attempt(target, subject, codes, fn)
  local _, failure = waiting.try(fn, codes)
  if not failure then return true end
  obstacles.meet { what = resource_obstacles.what(target, subject), error = failure,
    reason = failure.message:match("^cannot .-: (.*)$") or failure.message,
    is_in_effect = failure.code ~= "service.not_found" or nil }
  return false
end

---@param target ensure.Target
---@param subject string
---@param reason string
function resource_obstacles.cannot_restore(target, subject, reason)
  obstacles.cannot_restore(resource_obstacles.what(target, subject), reason)
end

--- Writes the attributes that an undo is about to replace to a file beside the journal, which only this user can read.
---@param target ensure.Target
---@param subject string
---@param attributes table
function resource_obstacles.save(target, subject, attributes)
  if native.is_plan() then return end
  local what = resource_obstacles.what(target, subject)
  local json = native.globals.require("data").to_json { what = what, attributes = attributes } .. "\n"
  local path = native.absolute_path(native.run_folder().path) .. "/saved-" .. native.sha256(json):sub(1, 16) .. ".json"
  local failure = native.put_private_file(path, json)
  if failure then target:fail("ensure.failed", "save " .. subject, path .. ": " .. failure) end
  obstacles.saved(what, path)
end

return resource_obstacles
