--- Why an age must not decide which runs are deleted; nil: it may.
---@param age string
---@return string?
return function(age)
  local number = tonumber(age:match("^%s*([%d.]+)%s*m%s*$") or "")
  if not number then return nil end
  return ('%q could mean months or minutes, and a deleted run has no rollback. Write "%gd" for months, or "%gs" for'
    .. " minutes"):format(age, number * 30, number * 60)
end
