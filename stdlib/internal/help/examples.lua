-- Adds the examples of examples/MODULE.txt to the declarations. They are separate files, so that only help loads them.
-- An example follows a line "## FUNCTION" or "## FUNCTION, FUNCTION". It gets those `local` lines from the top of its
-- file that it uses, directly or through another one.
local native = ...

---@param locals { line: string, name: string }[]
---@param code string
---@return string
local function with_locals(locals, code)
  local used = {}
  ---@param lua string
  local function note_uses(lua)
    for name in lua:gsub('"[^"\n]*"', ""):gmatch("%f[%w_.:](%w+) ?[.:,)}]") do used[name] = true end
  end
  note_uses(code)
  for i = #locals, 1, -1 do
    if used[locals[i].name] then
      code = locals[i].line .. code
      note_uses(locals[i].line)
    end
  end
  return code
end

---@param catalog help.Catalog
return function(catalog)
  for _, file in ipairs(native.embedded_below("internal/help/examples/")) do
    local sections, locals, functions = file.text:gsub("\n+## ", "\n\0"), {}, {}
    local family = file.path:match("^%w+")  -- several bindings have a Cluster or a Node
    for _, fn in ipairs(catalog.callables) do
      if fn.module == family or not functions[fn.qualified] then functions[fn.qualified] = fn end
    end
    for line, name in sections:match("^%Z*"):gmatch("(local (%w+) [^\n]*\n)") do
      locals[#locals + 1] = { line = line, name = name }
    end
    for names, code in sections:gmatch("%z([^\n]+)\n(%Z*)\n") do
      for name in names:gmatch("[^, ]+") do
        assert(functions[name], file.path .. " names no function: " .. name).example = with_locals(locals, code)
      end
    end
  end
end
