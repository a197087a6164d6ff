-- Ensure:template: a file equals a rendered template.
local native = ...

local content = native.internal("ensure/content/content")
local source = native.internal("ensure/content/source")
local source_step = native.internal("ensure/content/source_step")

---@param path string  of an include or a lookup
---@return ensure.Source
local function open_whole(path)
  local file = source.open(path)
  file.content = source.content(file)
  return file
end

---@param target ensure.Target
---@param from string
---@param path string
---@param options table
---@return table
return function(target, from, path, options)
  local step, open = source_step(from)
  local sha256
  local function render()
    local file, masked = open(), nil
    -- Declares the errors of templates.
    native.globals.require("ops.template")
    local text = native.internal("template/render")(source.content(file), options.vars, { file = from, expand = false,
      host = target.kind == "Host" and target.name or nil,
      path = file.path, destination = path, open = open_whole,
      on_role = function(files) file.companions = files end,
      on_failure = native.is_plan() and function(failure)
        native.internal("plan/certain").of_template(failure, file.path, options.vars ~= nil)
      end or nil,
      on_masked = native.is_plan() and function(rendered) masked = rendered end or nil })
    local secret = native.reveal(text)
    local wanted = content.of(secret or text, secret ~= nil)
    wanted.args, wanted.masked = { "source=" .. file.sha256 }, masked
    sha256 = wanted.detail
    return wanted
  end
  local goal = content.goal(target, path, options, render)
  function goal.content() return sha256 or render().detail end
  return step(target, "template " .. path, options, goal)
end
