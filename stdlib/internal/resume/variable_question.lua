-- Asks about variables that the machine could not restore, before work that may use them.
local native = ...

local lanes = native.internal("process/lanes")
local points = native.internal("process/points")
local variables = native.internal("engine/replay/variables")

points.plug("resume/variable_question", {
  before_work = function()
    if variables.has_open_question then lanes.await_others() end
    variables.confirm()
  end,
  after_body = function(_, ok)
    if ok and variables.has_open_question and not lanes.current().parent then variables.confirm() end
  end,
})

return {}
