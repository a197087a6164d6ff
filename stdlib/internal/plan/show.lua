-- The page of the plan that this process has made.
local native = ...

local render = native.internal("plan/render")

---@class plan.Options
---@field markdown boolean?
---@field is_ticket boolean?  --runbook
---@field failed boolean?  an error ended the plan
---@field is_rollback boolean?
---@field is_kept boolean?  for a saved plan: its rows and diffs, without what may be a secret

--- A saved plan gets the form of the page that was shown before it.
local is_ticket = false

---@param options plan.Options
---@return string|plan.SavedPage
return function(options)
  is_ticket = is_ticket or options.is_ticket == true
  local plan = native.plan_table()
  local hosts = plan.entries[1] and native.internal("inventory/chosen").by_name() or {}
  local model = native.internal("plan/model")(plan, native.internal("plan/notes"), hosts, options.is_kept, is_ticket)
  if options.is_rollback and native.fleet_of_run() then native.internal("plan/fleet_undos")(model) end
  if is_ticket then native.internal("plan/ticket").complete(model, options) end
  local sections = native.internal("plan/page")(model, options)
  render.make_safe(sections, options.is_kept and native.internal("plan/saved_mask").of_rows(plan) or nil)
  if options.is_kept then return native.internal("plan/saved_page").of(sections, model) end
  return render.page(sections, options.markdown)
end
