-- The title that the library of a procedure gives to a section of its manual.
local native = ...

---@param procedure string  a module name or an absolute path
---@param id string
---@return string?
return function(procedure, id)
  local name = procedure:match("^([^./]+)%.")
  local library = name and native.internal("library/registry").find(name)
  local titles = library and library.definition and library.definition.section_titles
  return titles and titles[id]
end
