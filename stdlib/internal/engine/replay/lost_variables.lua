-- Which undos use a variable that a rollback could not restore. Their result is unknown, so the rollback ends with
-- exit code 7.
local native = ...

local run = native.internal("process/run")
local script_state = native.internal("journal/script_state")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local lost_variables = {}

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

--- A line for each undo that the script has reached so far, and that uses one.
---@return string
function lost_variables.lines()
  return table.concat(text.map(text.keys(run.undos), function(path)
    local used = used_by(run.undos[path].options.undo)
    return used and ('  the undo of "%s" lacks %s\n'):format(path, used)
  end))
end

--- Call it before the rollback's first undo.
---@param undos procedure.Undo[]
function lost_variables.record(undos)
  for _, undo in ipairs(next(names) and undos or {}) do
    local used = not undo.block_action and used_by(undo.options.undo_of_script or undo.options.undo)
    local step = step_kind.forward(undo.path)
    if used then
      native.internal("process/obstacles").record(step .. " (variables)",
        { what = ('perhaps "%s"'):format(step), reason = "its undo lacks the value of " .. used })
    end
  end
end

return lost_variables
