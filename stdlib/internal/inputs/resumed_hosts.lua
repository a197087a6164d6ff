-- Gives a resume the corrected connection details of an earlier resume, or its own. Raises if a secret variable of the
-- hosts is not available, as with a missing vault password.
local native = ...

local chosen = native.internal("inventory/chosen")
local refused_variables = native.internal("inventory/refused_variables")

---@param request table  that of main.run
return function(request)
  chosen.correct(request.corrected_hosts)
  if request.corrects_hosts then chosen.correct(native.internal("inputs/corrected_hosts")()) end
  if request.own_checkout then chosen.correct(native.internal("team/fetched").hosts(request.options.edited)) end
  for _, host in ipairs(chosen.packed()) do
    while type(host) == "table" do
      for name, reason in pairs(host.refused or {}) do
        if reason.variable and not reason.is_optional then
          refused_variables.check(host, name, chosen.whole, "detect")
        end
      end
      host = host.via
    end
  end
end
