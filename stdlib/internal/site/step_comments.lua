-- Finds two comments in a site's files that opshost 0.8.0 took for options of the step below them.
local step_comments = {}

---@class site.StepComment
---@field option string  that replaces it
---@field step_position string  "FILE:LINE" of the line after it
---@field message string

local COMMENTS = {
  { start = "A rollback needs its value.", option = "rollback_needs_value", value = "true" },
  { start = "Step names: ", option = "hook_names", value = '{ "one", "another" }' },
}

---@type table<string, true?>
local is_reported = {}

---@param source string
---@param file string
---@return site.StepComment[]
function step_comments.find(source, file)
  local found = {}
  for _, comment in ipairs(COMMENTS) do
    local at = source:find("-- " .. comment.start, 1, true)
    while at do
      local line = select(2, source:sub(1, at):gsub("\n", "")) + 1
      found[#found + 1] = { option = comment.option, step_position = file .. ":" .. line + 1,
        message = ("%s:%d: this comment is no longer an option of its step. Replace it by `%s = %s` among the step's"
          .. " options; in a copy, `opshost scripts migrate` does that"):format(file, line, comment.option,
          comment.value) }
      at = source:find("-- " .. comment.start, at + 1, true)
    end
  end
  return found
end

--- The messages for a file, unless this process has had them already.
---@param source string
---@param file string
---@return string[]
function step_comments.news(source, file)
  local messages = {}
  if is_reported[source] then return messages end
  for index, comment in ipairs(step_comments.find(source, file)) do messages[index] = comment.message end
  is_reported[source] = messages[1] and true
  return messages
end

return step_comments
