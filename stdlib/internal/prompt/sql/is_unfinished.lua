-- For the line editor in the SQL mode: true if Enter only adds a line.
local native = ...

---@param typed string
---@return boolean
return function(typed)
  -- A semicolon in a comment or string ends no statement: "DELETE FROM t" must not run without the WHERE below it.
  local code = native.internal("prompt/sql/code_of")(typed)
  if not code then return true end
  local line = native.internal("plain_text").trim(code)
  local is_whole = line == "" or line:sub(-1) == ";" or line:find("^\\[gG]", -2) or line:lower():find("^use%s+%S+$")
    or line == "help" or native.internal("prompt/sql/is_exit")(line)
  return not is_whole
end
