-- Lets the headers of a response be read in any letter case, also in the error http.status.
local native = ...

local any_case = {
  __index = function(headers, name)
    if type(name) ~= "string" then return nil end
    local wanted = name:lower()
    -- The reply of a test may have any letter case too.
    for known, value in next, headers do
      if known:lower() == wanted then return value end
    end
  end,
}

---@param response any
local function mark(response)
  local headers = not native.is_unknown(response) and type(response) == "table" and rawget(response, "headers")
  if type(headers) == "table" then setmetatable(headers, any_case) end
end

---@param request function  returns a response
---@return function
return function(request)
  return function(...)
    local ok, result = native.pcall(request, ...)
    if ok then
      mark(result)
      return result
    end
    if native.is_error(result) and result.code == "http.status" then mark(result.detail) end
    error(result, 0)
  end
end
