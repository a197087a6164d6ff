-- The field `api` of procedure.define, for the definition and for `opshost check`.

---@param api integer?
---@return string?  why the procedure cannot run
return function(api)
  if api == nil or api == 2 then return nil end
  if api == 1 then
    return "api = 1 is not supported any more. Finish the procedure's runs with opshost 0.7.0, then remove `api = 1`."
      .. " Give a step `trust_done = true` if its `done` may finish it after an interruption, and a check"
      .. " `recheck = false` if the next change makes it false"
  end
  return ("api = %d is unknown; remove it, or use the opshost for which the procedure is written"):format(api)
end
