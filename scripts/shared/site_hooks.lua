-- The site's own functions, from its file `site.lua`. They replace questions to the operator.
local ops = require "ops"

local M = {}

-- The name stands in a variable, because not every site has this file: `opshost check` reports unknown modules.
local SITE = "site"

local function own_file()
  local own = ops.try(function() return require(SITE) end, { "script.no_module" })
  return type(own) == "table" and own or {}
end

--- The function with this name; nil: the site has none.
function M.find(name) return (own_file().hooks or {})[name] end

--- The site's health checks for a library, by name.
function M.checks(library) return (own_file().checks or {})[library] or {} end

--- A value from the site's function `hook`, or typed by the operator.
function M.input(ctx, name, options)
  local hook = M.find(options.hook)
  if hook then return ctx:fact(name, function() return hook(options.args) end) end
  return ctx:input(name, { text = options.text })
end

--- The same for a function that changes something. A resume may call it again after an interruption.
function M.change(ctx, name, options)
  local hook = M.find(options.hook)
  if not hook then return ctx:input(name, { text = options.text }) end
  return ctx:step(name, { run = function() return hook(options.args) end, timeout = options.timeout }).value
end

---@param ctx any
---@param name string
---@param options table  ManualOptions
---@return any
local function call_hook(ctx, name, options)
  local result = M.find(options.hook)(options.args)
  if result ~= false then return result end
  return ctx:fail(('"%s" is not done: the site\'s function %s returned false'):format(name, options.hook))
end

--- The step that `ctx:manual` makes for a hook, with an undo. A rollback calls that only if the hook has sent a change.
---@param ctx any
---@param name string
---@param options table  ManualOptions with `hook`, and without `done`
---@param undo {title: string, run: fun()}
---@return table?  StepResult; nil: the site has no such hook, and the caller has to ask a person
function M.step(ctx, name, options, undo)
  if not M.find(options.hook) then return nil end
  return ctx:step(name, { run = function() return call_hook(ctx, name, options) end, undo = undo.run,
    undo_title = undo.title, host = options.host })
end

--- `ctx:manual` inside an `undo`. There the hook cannot have a step of its own.
---@param ctx any
---@param name string
---@param options table  ManualOptions with `hook`, and without `done`
function M.manual_in_undo(ctx, name, options)
  if M.find(options.hook) then call_hook(ctx, name, options) else ctx:manual(name, options) end
end

return M
