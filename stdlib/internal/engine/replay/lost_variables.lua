-- Which undos use a variable that a rollback could not restore. Such an undo is never called: without its value, a
-- command may empty a file instead of restoring it.
local native = ...

local run = native.internal("process/run")
local script_state = native.internal("journal/script_state")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local lost_variables = {}

local MOST_NAMED = 20

--- The name of each, by the id of its upvalue: the hosts of a loop have variables of their own with equal names.
---@type table<any, string?>
local names = {}

---@param roots table<string, function>
---@param fn fun(id: any, name: string)
local function each_variable(roots, fn)
  for _, cell in ipairs(script_state.take(roots).cells) do
    if cell.index then fn(native.upvalue_id(cell.holder, cell.index), cell.key) end
  end
end

---@param roots table<string, function>  the functions of the step that has set them
---@param lost string[]
function lost_variables.add(roots, lost)
  each_variable(roots, function(id, name) names[id] = text.find(lost, name) or names[id] end)
end

---@param undo function?
---@return string?  the lost variables that it uses
local function used_by(undo)
  local used = {}
  if undo then each_variable({ undo = undo }, function(id) used[#used + 1] = names[id] end) end
  return used[1] and table.concat(text.unique(used), ", ")
end

--- Ends the rollback if one of these undos uses a lost variable. Earlier undos may depend on it.
---@param undos procedure.Undo[]  with the paths of their steps, or of their undos
---@param answer history.Option?  for the open question about the variables
function lost_variables.refuse(undos, answer)
  local skips, lines, steps = native.internal("operator/questions/skips"), {}, {}
  for _, undo in ipairs(next(names) and undos or {}) do
    local step = step_kind.forward(undo.path)
    local is_due = not undo.block_action and not skips.steps[step] and not undo.frame.is_left_out
      and not (native.step_state(step_kind.undo_of(step)) or {}).finished
    local used = is_due and used_by(undo.options.undo_of_script or undo.options.undo)
    if used then steps[#steps + 1], lines[#lines + 1] = step, ('the undo of "%s" lacks %s'):format(step, used) end
  end
  if not steps[1] then return end
  local command = native.internal("operator/command")
  local base = native.internal("operator/questions/answers").resume_command()
  local without = command.plus(command.with(base, "--skip-step", steps), { answer })
  local way_on = text.any(undos, function(undo) return undo.frame.forbid_skips end) and ""
    or "\nTo roll back the rest now, and leave these undos pending: " .. command.line(without)
  run.abort(native.new_error("procedure.refused", "variables of the run cannot be restored here, so nothing was undone:"
    .. text.listing(lines, MOST_NAMED) .. way_on .. "\nThe machine that began the run may have the values. Otherwise"
    .. " write these undos without the variables, and add --edited",
    { detail = { internal = { hints = { advice = "", says_nothing_done = true } } } }))
end

return lost_variables
