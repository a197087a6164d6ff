-- The operator's answer about an unfinished run that is in the way, of this state directory or of another one.
local native = ...

local Turns = native.internal("turns")
local check = native.internal("journal/other_runs/check")
local run = native.internal("process/run")
local text = native.internal("front/text")

local answer = {}

--- The words of --if-locked.
---@param id string  of the other run
---@return string? named  the answer that names this run
---@return string? general
function answer.given(id)
  local named, general
  for _, word in ipairs(run.options.if_locked or {}) do
    local choice, for_run = word:match("^(%a+):(.*)")
    if for_run == id then named = choice end
    if not for_run then general = word end
  end
  return named, general
end

---@param other others.Run
---@return ("beside"|"replace")[]
function answer.valid(other)
  return text.map({ "beside", "replace" }, function(choice) return not check.objection(other, choice) and choice end)
end

---@class others.Question
---@field situation string
---@field meanings table<string, string>  of "beside", "replace" and "stop"

---@param other others.Run
---@param question others.Question
---@return string
local function ask(other, question)
  local choices = text.append(answer.valid(other), { "stop" })
  if not choices[2] then return "stop" end
  local lines = text.map(choices, function(choice) return ("  %-8s %s"):format(choice, question.meanings[choice]) end)
  local ok, choice = native.pcall(native.internal("operator/questions/question").choose_at_terminal,
    question.situation:gsub("^t", "T") .. ".\n" .. table.concat(lines, "\n"), choices)
  if ok then return choice end
  if native.is_stop(choice) or native.to_error(choice).code ~= "procedure.refused" then error(choice, 0) end
  return "stop"
end

---@param other others.Run
---@param earlier string?  the answer that the journal has
---@param question others.Question?  nil: a terminal is not asked
---@return string? choice  "beside" or "replace"; nil: stop
---@return string? reason  why the given answer does not count
function answer.about(other, earlier, question)
  local named, general = answer.given(other.id)
  named = named or earlier
  local is_open = not named and not general and not run.options.yes
  if question and is_open and native.has_terminal() then named = ask(other, question) end
  local choice = named or general or "stop"
  if choice == "stop" then return nil, nil end
  local reason = check.objection(other, choice)
  if reason then return nil, ("The answer `%s` is refused for %s: %s."):format(choice, other.id, reason) end
  reason = not named and check.needs_name({ is_replaceable = run.definition.replaceable }, other, choice) or nil
  if not reason then return choice, nil end
  return nil, ("`--if-locked %s` must name this run, as in `%s:%s`, because %s."):format(choice, choice, other.id,
    reason)
end

local turns = Turns.new(true)

--- Calls fn(...). Fibers take turns, so that only one of them asks about a run.
---@param fn function
---@param ... any
function answer.in_turn(fn, ...) turns:take("", "the decision about an unfinished run", fn, ...) end

return answer
