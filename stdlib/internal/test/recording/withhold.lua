-- Removes from recorded calls what is never stored: Kubernetes Secrets, and the texts of sensitive steps.

--- The values of Kubernetes Secrets become "hidden" in base64.
---@param form any
---@param is_secret boolean? the items of a list have no `kind`
local function hide_secret_objects(form, is_secret)
  if type(form) ~= "table" then return end
  is_secret = is_secret or form.kind == "Secret" or form.kind == "SecretList"
  for name, item in next, form do
    if is_secret and type(item) == "table" and (name == "data" or name == "stringData" or name == "annotations") then
      for key in next, item do item[key] = "aGlkZGVu" end
    else
      hide_secret_objects(item, is_secret)
    end
  end
end

--- True if `accepts` is true for every text in the form.
---@param form any
---@param accepts fun(text: string): boolean?
---@return boolean?
local function all_texts(form, accepts)
  if type(form) == "string" then return accepts(form) end
  for _, item in next, type(form) == "table" and form or {} do
    if not all_texts(item, accepts) then return false end
  end
  return true
end

--- Keeps the texts that the recording has anyway. nil: nothing is left.
---@param form any
---@param is_public fun(text: string): boolean?
---@return any
local function public_part(form, is_public)
  if all_texts(form, is_public) or type(form) == "table" and form["$handle"] then return form end
  if type(form) ~= "table" or form[1] ~= nil or form["$rows"] or form["$stream"] then return nil end
  local kept, missing = {}, {}
  for name, item in next, form do
    if name == "type" or name == "mode"
      or all_texts(item, is_public) then kept[name] = item else missing[name] = true end
  end
  return { ["$partial"] = kept, missing = missing, of = "the recording of a sensitive step; add a stub" }
end

---@param calls table[]
return function(calls)
  local public = { [""] = true }
  for _, call in ipairs(calls) do
    if call.module == "k8s" then hide_secret_objects(call, call.on:find(" > secret ") ~= nil) end
    all_texts(not call.sensitive and call, function(text)
      public[text] = true
      return true
    end)
  end
  local is_public = function(text) return public[text] end
  for _, call in ipairs(calls) do
    if call.sensitive then
      local kept, failure = public_part(call.result, is_public), call.error
      call.withheld, call.result, call.callbacks = kept == nil and call.result ~= nil or nil, kept, nil
      call.error = failure and { code = failure.code, message = "***", maybe_applied = failure.maybe_applied,
        retryable = failure.retryable, detail = public_part(failure.detail, is_public) }
    end
  end
end
