-- The points at which the step machine calls its rules. The machine knows no rule: rules.lua lists them in their order.

--- The functions of a rule. Each may ask, record or raise. One that returns a value ends the call of its point.
---@class procedure.RuleFunctions
---
--- Frames (frame.lua) and loops (engine/group.lua):
---@field frame_begins fun(frame: table, is_view: boolean?)?
---@field after_body fun(frame: table, ok: boolean, failure: any)?  an error fails the frame
---@field frame_ends fun(frame: table, has_ended: boolean)?  false: a resume comes back to it
---@field hosts_reached fun(names: string[])?  the script is about to change hosts that no parameter may have named
---@field loop_begins fun(names: string[])?
---
--- Steps (engine/step.lua). `record` is the native.step_state with which the script has reached the step:
---@field step_reached (fun(step: table, record: table?): table?)?  may return another record
---@field step_kept (fun(step: table, record: table): boolean?)?  it was finished; true: its variables are restored
---@field step_idle fun(path: string, action: function)?  its goal was reached without its `run`
---@field before_work fun(path: string, is_new: boolean, options: table?)?  of a step or, without options, of a block
---@field before_step fun(step: table, record: table?)?  nothing holds it back any more
---@field before_function fun(step: table, position: procedure.Position?)?  its `run` is about to be called
---@field before_change fun(name: string, ...: any)?  gets each change with its arguments, before the gate
---@field after_step (fun(step: table, record: table?, ok: boolean, result: any): boolean?)?  true: it runs again
---
--- Blocks (engine/block.lua):
---@field block_needed fun(block: procedure.Block)?  work inside it needs its state, for the first time in this process
---@field before_enter fun(block: procedure.Block, round: integer)?
---@field block_found fun(block: procedure.Block, has_body_ended: boolean)?  this run has not set its state
---@field block_pending fun(block: procedure.Block, is_pending: boolean)?  the journal is about to record that
---
--- The run (main.lua):
---@field run_done fun(with_old_content: table<string, true?>?)?  the script of a run, a resume or a plan has returned

local points = {}

--- The modules of the rules that apply now, in their order.
---@type string[]
local applying = {}
---@type table<string, procedure.RuleFunctions?>
local by_module = {}
---@type table<string, function[]?>
local by_point = {}

local function arrange()
  by_point = {}
  for _, module in ipairs(applying) do
    for point, fn in pairs(by_module[module] or {}) do
      by_point[point] = by_point[point] or {}
      table.insert(by_point[point], fn)
    end
  end
end

--- A rule calls this when its module is loaded.
---@param module string  as in rules.lua
---@param functions procedure.RuleFunctions
function points.plug(module, functions)
  by_module[module] = functions
  arrange()
end

---@param modules string[]  of the rules that apply from now on, in their order
function points.use(modules)
  applying = modules
  arrange()
end

--- Calls the rules at this point, until one returns a value.
---@param point string
---@param ... any
---@return any
function points.call(point, ...)
  local functions = by_point[point]
  if not functions then return nil end
  for i = 1, #functions do
    local result = functions[i](...)
    if result then return result end
  end
  return nil
end

return points
