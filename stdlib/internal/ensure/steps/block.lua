-- Ensure:block: a file has these lines between two markers, or has no such block.
local native = ...

local content = native.internal("ensure/content")
local step = native.internal("ensure/step")

---@param target ensure.Target
---@param path string
---@param given any
---@param options table
---@return table
return function(target, path, given, options)
  local text, is_secret = content.reveal(given)
  local function reject(reason) target:fail("usage.argument", "write " .. path, reason) end
  local opening, closing = options.marker:gsub("{mark}", "BEGIN"), (options.marker:gsub("{mark}", "END"))
  if opening == closing or opening:find("[\r\n]") then
    reject('`marker` must be one line with {mark}: "# {mark} shop"')
  end
  local block = { opening }
  for i, line in ipairs(content.lines(text).lines) do
    if line == opening or line == closing then reject("the text contains the marker " .. line) end
    block[i + 1] = line
  end
  block[#block + 1] = closing
  local name = ("block %s %s%s"):format(path, options.absent and "without " or "", opening)
  return step(target, name, options, content.edit_goal(target, path, options, is_secret, function(old, refuse)
    local file, marks = content.lines(old), {}
    for i, line in ipairs(file.lines) do
      if line == opening or line == closing then marks[#marks + 1] = i end
    end
    if #marks == 2 and file.lines[marks[1]] == opening and file.lines[marks[2]] == closing then
      file.splice(marks[1], marks[2], options.absent and {} or block)
    elseif #marks > 0 then
      refuse(("the markers in line %s are not one pair of BEGIN and END; repair the file"):format(table.concat(marks,
        ", ")))
    elseif not options.absent then
      local at = content.insertion_point(file.lines, options, refuse)
      file.splice(at, at - 1, block)
    end
    return file.text()
  end))
end
