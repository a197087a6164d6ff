-- Puts the checks into a shell line. It only inserts text, so the shell still parses and expands all of the author's.
local native = ...

local parse = native.internal("shell/parser")
local stages = native.internal("shell/stages")
local structure = native.internal("shell/structure")

---@class shell.Checked
---@field text string
---@field checks_pipelines boolean?
---@field checks_statements boolean?
---@field can_skip boolean?  a check may end the line before its last command
---@field has_timed_pipeline boolean?  only bash can parse its checked form
---@field has_wait boolean?
---@field trapped table<string, true?>  the conditions of its `trap` commands, such as EXIT and USR1

--- Lets statements.sh distinguish the author's `exit`, and the end of the line, from an end by `set -e`.
local ON_PURPOSE = "opshost_ended=1 "

---@class shell.Edit
---@field at integer  the text goes before this position
---@field text string
---@field rank number  orders the edits of one position
---@field deletes boolean?  the text replaces one character

---@class shell.Rewriting
---@field line string
---@field list shell.List
---@field functions table<string, shell.Command?>  those that the line defines
---@field edits shell.Edit[]
---@field checked shell.Checked
---@field sets_errexit boolean?  it has its own `set -e`
---@field reads_codes boolean?  it has PIPESTATUS, so it checks its pipelines itself, and our calls would replace them
local Rewriting = {}
Rewriting.__index = Rewriting

--- Brackets nest by their length; of two around the same text, the later is the outer one.
---@param first integer
---@param last integer
---@param before string
---@param after string
function Rewriting:enclose(first, last, before, after)
  local rank = last - first + 1 + #self.edits / 1e6
  table.insert(self.edits, { at = first, text = before, rank = -rank })
  table.insert(self.edits, { at = last + 1, text = after, rank = rank - 1e9 })
end

---@param pipeline shell.Pipeline
---@param before string
---@param after string
function Rewriting:enclose_pipeline(pipeline, before, after)
  self:enclose(pipeline.first, pipeline[#pipeline].last, " { " .. before, after .. "; } ")
end

---@return string
function Rewriting:text()
  table.sort(self.edits, function(a, b) return a.at < b.at or a.at == b.at and a.rank < b.rank end)
  local parts, from = {}, 1
  for _, edit in ipairs(self.edits) do
    table.insert(parts, self.line:sub(from, edit.at - 1) .. edit.text)
    from = edit.at + (edit.deletes and 1 or 0)
  end
  return table.concat(parts) .. self.line:sub(from)
end

--- Makes the first failed statement end a stage, or the function of the line that is the stage.
---@param stage shell.Command
---@param done table<shell.Command, true?>
function Rewriting:check_inside(stage, done)
  local called = stage.kind == "simple" and self.functions[stage.words[1]]
  local command = called or stage
  if done[command] then return end
  done[command] = true
  structure.each_inner_pipeline(command, function(pipeline)
    local is_single = structure.is_single({ { pipeline } }, self.functions)
    local is_search = is_single and stages.prints_matches(pipeline[#pipeline])
    local check = is_search and " && :; opshost_after_search" or "; opshost_after"
    self:enclose_pipeline(pipeline, "", ('%s $? %s "${_-}"'):format(check, called and stage.words[1] or "''"))
  end)
end

---@param verb "read"|"run"
function Rewriting:check_pipelines(verb)
  local list, checked, done = self.list, self.checked, {}
  local is_single = structure.is_single(list, self.functions)
  structure.each_checked_pipeline(list, {}, checked.has_wait or false, function(pipeline, position)
    for index = 1, #pipeline - 1 do
      local stage = pipeline[index]
      local before, after = stages.wrapping(self.line, pipeline, index, verb, position)
      if before and after then
        self:enclose(stage.first, stage.last, before, after)
        if stage.stderr_pipe_at then
          table.insert(self.edits, { at = stage.stderr_pipe_at + 1, text = "", rank = -2e9, deletes = true })
        end
        if verb == "run" and not structure.is_single({ { { first = stage.first, stage } } }, self.functions) then
          self:check_inside(stage, done)
        end
        checked.checks_pipelines = true
        checked.can_skip = checked.can_skip or not is_single or pipeline ~= list[1][#list[1]]
        checked.has_timed_pipeline = checked.has_timed_pipeline or pipeline.is_timed
      end
    end
  end)
end

---@param command shell.Command
---@return table<string, true?>  empty unless it sets a trap
local function conditions_of(command)
  local words, conditions = command.words, {}
  if words[1] ~= "trap" or (words[2] or ""):find("^%-%a") then return conditions end
  for position = math.min(#words, words[2] == "--" and 4 or 3), #words do
    local name = words[position]:upper():gsub("['\"]", ""):gsub("^SIG", "")
    conditions[name == "0" and "EXIT" or name] = true
  end
  return conditions
end

--- Nobody would see that `set -e` has ended a loop which outlives the line.
---@param list shell.List
function Rewriting:exempt_background(list)
  for _, statement in ipairs(list) do
    for _, pipeline in ipairs(statement.is_background and statement or {}) do
      for _, command in ipairs(pipeline) do
        if command.kind == "subshell" then -- braces around it would change $!
          table.insert(self.edits, { at = command.first + 1, text = " set +e; ", rank = -3e9 })
        elseif not structure.is_single({ { { first = command.first, command } } }, self.functions) then
          self:enclose(command.first, command.last, " { set +e; ", "; } ")
        end
      end
    end
  end
end

function Rewriting:check_statements()
  self.checked.checks_statements, self.checked.can_skip = true, true
  if not self.checked.has_wait and not self.sets_errexit then
    self:exempt_background(self.list)
    structure.each_command(self.list, function(command)
      for _, body in ipairs(command.bodies) do self:exempt_background(body) end
    end)
  end
  structure.each_command(self.list, function(command)
    local prefix = command.words[1] == "exit" and ON_PURPOSE or conditions_of(command).EXIT and "opshost_"
    if prefix then table.insert(self.edits, { at = command.program_at, text = prefix, rank = 0 }) end
  end)
  structure.each_final_pipeline(self.list, self.functions, function(pipeline)
    if pipeline.is_negated or self.reads_codes then return end
    self:enclose_pipeline(pipeline, 'opshost_final $? "${_-}" && : "${_-}"; ', "")
  end)
end

--- Raises { at, problem } for a syntax error.
---@param line string
---@param verb "read"|"run"
---@return shell.Checked
return function(line, verb)
  local checked = { text = line, trapped = {} }
  local self = setmetatable({ line = line, list = parse(line), functions = {}, edits = {} }, Rewriting)
  self.checked = checked
  structure.each_command(self.list, function(command)
    if command.kind == "function" then self.functions[command.words[1]] = command end
    if command.words[1] == "wait" then checked.has_wait = true end
    if command.words[1] == "set" then
      local options = table.concat(command.words, " ")
      self.sets_errexit = self.sets_errexit or (options:find(" %-%a*e") or options:find("%-%a*o errexit")) ~= nil
    end
    for condition in pairs(conditions_of(command)) do checked.trapped[condition] = true end
  end)
  self.reads_codes = (line:find("%${?PIPESTATUS") or line:find("PIPESTATUS%[")) ~= nil
  if not self.reads_codes then self:check_pipelines(verb) end
  if verb == "run" and not structure.is_single(self.list, self.functions) then self:check_statements() end
  checked.text = self:text()
  -- The shell runs a pending trap only before another command.
  if checked.checks_pipelines or checked.checks_statements then
    checked.text = checked.text .. "\n\n" .. ON_PURPOSE .. "exit"
  end
  return checked
end
