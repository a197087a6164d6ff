-- Finds the parts of a parsed shell line that need a check.
local native = ...

local stages = native.internal("shell/stages")

local structure = {}

--- They run statements that the line does not show.
structure.EVALUATES = { ["."] = true, source = true, eval = true }

local LOOPS = { ["for"] = true, ["while"] = true, ["until"] = true }
local NESTED = { "conditions", "bodies", "substitutions" }

--- Calls `visit` for each command, also for those inside of others.
---@param list shell.List
---@param visit fun(command: shell.Command)
function structure.each_command(list, visit)
  for _, statement in ipairs(list) do
    for _, pipeline in ipairs(statement) do
      for _, command in ipairs(pipeline) do
        visit(command)
        for _, part in ipairs(NESTED) do
          for _, inner in ipairs(command[part]) do structure.each_command(inner, visit) end
        end
      end
    end
  end
end

--- True if no statement in the list can be followed by another one.
---@param list shell.List
---@param functions table<string, shell.Command?>  those that the line defines
---@return boolean
function structure.is_single(list, functions)
  local single = #list <= 1
  structure.each_command(list, function(command)
    if LOOPS[command.kind] or command.falls_through then single = false end
    if functions[command.words[1]] or structure.EVALUATES[command.words[1]] then single = false end
    for _, part in ipairs(NESTED) do
      for _, inner in ipairs(command[part]) do single = single and #inner <= 1 end
    end
  end)
  return single
end

---@param statement shell.Statement
---@param index integer
---@return boolean
local function is_before_or_true(statement, index)
  local following = statement[index].operator == "||" and statement[index + 1]
  if not following or #following > 1 or following.is_negated then return false end
  return following[1].kind == "simple" and (following[1].words[1] == "true" or following[1].words[1] == ":")
end

--- True for `until A | grep B` and `while ! A | grep B`: a failure of A only makes the loop try again.
---@param command shell.Command
---@return boolean
local function waits_for_match(command)
  if command.kind ~= "until" and command.kind ~= "while" then return false end
  local statement = command.conditions[1][#command.conditions[1]]
  local pipeline = statement and statement[#statement]
  if not pipeline or not stages.is_search(pipeline[#pipeline]) then return false end
  return (command.kind == "while") == (pipeline.is_negated or false)
end

---@class shell.Position
---@field is_last_excused boolean?  the list may fail; that does not cover what runs before its last pipeline
---@field feeds_command boolean?  its output may become an argument of a command, which must not start after a failure
---@field is_job boolean?  the pipeline itself is followed by &

---@param command shell.Command
---@param part string  of NESTED
---@param is_excused boolean
---@param outer shell.Position
---@return shell.Position
local function position_inside(command, part, is_excused, outer)
  local is_argument = part == "substitutions" and (command.words[1] or command.substitutions[2]) ~= nil
  if part == "conditions" then is_excused = waits_for_match(command) end
  local feeds_command = outer.feeds_command or is_argument or command.kind == "function"
  return { is_last_excused = is_excused, feeds_command = feeds_command }
end

--- Calls `visit` for each pipeline whose failures count.
---@param list shell.List
---@param position shell.Position
---@param has_wait boolean  without `wait`, the line does not depend on its background commands
---@param visit fun(pipeline: shell.Pipeline, position: shell.Position)
function structure.each_checked_pipeline(list, position, has_wait, visit)
  for number, statement in ipairs(list) do
    for index, pipeline in ipairs(statement.is_background and not has_wait and {} or statement) do
      local is_last = number == #list and index == #statement
      local is_excused = is_last and position.is_last_excused or is_before_or_true(statement, index)
      if not is_excused then
        visit(pipeline, { feeds_command = position.feeds_command, is_job = statement.is_background })
      end
      for _, command in ipairs(pipeline) do
        for _, part in ipairs(NESTED) do
          local inside = position_inside(command, part, is_excused, position)
          for _, inner in ipairs(command[part]) do structure.each_checked_pipeline(inner, inside, has_wait, visit) end
        end
      end
    end
  end
end

--- Calls `visit` for each pipeline after which the line ends. Its failure skips nothing, so `accept` may excuse it.
---@param list shell.List
---@param functions table<string, shell.Command?>
---@param visit fun(pipeline: shell.Pipeline)
function structure.each_final_pipeline(list, functions, visit)
  local statement = list[#list]
  if not statement or statement.is_background then return end
  local pipeline = statement[#statement]
  if structure.is_single({ { pipeline } }, functions) then
    visit(pipeline)
    return
  end
  local command = pipeline[1]
  local has_branches = command.kind == "if" or command.kind == "group" or command.kind == "case"
  if #pipeline > 1 or pipeline.is_negated or not has_branches or command.falls_through then return end
  for _, body in ipairs(command.bodies) do structure.each_final_pipeline(body, functions, visit) end
end

--- Calls `visit` for each pipeline in a compound command whose failure `set -e` would act on.
---@param command shell.Command
---@param visit fun(pipeline: shell.Pipeline)
function structure.each_inner_pipeline(command, visit)
  for _, body in ipairs(command.bodies) do
    for _, statement in ipairs(body) do
      local pipeline = statement[#statement]
      local first = pipeline[1]
      if not statement.is_background and not pipeline.is_negated and first.kind ~= "function" then
        if #pipeline == 1 then structure.each_inner_pipeline(first, visit) end
        if #pipeline > 1 or first.kind == "subshell" or not first.bodies[1] then visit(pipeline) end
      end
    end
  end
end

return structure
