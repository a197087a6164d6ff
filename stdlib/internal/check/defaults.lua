-- Compares the default of a parameter with its kind, by the function that a run uses.
local native = ...

local named = native.internal("source/declarations").named
local params = native.internal("library/params")
local tokens = native.internal("source/tokens")

local CONSTANT = { ["<string>"] = true, ["<number>"] = true, ["true"] = true, ["false"] = true, ["{"] = true,
  ["}"] = true, [","] = true, ["-"] = true, ["<end>"] = true }

--- nil: the entry is missing, or only a run knows its value.
---@param source string
---@param entry check.Entry?
---@return any
local function constant_of(source, entry)
  if not entry then return nil end
  local code = source:sub(entry.at, entry.last)
  for _, token in ipairs(tokens.list(code)) do
    if not CONSTANT[token.tag] then return nil end
  end
  local ok, value = pcall(native.load("return " .. code, "=default"))
  if ok then return value end
end

---@param scope check.Scope
---@param source string
---@param expected check.Expected  the options of param.KIND
---@param entries check.Entry[]
return function(scope, source, expected, entries)
  local kind, entry = expected.call:match("^Params:(.*)"), named(entries, "default")
  local default, choices = constant_of(source, entry), constant_of(source, named(entries, "choices"))
  if not (kind and entry) or default == nil then return end
  if kind == "choice" and type(choices) ~= "table" then kind = "string" end
  local problem = params.problem({ kind = kind, choices = choices }, default, "default")
  if problem then scope:suspect("default", entry.at, expected, expected.call, problem) end
end
