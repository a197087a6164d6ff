-- The reads and checks that fail now, although the plan continues: an earlier change may alter their result.
local native = ...

local text = native.internal("front/text")
local unknown_labels = native.internal("plan/unknown_labels")

local failures = {}

--- Takes the remark if it reports a failure.
---@param model plan.Builder
---@param path string
---@param name string  of the step or check
---@param entry table
---@return boolean
function failures.take(model, path, name, entry)
  if entry.kind == "failed read" then
    table.insert(model.failures, { text = entry.failure, may_be_cured = entry.may_be_cured })
    if path ~= "" then model.failing[path] = true end
    return true
  end
  if entry.kind ~= "unchecked" then return false end
  local message = entry.is_stale and model.notes.failures[entry.reason]
  if message or select(2, unknown_labels.failed_read(entry.reason)) then
    model.failing[path] = true
    if model.checks[path] then model.checks[path].detail = "(cannot be checked now)" end
  end
  -- Errors of Lua have a section of their own.
  if not message or model.notes.lua_errors[entry.reason] then return false end
  table.insert(model.failures, { text = text.join(": ", path ~= "" and path or name, message), may_be_cured = true })
  return true
end

---@param model plan.Builder
---@param may_be_cured boolean
---@param first_line_only boolean?  further lines may quote a file
---@return plan.Section
function failures.section(model, may_be_cured, first_line_only)
  local section = { title = may_be_cured and "Fails now; an earlier change may cure that"
    or "Fails now, and no earlier change is on its target: the run probably fails there" }
  local messages = text.map(model.failures, function(one) return one.may_be_cured == may_be_cured and one.text end)
  for _, message in ipairs(text.unique(messages)) do
    for i, line in ipairs(text.append({}, text.lines(message), first_line_only and 1 or nil)) do
      table.insert(section, { prefix = i == 1 and "  " or "    ", text = line,
        style = may_be_cured and "warning" or "bad" })
    end
  end
  return section
end

--- The sentence for the end of the page; nil: nothing fails.
---@param model plan.Builder
---@return string?
function failures.sentence(model)
  local count = #text.unique(text.map(model.failures, function(one) return one.text end))
  return count > 0 and ("%s now; see above."):format(count == 1 and "1 read fails" or count .. " reads fail") or nil
end

return failures
