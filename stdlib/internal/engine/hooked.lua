-- The steps, sections and procedures of a script, with the hooks of site.lua around them. Most sites have none, and
-- never load the code for hooks.
local native = ...

local frames = native.internal("process/frame")
local run = native.internal("process/run")
local site_file = native.internal("site/file")
local steps = native.internal("engine/step")
local text = native.internal("front/text")

local hooked = {}

--- A resumed run may have had a hook that site.lua no longer has.
---@param name string
---@param options table
---@return any
local function may_have_hooks(name, options)
  return site_file.in_use.steps or run.resuming and run.mode == "run"
    and native.group_ended(frames.path("site: instead of " .. (options.key or name)))
end

--- Plans of earlier versions list no such steps, so their runs skip all of them.
---@param path string
---@return boolean
local function is_unplanned(path)
  local plan = native.saved_plan_inputs()
  if plan then return not text.find(plan.inputs.skippable or {}, path) end
  return run.options.as_planned ~= nil
end

--- Calls original(options), with the site's hooks for that step around it.
---@param name string
---@param options table
---@param original fun(options: table): table?
---@return table?  StepResult
function hooked.around(name, options, original)
  if not may_have_hooks(name, options) then return original(options) end
  return native.internal("engine/step_hooks").around(name, options, original)
end

---@param name string
---@param options table  StepOptions
---@return table?  StepResult
function hooked.step(name, options)
  if options.skip_if_unplanned and run.mode ~= "plan" and is_unplanned(frames.path(options.key or name)) then
    options.done, options.verify = function() return true, "the saved plan has no change of it" end, nil
  end
  if not may_have_hooks(name, options) then return steps.without_hooks(name, options) end
  return hooked.around(name, options, function(own) return steps.without_hooks(name, own) end)
end

---@param id string
---@param body function
---@return any ...
function hooked.section(id, body)
  if not site_file.in_use.steps then return body() end
  return native.internal("engine/section_hooks").around_section(id, body)
end

--- Calls the `run` of a procedure, in its own frame.
---@param fn function
---@param ... any
---@return any ...
function hooked.procedure(fn, ...)
  if not site_file.in_use.steps then return fn(...) end
  return native.internal("engine/section_hooks").around_procedure(fn, ...)
end

return hooked
