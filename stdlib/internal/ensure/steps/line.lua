-- Ensure:line: a file has a line, or does not have it.
local native = ...

local classifier = native.internal("secrets/classifier")
local content = native.internal("ensure/content/content")
local frames = native.internal("process/frame")
local line_match = native.internal("ensure/content/line_match")
local run = native.internal("process/run")
local saved_changes = native.internal("plan/saved_changes")
local split_lines = native.internal("ensure/content/split_lines")
local step = native.internal("ensure/step")

--- The numbers of the matching lines that the new line replaces.
---@param lines string[]
---@param matching integer[]
---@param matches_itself boolean
---@param is_there boolean
---@return integer[]
local function to_replace(lines, matching, matches_itself, is_there)
  local active = {}
  for _, number in ipairs(matching) do
    if not lines[number]:find("^%s*[#;]") then active[#active + 1] = number end
  end
  -- A comment after the line in effect is not the one to replace.
  if matches_itself then return { active[#active] or matching[#matching] } end
  -- Replacing only the last one would leave the others in effect, or change one more in each run.
  return (active[1] or is_there) and active or { matching[#matching] }
end

--- The text after the matching lines are replaced by their expansions, and the number of the first changed line.
---@param text string
---@param matches fun(line: string): boolean
---@param template ensure.LineTemplate
---@return string
---@return integer?
local function expanded(text, matches, template)
  local file, matching, first = split_lines(text), {}, nil
  for i, old in ipairs(file.lines) do matching[#matching + 1] = matches(old) and i or nil end
  if not matching[1] then return text, nil end
  local sample, is_there = template.expand(file.lines[to_replace(file.lines, matching, true, false)[1]]), false
  for _, old in ipairs(file.lines) do is_there = is_there or old == sample end
  for _, number in ipairs(to_replace(file.lines, matching, matches(sample), is_there)) do
    local new = template.expand(file.lines[number])
    first = first or new ~= file.lines[number] and number or nil
    file.splice(number, number, { new })
  end
  return file.text(), first
end

--- The edit of a step with `backrefs`. Without a matching line there are no groups, so it adds no line.
---@param is_finished fun(): boolean  an earlier process has finished the step without a change
---@param template ensure.LineTemplate
---@param matches fun(line: string): boolean
---@param options table
---@param reject fun(reason: string)
---@return fun(text: string, refuse: fun(reason: string)): string
local function edit_with_references(is_finished, template, matches, options, reject)
  return function(text, refuse)
    local new, changed = expanded(text, matches, template)
    local _, again = expanded(new, matches, template)
    -- A resume repeats the step, and must not add the same text twice.
    if again then
      refuse(("a second run would change line %d %s; use a pattern that matches only the old line, or that gives the "
        .. "same line again"):format(again, again == changed and "again" or "too"))
    end
    if changed then return new end
    local lines = split_lines(text).lines
    for _, old in ipairs(lines) do
      if matches(old) or template.could_give(old) then return text end
    end
    local mistake = options.match and line_match.mistake(options.match, lines)
    if mistake then reject(mistake) end
    if not is_finished() then
      refuse(("no line matches %s, and none is its result; correct the pattern, or leave out `backrefs` to add the"
        .. " line"):format(native.describe(options.match or options.regex)))
    end
    return text
  end
end

---@param target ensure.Target
---@param path string
---@param given any
---@param options table
---@return table
return function(target, path, given, options)
  local line, is_secret = content.reveal(given)
  local function reject(reason) target:fail("usage.argument", "write " .. path, reason) end
  if line:find("[\r\n]") then reject("the line contains a line break; use `block` for several lines") end
  local matches, pattern = line_match.test(options, reject), options.match or options.regex
  if (is_secret or options.sensitive) and not pattern and not options.name then
    reject("a secret line cannot be part of the step's name; give `match` or `name`")
  end
  -- These mistakes show without the file. The edit finds the others.
  local match = options.match
  if match and (match:find("\\[sdw.]") or line:find(match:match("^%^?(.*)"), 1, true) == 1
    and not line:find(match)) then
    reject("`match` is a Lua pattern, in which % escapes: write %s, %d, %. and %-; got " .. native.describe(match))
  end
  local name = ("line %s %s%s"):format(path, options.absent and "without " or "", pattern or line)
  local own_path = frames.path(target:step_key(name, options))
  local function recorded() return run.mode ~= "plan" and native.step_state(own_path) or nil end
  -- A rollback, and a run or a saved plan that has this name already, have to find their step.
  local function is_known()
    return run.rolls_back or run.mode == "settle" or recorded()
      or run.mode == "run" and saved_changes.list() and saved_changes.allow_step(own_path)
  end
  if not pattern and not options.name and classifier.is_password_file(path, false) and not is_known() then
    reject("the line of a password file cannot be part of the step's name; give `match` or `name`")
  end
  local function make_step(edit, is_own)
    local part = content.line_part("the step's line", edit, is_own)
    part.is_plain_line, part.is_ordered = true, true
    return step(target, name, options, content.edit_goal(target, path, options, is_secret, edit, { part }))
  end
  if options.backrefs then
    ---@cast matches function
    local template = native.internal("ensure/content/back_references")(line, options, reject)
    local function is_finished()
      local state = recorded()
      return state ~= nil and state.finished and not state.changed
    end
    return make_step(edit_with_references(is_finished, template, matches, options, reject),
      function(old) return matches(old) or template.could_give(old) end)
  end
  local function edit(text, refuse)
    local file, matching, is_there = split_lines(text), {}, false
    for i, old in ipairs(file.lines) do
      if matches and matches(old) or not matches and old == line then matching[#matching + 1] = i end
      is_there = is_there or old == line
    end
    local mistake = match and not matching[1]
      and line_match.mistake(match, file.lines, not options.absent and line or nil)
    if mistake then reject(mistake) end
    local numbers = options.absent and matching
      or to_replace(file.lines, matching, not matches or matches(line), is_there)
    for _, number in ipairs(numbers) do file.splice(number, number, options.absent and {} or { line }) end
    if options.absent or numbers[1] then return file.text() end
    if not is_there then
      local at = content.insertion_point(file.lines, options, refuse)
      file.splice(at, at - 1, { line })
    end
    return file.text()
  end
  return make_step(edit, function(old) return old == line or matches ~= nil and matches(old) end)
end
