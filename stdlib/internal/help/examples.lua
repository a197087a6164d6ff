-- Adds the examples of examples/*.txt to the declarations. They are separate files, so that only help loads them.
-- An example follows a line "## FUNCTION". It gets those `local` lines from the top of its file that it uses.
local native = ...

local text = native.internal("front/text")

---@param preamble string
---@param code string
---@return string
local function with_locals(preamble, code)
  local lines = {}
  for line, name in preamble:gmatch("(local (%w+) [^\n]*\n)") do
    if code:find("%f[%w_.:]" .. name .. "[.:,)]") then lines[#lines + 1] = line end
  end
  return table.concat(lines) .. code
end

---@param catalog help.Catalog
return function(catalog)
  for _, file in ipairs(native.embedded_below("internal/help/examples/")) do
    local sections = file.text:gsub("\n+## ", "\n\0")
    for name, code in sections:gmatch("%z(%S+)\n(%Z*)\n") do
      local fn = assert(text.find(catalog.callables, name, "qualified"), file.path .. " names no function: " .. name)
      fn.example = with_locals(sections:match("^%Z*"), code)
    end
  end
end
